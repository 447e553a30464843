using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.LocalWorld.Supervision;

/// <summary>What is known about a supervised process at one moment. Immutable.</summary>
/// <param name="Status">One of <see cref="World.WorldStatus"/>, ignoring injected faults.</param>
/// <param name="Identity">The running process; null when none runs.</param>
/// <param name="Incarnation">1 for the first start, and so on; 0 before it.</param>
/// <param name="Restarts">Starts after the first one.</param>
/// <param name="Detail">Why it is not up, for display; null if it is.</param>
/// <param name="Final">True once it is no longer supervised: stopped, or given up.</param>
/// <param name="IsHeld">Whether an injected fault keeps it down.</param>
internal sealed record ProcessState(
    string Status, ProcessIdentity? Identity, int Incarnation, int Restarts, string? Detail, bool Final = false, bool IsHeld = false);

/// <summary>How one incarnation ended.</summary>
/// <param name="ExitCode">128 plus the signal's number when a signal ended it.</param>
/// <param name="Lifetime">How long it ran.</param>
/// <param name="WasUp">Whether it, or an earlier incarnation in this world, ever served.</param>
/// <param name="Commanded">Whether an injected fault ended it; such an exit says nothing about the process.</param>
internal readonly record struct ProcessEnd(int ExitCode, TimeSpan Lifetime, bool WasUp, bool Commanded);
