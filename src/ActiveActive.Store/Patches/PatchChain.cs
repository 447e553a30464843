namespace ActiveActive.Store;

/// <summary>Decides whether a state is stored as one more patch on its base, or whole.</summary>
/// <remarks>It is written whole once its patches have cost as much as it does. So it takes at most twice its size in a store, and a write
/// costs at most twice its patch on average.</remarks>
/// <param name="Cost">What the patches since the last whole state have cost.</param>
internal readonly record struct PatchChain(long Cost)
{
    /// <summary>Smaller states are always written whole.</summary>
    public const int LeastState = 2 << 10;

    /// <summary>Each patch is a field to store and a step to load, however short it is.</summary>
    private const int LeastCost = 512;

    /// <summary>The chain of stored patches.</summary>
    public static PatchChain Of(IEnumerable<ReadOnlyMemory<byte>> patches) =>
        patches.Aggregate(default(PatchChain), (chain, patch) => chain.With(patch.Length));

    /// <param name="before">The stored state.</param>
    /// <param name="after">The next one.</param>
    /// <param name="mostCost">Limits the chain further than the state's size does.</param>
    /// <param name="kept">See <see cref="BytePatch.Between"/>.</param>
    /// <returns>The patch, or null to write the state whole; and the chain after that write.</returns>
    public (byte[]? Patch, PatchChain Chain) Next(
        ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int mostCost = int.MaxValue, CommonRuns.Run kept = default) =>
        after.Length >= LeastState && BytePatch.Between(before, after, kept) is { } patch
        && With(patch.Length) is var longer && longer.Cost <= Math.Min(after.Length, mostCost) ? (patch, longer) : default;

    private PatchChain With(int patchBytes) => new(Cost + Math.Max(patchBytes, LeastCost));
}
