namespace ActiveActive.Simulation;

/// <summary>A violated invariant; it ends the schedule.</summary>
internal sealed class InvariantBrokenException(string message) : Exception(message);
