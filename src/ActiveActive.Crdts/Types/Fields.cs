namespace ActiveActive.Crdts;

/// <summary>
/// A state of two fields under one causal context. For more fields, nest it or implement <see cref="IDotStore{TSelf}"/> the same way.
/// </summary>
/// <typeparam name="T1">First field.</typeparam>
/// <typeparam name="T2">Second field.</typeparam>
/// <param name="First">First field.</param>
/// <param name="Second">Second field.</param>
/// <remarks>Immutable. The product of Almeida et al. (2018), section 7.2. A delta for one field must leave the other empty: <c>state with {
/// ... }</c> on the whole value would claim its dots again, so use <see cref="OfFirst"/> and <see cref="OfSecond"/>.
/// <para>To add a second field to a state of type <typeparamref name="T1"/>, make it a <c>Fields&lt;T1, T2&gt;</c> in the next schema:
/// older data is read with the second field empty.</para></remarks>
public sealed record Fields<T1, T2>(
    T1 First, T2 Second) : IDotStore<Fields<T1, T2>> where T1 : class, IDotStore<T1> where T2 : class, IDotStore<T2>
{
    /// <inheritdoc/>
    public static Fields<T1, T2> Empty { get; } = new(T1.Empty, T2.Empty);

    /// <inheritdoc/>
    public bool IsEmpty => First.IsEmpty && Second.IsEmpty;

    /// <inheritdoc/>
    public HlcTimestamp LatestStamp => HlcTimestamp.Max(First.LatestStamp, Second.LatestStamp);

    /// <summary>Wraps a delta of the first field.</summary>
    public static Fields<T1, T2> OfFirst(T1 delta) => Empty with { First = delta };

    /// <summary>Wraps a delta of the second field.</summary>
    public static Fields<T1, T2> OfSecond(T2 delta) => Empty with { Second = delta };

    /// <inheritdoc/>
    public Fields<T1, T2> Join(Fields<T1, T2> other, CausalContext seen, CausalContext otherSeen) =>
        new(First.Join(other.First, seen, otherSeen), Second.Join(other.Second, seen, otherSeen));

    /// <inheritdoc/>
    public static int FieldCount => T1.FieldCount + T2.FieldCount;

    /// <inheritdoc/>
    public void Compare(Fields<T1, T2> before, Fields<T1, T2> arrived, MergeFindings findings)
    {
        var from = findings.Count;
        First.Compare(before.First, arrived.First, findings);
        findings.InMember(from, 0, 0);
        from = findings.Count;
        Second.Compare(before.Second, arrived.Second, findings);
        findings.InMember(from, 1, T1.FieldCount);
    }

    /// <inheritdoc/>
    public Fields<T1, T2> Restore(MutationContext mutation, CrdtReader place) => place.ReadVarint() switch
    {
        0 => OfFirst(First.Restore(mutation, place)),
        1 => OfSecond(Second.Restore(mutation, place)),
        var other => throw new CrdtFormatException($"there is no field {other}."),
    };

    /// <inheritdoc/>
    public void Replace(MutationContext mutation)
    {
        First.Replace(mutation);
        Second.Replace(mutation);
    }

    /// <inheritdoc/>
    public void Write(CrdtWriter writer)
    {
        First.Write(writer);
        Second.Write(writer);
    }

    /// <inheritdoc/>
    public static Fields<T1, T2> Read(CrdtReader reader) => new(T1.Read(reader), reader.HasNext ? T2.Read(reader) : T2.Empty);
}
