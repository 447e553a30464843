using System.Diagnostics;

namespace ActiveActive.Benchmarks.Method;

/// <summary>One of the things compared.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Operation">Does one operation; called by several callers at once.</param>
/// <param name="Drain">Waits for what the operations of a slice left to be done, which is on their account as processor time and not as
/// time; null when they leave nothing.</param>
/// <param name="Prepare">Runs before each slice, on nobody's account; null for nothing.</param>
internal sealed record Variant(string Name, Func<Task> Operation, Func<Task>? Drain = null, Action? Prepare = null)
{
    /// <summary>Where variants are separate systems: the processes whose time counts, in place of all and the callers'.</summary>
    public IReadOnlyList<Process>? Processes { get; init; }
}
