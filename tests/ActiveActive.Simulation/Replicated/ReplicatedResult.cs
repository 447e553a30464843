namespace ActiveActive.Simulation.Replicated;

/// <summary>The result of one schedule.</summary>
/// <param name="Seed">Its seed.</param>
/// <param name="Violation">The first broken invariant; null when all held.</param>
/// <param name="Events">Simulated events.</param>
/// <param name="Acknowledged">Writes acknowledged.</param>
/// <param name="Unknown">Writes whose outcome clients were never told.</param>
/// <param name="Merges">Deltas that brought news to the other site.</param>
/// <param name="Gaps">Gaps found, and state asked for.</param>
/// <param name="Incarnations">Stores that lost data.</param>
/// <param name="Digest">Of the whole trace: equal for equal seeds.</param>
/// <param name="Trace">The events as text, when asked for.</param>
public sealed record ReplicatedResult(
    int Seed, string? Violation, long Events, int Acknowledged, int Unknown, int Merges, int Gaps, int Incarnations, ulong Digest,
    IReadOnlyList<string> Trace)
{
    /// <summary>Grains that were emptied and removed from a store.</summary>
    public int Removed { get; init; }

    /// <summary>Writes that were stored as patches.</summary>
    public int Patches { get; init; }

    /// <summary>Retries that only the archive knew.</summary>
    public int FoundInArchive { get; init; }

    /// <summary>Answered reads, and how many of them were stale.</summary>
    public (int All, int Old) Reads { get; init; }
}
