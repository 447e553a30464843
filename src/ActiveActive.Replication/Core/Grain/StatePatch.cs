using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Store;

namespace ActiveActive.Protocol.Replication;

/// <summary>A change of a large state as a store keeps it: beside the last state that was written whole, and the patches since.</summary>
/// <param name="Number">Its place among them, from 1.</param>
/// <param name="Bytes">The difference from the state before it.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StatePatch(int Number, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Puts a state together.</summary>
    /// <param name="whole">The last state that was written whole.</param>
    /// <param name="patches">The patches since, in order.</param>
    /// <exception cref="FormatException">One is damaged, or was made for another state.</exception>
    public static (ReadOnlyMemory<byte> State, StoredPatches Patches) Apply(
        ReadOnlyMemory<byte> whole, IReadOnlyList<ReadOnlyMemory<byte>> patches)
    {
        ArgumentNullException.ThrowIfNull(patches);
        return (BytePatch.Apply(whole, patches), new StoredPatches(patches.Count, PatchChain.Of(patches).Cost));
    }
}

/// <summary>The patches that a store has of a grain.</summary>
/// <param name="Count">How many.</param>
/// <param name="Cost">What they have cost, in bytes. Once that reaches the state's size, it is written whole.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StoredPatches(int Count, long Cost)
{
    /// <summary>Patches that nothing may be added to: the next write is whole, and removes them.</summary>
    public static StoredPatches Closed(int count) => new(count, int.MaxValue);
}

/// <summary>A stored state that is large enough to be patched, or that has patches. Immutable.</summary>
internal sealed record PatchBase(ReadOnlyMemory<byte> State, StoredPatches Patches)
{
    /// <summary>Null for all others, so that they cost no memory.</summary>
    public static PatchBase? Of(ReadOnlyMemory<byte> state, StoredPatches patches) =>
        state.Length >= PatchChain.LeastState || patches != default ? new(state, patches) : null;

    /// <summary>The patch that leads to a state, or null to write it whole; and what the store has after that.</summary>
    public (StatePatch? Patch, StoredPatches Patches) Next(ReadOnlySpan<byte> after) =>
        new PatchChain(Patches.Cost).Next(State.Span, after) is ({ } patch, var chain)
            ? (new StatePatch(Patches.Count + 1, patch), new StoredPatches(Patches.Count + 1, chain.Cost)) : default;
}
