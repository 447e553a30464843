using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// One life's deltas that are not known to be in the hub. They are merged as they arrive, except across a boundary being shipped, so that
/// the next write can omit the shipped part.
/// </summary>
/// <remarks>Immutable, so that a write that fails changes nothing.</remarks>
internal sealed class PendingParts<T> where T : class, IDotStore<T>
{
    private readonly Part[] _parts; // ascending by To; at most a few

    private PendingParts(long shipped, Part[] parts) => (Shipped, _parts) = (shipped, parts);

    public static PendingParts<T> None { get; } = new(0, []);

    /// <summary>Highest dot known to be in the hub.</summary>
    public long Shipped { get; }

    public bool IsEmpty => _parts.Length == 0;

    public long To => _parts.Length == 0 ? Shipped : _parts[^1].To;

    /// <summary>When the oldest was made; null if there is none.</summary>
    public long? Since => _parts.Length == 0 ? null : _parts[0].Since;

    /// <summary>The operations that made them.</summary>
    public SentOperations Operations => OperationsOf(_parts);

    public static PendingParts<T> Of(long shipped, Causal<T>? delta, SentOperations operations, long to, long since) =>
        new(shipped, delta is null || delta.IsEmpty ? [] : [new Part(delta, operations, to, since)]);

    /// <summary>Adds the delta of dots after the last up to <paramref name="to"/>.</summary>
    /// <param name="delta">The delta.</param>
    /// <param name="operations">The operations that made it.</param>
    /// <param name="to">Its last dot.</param>
    /// <param name="since">When it was made.</param>
    /// <param name="boundary">Dots up to this may be in flight to the hub, and are not merged with later ones.</param>
    public PendingParts<T> Add(Causal<T> delta, SentOperations operations, long to, long since, long boundary)
    {
        var added = new Part(delta, operations, to, since);
        if (_parts.Length == 0) return new PendingParts<T>(Shipped, [added]);
        // At most three: the part that may be in flight, the rest, and this write. It stays apart, because what precedes it may leave
        // for the hub while it is being committed. Only the latest boundary counts; shipping twice is harmless.
        var sent = _parts.Count(part => part.To <= boundary);
        return sent == 0 || sent == _parts.Length
            ? new PendingParts<T>(Shipped, [Join(_parts), added])
            : new PendingParts<T>(Shipped, [Join(_parts.AsSpan(..sent)), Join(_parts.AsSpan(sent..)), added]);
    }

    /// <summary>Leaves out what is in the hub.</summary>
    public PendingParts<T> WithShipped(long dot) =>
        dot <= Shipped ? this
        : new PendingParts<T>(dot, _parts.Length > 0 && _parts[0].To <= dot ? Array.FindAll(_parts, p => p.To > dot) : _parts);

    /// <summary>
    /// Everything pending as one delta; null if nothing is. A state is a delta too: if the delta is no smaller, the state replaces it and
    /// is stored only once.
    /// </summary>
    /// <param name="state">The state that includes the parts.</param>
    /// <param name="encoded">Its encoding.</param>
    public PendingDelta? ToPending(Causal<T> state, byte[] encoded)
    {
        if (_parts.Length == 0) return null;
        var everything = DeltaOf(_parts);
        // With the same value, only the contexts differ, and they are small.
        var delta = ReferenceEquals(everything.Value, state.Value) ? encoded : everything.Encode();
        return new PendingDelta(encoded.Length <= delta.Length ? encoded : delta, Shipped, To, _parts[0].Since);
    }

    /// <summary>The same deltas under a new life, whose dots start over: none of them is in the hub yet.</summary>
    public PendingParts<T> UnderNewLife() =>
        _parts.Length == 0 ? None : new PendingParts<T>(0, [Join(_parts) with { To = 0 }]);

    private static Part Join(ReadOnlySpan<Part> parts) => new(DeltaOf(parts), OperationsOf(parts), parts[^1].To, parts[0].Since);

    private static Causal<T> DeltaOf(ReadOnlySpan<Part> parts)
    {
        var all = parts[0].Delta;
        for (var i = 1; i < parts.Length; i++) all = all.Merge(parts[i].Delta);
        return all;
    }

    private static SentOperations OperationsOf(ReadOnlySpan<Part> parts)
    {
        var all = SentOperations.None;
        foreach (var part in parts) all = all.FollowedBy(part.Operations);
        return all;
    }

    private readonly record struct Part(Causal<T> Delta, SentOperations Operations, long To, long Since);
}

/// <summary>Deltas of one grain merged into one, waiting to be shipped. Immutable.</summary>
/// <param name="Delta">The merged delta.</param>
/// <param name="From">First dot's predecessor: the interval is open here.</param>
/// <param name="To">Last dot: the interval is closed here.</param>
/// <param name="Since">When the oldest write in it was made, in ms of Unix time.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PendingDelta(ReadOnlyMemory<byte> Delta, long From, long To, long Since);

/// <summary>A grain's next shipment. Immutable.</summary>
/// <param name="Life">Life whose dots the interval counts.</param>
/// <param name="Delta">The merged delta.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public record PendingShipment(string Life, PendingDelta Delta)
{
    /// <summary>The operations that made the delta.</summary>
    internal SentOperations Operations { get; init; } = SentOperations.None;
}

/// <summary>Dots of one life of a grain: after <paramref name="From"/>, up to and including <paramref name="To"/>.</summary>
/// <param name="Life">The life.</param>
/// <param name="From">Predecessor of the first dot.</param>
/// <param name="To">The last dot.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ShipInterval(string Life, long From, long To);
