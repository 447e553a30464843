namespace ActiveActive.Crdts;

/// <summary>
/// The changes of one mutation in format 2. Each returns the value as it is afterwards, and <see cref="DeltaOf"/> collects their dots.
/// </summary>
internal sealed class MergedEdits(MutationContext mutation)
{
    private readonly ulong _before = mutation.Last;

    /// <summary>The delta from a value to what these edits have made of it.</summary>
    public MergedValue DeltaOf(MergedValue was, MergedValue now)
    {
        if (ReferenceEquals(was, now)) return MergedValue.Empty;
        List<KeyValuePair<string, MergedValue>>? parts = null;
        for (var i = 0; i < now.Parts.Count; i++)
        {
            var name = now.Parts.KeySpan[i];
            var old = i < was.Parts.Count && ReferenceEquals(was.Parts.KeySpan[i], name) ? was.Parts.ValueSpan[i] : was.Part(name);
            if (DeltaOf(old, now.Parts.ValueSpan[i]) is { IsEmpty: false } delta) (parts ??= []).Add(new(name, delta));
        }

        return MergedValue.Empty
            .With(now.Assignments.Where(entry => IsMinted(entry.Key)), shares: now.Shares.Where(entry => IsMinted(entry.Key)))
            .WithParts(parts);
    }

    /// <summary>Gives it a whole value. What other lives add concurrently counts on top of that.</summary>
    public MergedValue Assign(MergedView at, string text, Rank rank)
    {
        var shares = at.Value.Shares;
        var value = Empty(at.With(at.Value.With(shares: default(DotValues<Share, ShareCodec>))));
        return Put(at.With(value.With(shares: Take(shares))), Role.Value, rank, text);
    }

    /// <summary>Makes it an empty container.</summary>
    public MergedValue Create(MergedView at, Form form, Rank rank) => Put(at.With(Empty(at)), (Role)form, rank, "");

    /// <summary>Names the kind of a container of format 1 before it is changed, which may replace the dots that it exists by.</summary>
    public MergedValue Adopt(MergedView at, Form form)
    {
        var value = at.Value.With(at.Value.Assignments.Without(mutation, static entry => entry.Value.Role == Role.OldValue));
        return Put(at.With(value), (Role)form, at.IsAnchored ? Rank.Adopted : Rank.Inherited, "");
    }

    /// <summary>Makes it an entry of its collection, without a value.</summary>
    public MergedValue Insert(MergedView at, bool isItem, string place, Rank rank) =>
        Put(at.With(Keep(at.Value, static assignment => assignment.IsTombstone)), isItem ? Role.Item : Role.Entry, rank, place);

    /// <summary>Keeps an entry of format 1 in its collection after a change that has replaced the dots that it existed by.</summary>
    public MergedValue KeepEntry(MergedView was, MergedValue now) =>
        was.With(now) is { IsMarkedEntry: false, IsAnchored: false } entry ? Put(entry, Role.Entry, Rank.Inherited, was.Place) : now;

    public MergedValue Move(MergedView at, string place, Rank rank)
    {
        var value = at.Value.With(at.Value.Assignments.Without(mutation, static entry => entry.Value.Role == Role.Move));
        return Put(at.With(value), Role.Move, rank, place);
    }

    /// <summary>Takes it out of its collection, or clears a whole state.</summary>
    public MergedValue Remove(MergedView at)
    {
        var value = Keep(at.Value, static assignment => assignment.Role == Role.Removed);
        return value.Assignments.IsEmpty && MayBeRepeated(at, static assignment => assignment.Role is not (Role.Value or Role.Move))
            ? Put(at.With(value), Role.Removed, Rank.Assigned, "") : value;
    }

    /// <summary>Adds to a counter.</summary>
    /// <param name="at">The counter, as it was read.</param>
    /// <param name="now">The counter in the state, where another activation may have continued this life's series.</param>
    /// <param name="by">What to add.</param>
    public MergedValue Add(MergedView at, MergedValue now, decimal by)
    {
        var (shares, first) = (at.Value.Shares, (Dot?)null);
        foreach (var (dot, share) in shares.Entries)
            if (share.Kind == ShareKind.First && dot.Life == mutation.Life && now.Shares.Holds(dot)) first = dot;
        if (first is not { } series) return at.Value.With(shares: shares.With(mutation.Mint(), new(ShareKind.First, 0, 0, by)));
        var total = Share.TotalOf(now.Shares.Entries, series);
        if (total is { } replaced) mutation.Replace(replaced.Key);
        shares = shares.Without(mutation, entry => entry.Value.Kind == ShareKind.Total && Share.FirstOf(entry) == series);
        var sum = CounterSums.Sum(total?.Value.Amount ?? 0, by);
        return at.Value.With(shares: shares.With(mutation.Mint(), new(ShareKind.Total, series.Counter, 0, sum)));
    }

    /// <summary>Drops the changes of this site that a removal has hidden.</summary>
    /// <remarks>Another site's may only be waiting for the write that made their container.</remarks>
    public MergedValue Sweep(MergedView at)
    {
        var value = at.Value;
        if (!value.Shares.IsEmpty) value = WithoutEndedSeries(value);
        List<KeyValuePair<string, MergedValue>>? changes = null;
        for (var i = 0; i < value.Parts.Count; i++)
        {
            var part = value.Parts.ValueSpan[i];
            if (!part.HasNew) continue;
            var view = at.Inside(part);
            var swept = at.Shows(view) ? Sweep(view) : WithoutOwn(part);
            if (!ReferenceEquals(swept, part)) (changes ??= []).Add(new(value.Parts.KeySpan[i], swept));
        }

        return value.WithParts(changes);
    }

    /// <summary>Adds an assignment beside those that it has.</summary>
    public MergedValue Put(MergedView at, Role role, Rank rank, string text)
    {
        var stamp = MergedEncoding.HasStamp(role, rank) ? mutation.Stamp : default;
        var assignment = role <= Role.OldMark
            ? new Assignment(mutation.Stamp, mutation.Life.Site, default, role == Role.OldMark, text)
            : new Assignment(stamp, mutation.Life.Site, default, role, rank, text);
        if (assignment is { IsOld: false, Rank: Rank.Inherited })
            assignment = assignment with { After = assignment.IsOfEntry ? at.EntryTombstone : at.Tombstone };
        return at.Value.With(at.Value.Assignments.With(mutation.Mint(), assignment));
    }

    /// <summary>Takes its value away, and leaves it in its collection.</summary>
    public MergedValue Empty(MergedView at)
    {
        var value = Keep(at.Value, static assignment => assignment.IsTombstone || assignment.IsOfEntry);
        return at.Form is not (Form.None or Form.Value) && MayBeRepeated(at, static assignment => assignment.IsContainer)
            ? Bury(at.With(value)) : value;
    }

    /// <summary>Keeps another site from bringing its value back by repeating it.</summary>
    public MergedValue Bury(MergedView at) =>
        Any(at.Value, static one => one.Role == Role.Emptied) ? at.Value : Put(at, Role.Emptied, Rank.Assigned, "");

    /// <summary>Whether another site may bring it back by importing or adopting it, without having seen it removed.</summary>
    private static bool MayBeRepeated(MergedView at, Func<Assignment, bool> counts) => at.Value.HasOld
        || Any(at.Value, one => (one.IsRepeatable || one.IsTombstone || one.Rank == Rank.Adopted) && counts(one) && !at.Hides(one));

    private static bool Any(MergedValue value, Func<Assignment, bool> holds)
    {
        foreach (var (_, assignment) in value.Assignments.Entries)
            if (holds(assignment)) return true;
        return false;
    }

    private bool IsMinted(Dot dot) => dot.Counter > _before && dot.Life == mutation.Life;

    private bool IsOwn(Dot dot) => dot.Life.Site == mutation.Life.Site;

    /// <summary>Replaces everything but some assignments, and the record of imports: the data would be imported again.</summary>
    private MergedValue Keep(MergedValue value, Func<Assignment, bool> isKept)
    {
        if (value.IsEmpty) return value;
        value.Additions.Replace(mutation);
        value.Shares.Replace(mutation);
        for (var i = 0; i < value.Parts.Count; i++)
            if (value.Parts.KeySpan[i] != MergedValue.Former) value.Parts.ValueSpan[i].Replace(mutation);
        return MergedValue.Empty.With(value.Assignments.Without(mutation, entry => !isKept(entry.Value)))
            .WithParts(value.Parts.TryGet(MergedValue.Former, out var former) ? [new(MergedValue.Former, former)] : null);
    }

    /// <summary>Ends this life's series, and takes what the others have added so far.</summary>
    private DotValues<Share, ShareCodec> Take(DotValues<Share, ShareCodec> shares)
    {
        var left = shares.Without(mutation, entry => entry.Value.Kind == ShareKind.Taken || entry.Key.Life == mutation.Life);
        foreach (var (dot, share) in shares.Entries)
        {
            if (share.Kind != ShareKind.First || dot.Life == mutation.Life) continue;
            var total = Share.TotalOf(shares.Entries, dot);
            var seen = new Share(
                ShareKind.Taken, Share.NameOf(dot), (total?.Key ?? dot).Counter, CounterSums.Sum(share.Amount, total?.Value.Amount ?? 0));
            left = left.With(mutation.Mint(), Share.TakenOf(shares.Entries, dot) is { } taken && taken.UpTo > seen.UpTo ? taken : seen);
        }

        return left;
    }

    private MergedValue WithoutEndedSeries(MergedValue value) => value.With(shares: value.Shares.Without(
        mutation, entry => IsOwn(entry.Key) && Share.IsOfEndedSeries(entry, value.Shares)));

    private MergedValue WithoutOwn(MergedValue value)
    {
        List<KeyValuePair<string, MergedValue>>? changes = null;
        for (var i = 0; i < value.Parts.Count; i++)
            if (WithoutOwn(value.Parts.ValueSpan[i]) is var part && !ReferenceEquals(part, value.Parts.ValueSpan[i]))
                (changes ??= []).Add(new(value.Parts.KeySpan[i], part));
        return value.With(
                value.Assignments.Without(mutation, entry => IsOwn(entry.Key) && entry.Value is { IsOld: false, IsTombstone: false }),
                shares: value.Shares.Without(mutation, entry => IsOwn(entry.Key)))
            .WithParts(changes);
    }
}
