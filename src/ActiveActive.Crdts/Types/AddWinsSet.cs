namespace ActiveActive.Crdts;

/// <summary>An add-wins set: a removal takes only the additions it saw, so a concurrent addition wins. Keeps no tombstones.</summary>
/// <typeparam name="TItem">The elements.</typeparam>
/// <typeparam name="TCodec">How they are ordered and written.</typeparam>
/// <remarks>Immutable. Bieniusa et al., "An optimized conflict-free replicated set" (INRIA RR-8083, 2012); Almeida et al. (2018), section
/// 7.3.</remarks>
public sealed class AddWinsSet<TItem, TCodec> : IDotStore<AddWinsSet<TItem, TCodec>> where TCodec : IValueCodec<TItem>
{
    private readonly ObservedRemoveMap<TItem, Presence, TCodec> _items;

    private AddWinsSet(ObservedRemoveMap<TItem, Presence, TCodec> items) => _items = items;

    /// <inheritdoc/>
    public static AddWinsSet<TItem, TCodec> Empty { get; } = new(ObservedRemoveMap<TItem, Presence, TCodec>.Empty);

    /// <inheritdoc/>
    public bool IsEmpty => _items.IsEmpty;

    /// <summary>The elements, in order.</summary>
    public IReadOnlyList<TItem> Items => _items.Keys;

    /// <inheritdoc/>
    public HlcTimestamp LatestStamp => default;

    /// <summary>Whether the element is in the set.</summary>
    public bool Contains(TItem item) => _items.ContainsKey(item);

    /// <summary>The delta of an addition. Adding an existing element is a write too: it survives a concurrent removal.</summary>
    public AddWinsSet<TItem, TCodec> Add(MutationContext mutation, TItem item) =>
        new(_items.Update(mutation, item, static (presence, m) => presence.Add(m)));

    /// <summary>The delta of a removal; nothing when the element is not in the set.</summary>
    public AddWinsSet<TItem, TCodec> Remove(MutationContext mutation, TItem item) => new(_items.Remove(mutation, item));

    /// <summary>The delta of the removal of every element in the set.</summary>
    public AddWinsSet<TItem, TCodec> Clear(MutationContext mutation) => new(_items.Clear(mutation));

    /// <inheritdoc/>
    public AddWinsSet<TItem, TCodec> Join(AddWinsSet<TItem, TCodec> other, CausalContext seen, CausalContext otherSeen) =>
        new(_items.Join(other._items, seen, otherSeen));

    /// <inheritdoc/>
    public void Compare(AddWinsSet<TItem, TCodec> before, AddWinsSet<TItem, TCodec> arrived, MergeFindings findings) =>
        _items.Compare(before._items, arrived._items, findings);

    /// <inheritdoc/>
    public AddWinsSet<TItem, TCodec> Restore(MutationContext mutation, CrdtReader place) => new(_items.Restore(mutation, place));

    /// <inheritdoc/>
    public void Replace(MutationContext mutation) => _items.Replace(mutation);

    /// <inheritdoc/>
    public void Write(CrdtWriter writer) => _items.Write(writer);

    /// <inheritdoc/>
    public static AddWinsSet<TItem, TCodec> Read(CrdtReader reader) => new(ObservedRemoveMap<TItem, Presence, TCodec>.Read(reader));
}

/// <summary>The dots of the additions that keep an element in a set.</summary>
internal sealed class Presence : IDotStore<Presence>
{
    private readonly DotValues<Nothing, Nothing> _dots;

    private Presence(DotValues<Nothing, Nothing> dots) => _dots = dots;

    public static Presence Empty { get; } = new(default);
    public bool IsEmpty => _dots.IsEmpty;
    public HlcTimestamp LatestStamp => default;

    /// <summary>A new addition replaces those it saw: one dot per element and concurrent life.</summary>
    public Presence Add(MutationContext mutation)
    {
        _dots.Replace(mutation);
        return new Presence(DotValues<Nothing, Nothing>.Of(mutation.Mint(), default));
    }

    public Presence Join(Presence other, CausalContext seen, CausalContext otherSeen)
    {
        var dots = _dots.Join(other._dots, seen, otherSeen);
        return dots.IsSame(_dots) ? this : new Presence(dots);
    }

    public void Compare(Presence before, Presence arrived, MergeFindings findings)
    {
        var dots = _dots.Entries;
        if (dots.Length < 2 || ReferenceEquals(this, before)) return;
        findings.Add(new MergeConflict
        {
            Rule = MergeRule.AddWins, Kept = new ConflictingWrite(dots[^1].Key, default, ""),
            Other = new ConflictingWrite(dots[^2].Key, default, ""),
        });
    }

    public Presence Restore(MutationContext mutation, CrdtReader place) => throw new CrdtFormatException("nothing is discarded in a set.");

    public void Replace(MutationContext mutation) => _dots.Replace(mutation);
    public void Write(CrdtWriter writer) => _dots.Write(writer);
    public static Presence Read(CrdtReader reader) => new(DotValues<Nothing, Nothing>.Read(reader));

    /// <summary>No value; the dot before it supplies the bytes a count relies on.</summary>
    internal readonly struct Nothing : IValueCodec<Nothing>
    {
        public static int Compare(Nothing left, Nothing right) => 0;

        public static void Write(CrdtWriter writer, Nothing value)
        {
        }

        public static Nothing Read(CrdtReader reader) => default;
    }
}
