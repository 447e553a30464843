using Parts = ActiveActive.Crdts.ObservedRemoveMap<string, ActiveActive.Crdts.MergedValue, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Crdts;

/// <summary>
/// A value of any shape: an assigned value, additions to it, and named parts of the same kind. The encoding is self-describing, so sites
/// whose code differs in a member still merge, and unknown members are preserved.
/// </summary>
/// <remarks>Immutable. The later of concurrent assignments wins; additions add up; a changed part survives a concurrent removal.</remarks>
internal sealed class MergedValue : IDotStore<MergedValue>
{
    /// <summary>Maximum additions per life kept separately, so that a removal takes exactly those it saw.</summary>
    private const int MostApart = 128;

    private readonly DotValues<Assignment, AssignmentCodec> _assigned;
    private readonly DotValues<decimal, DecimalCodec> _added;

    private MergedValue(DotValues<Assignment, AssignmentCodec> assigned, DotValues<decimal, DecimalCodec> added, Parts parts) =>
        (_assigned, _added, Parts) = (assigned, added, parts);

    private enum Place
    {
        Assigned = 0,
        Added = 1,
        Part = 2,
    }

    /// <inheritdoc/>
    public static MergedValue Empty { get; } = new(default, default, Parts.Empty);

    /// <inheritdoc/>
    public bool IsEmpty => _assigned.IsEmpty && _added.IsEmpty && Parts.IsEmpty;

    /// <summary>Members, entries or items.</summary>
    public Parts Parts { get; }

    /// <summary>The latest assignment; null if none.</summary>
    public Assignment? Assigned => Shown is >= 0 and var shown ? _assigned.Entries[shown].Value : null;

    /// <summary>The sum of additions; null if none.</summary>
    public decimal? Added
    {
        get
        {
            if (_added.IsEmpty) return null;
            decimal sum = 0;
            foreach (var (_, by) in _added.Entries) sum = CounterSums.Sum(sum, by);
            return sum;
        }
    }

    /// <inheritdoc/>
    public HlcTimestamp LatestStamp => HlcTimestamp.Max(Assigned?.Stamp ?? default, Parts.LatestStamp);

    private int Shown => _assigned.Latest(static value => value.Stamp);

    /// <summary>The delta of changes of parts.</summary>
    /// <param name="deltas">By name; any order, no duplicates.</param>
    public static MergedValue OfParts(IReadOnlyCollection<KeyValuePair<string, MergedValue>> deltas) =>
        deltas.Count == 0 ? Empty : new(default, default, Parts.Of(deltas));

    /// <summary>Combines two deltas of one mutation. Where both assign or add, this one wins.</summary>
    public MergedValue And(MergedValue other)
    {
        if (other.IsEmpty) return this;
        if (IsEmpty) return other;
        var parts = Named(other).ToDictionary(StringComparer.Ordinal);
        foreach (var (name, part) in Named(this)) parts[name] = parts.TryGetValue(name, out var twin) ? part.And(twin) : part;
        return new(
            _assigned.IsEmpty ? other._assigned : _assigned, _added.IsEmpty ? other._added : _added,
            parts.Count == 0 ? Parts : Parts.Of(parts));
    }

    /// <summary>The delta of an assignment. It replaces the whole current value.</summary>
    /// <param name="mutation">Supplies the write's dot and stamp.</param>
    /// <param name="text">The value as JSON.</param>
    public MergedValue Assign(MutationContext mutation, string text)
    {
        var over = Over(mutation);
        Replace(mutation);
        return Of(mutation, new Assignment(mutation.Stamp, mutation.Life.Site, over, IsMark: false, text));
    }

    /// <summary>The delta that marks the value as present, whatever parts it has.</summary>
    /// <param name="mutation">Supplies the write's dot and stamp.</param>
    /// <param name="place">Its place in a list; empty where there is no order.</param>
    public MergedValue Mark(MutationContext mutation, string place = "")
    {
        var over = Over(mutation);
        _assigned.Replace(mutation);
        return Of(mutation, new Assignment(mutation.Stamp, mutation.Life.Site, over, IsMark: true, place));
    }

    /// <summary>The delta of an assignment older than any other, so any other wins.</summary>
    /// <param name="mutation">Names the write.</param>
    /// <param name="text">The value as JSON, or the place in a list.</param>
    /// <param name="isMark">Whether it only marks presence.</param>
    public static MergedValue Begin(MutationContext mutation, string text, bool isMark = false) =>
        Of(mutation, new Assignment(default, mutation.Life.Site, default, isMark, text));

    /// <summary>The delta of an addition.</summary>
    /// <param name="mutation">Names the write.</param>
    /// <param name="by">What to add; negative to subtract.</param>
    public MergedValue Add(MutationContext mutation, decimal by)
    {
        if (by == 0) return Empty;
        var own = new List<KeyValuePair<Dot, decimal>>();
        foreach (var addition in _added.Entries) // by dot, so a life's oldest come first
            if (addition.Key.Life == mutation.Life) own.Add(addition);
        if (own.Count < MostApart) return Of(DotValues<decimal, DecimalCodec>.Of(mutation.Mint(), by));
        var older = own[..(MostApart / 2)];
        foreach (var (dot, _) in older) mutation.Replace(dot);
        var sum = older.Aggregate(0m, (sum, addition) => CounterSums.Sum(sum, addition.Value));
        return Of(
            DotValues<decimal, DecimalCodec>.Of([KeyValuePair.Create(mutation.Mint(), sum), KeyValuePair.Create(mutation.Mint(), by)]));
    }

    /// <summary>
    /// The delta that rewrites all assignments, here and in all parts, unchanged. A concurrent removal of their container has not seen the
    /// rewrite, so leaves them intact. Later assignments still win.
    /// </summary>
    public MergedValue Carry(MutationContext mutation)
    {
        var parts = Named(this).Select(part => KeyValuePair.Create(part.Key, part.Value.Carry(mutation))).ToArray();
        return CarryAssigned(mutation).And(OfParts(parts));
    }

    /// <summary>As <see cref="Carry"/>, without the parts.</summary>
    public MergedValue CarryAssigned(MutationContext mutation)
    {
        if (Assigned is not { } assigned) return Empty;
        _assigned.Replace(mutation);
        return Of(mutation, assigned);
    }

    /// <inheritdoc/>
    public MergedValue Join(MergedValue other, CausalContext seen, CausalContext otherSeen)
    {
        var joined = new MergedValue(
            _assigned.Join(other._assigned, seen, otherSeen), _added.Join(other._added, seen, otherSeen),
            Parts.IsEmpty && other.Parts.IsEmpty ? Parts : Parts.Join(other.Parts, seen, otherSeen));
        return joined.IsEmpty ? Empty
            : joined._assigned.IsSame(_assigned) && joined._added.IsSame(_added) && ReferenceEquals(joined.Parts, Parts) ? this
            : joined;
    }

    /// <inheritdoc/>
    public void Compare(MergedValue before, MergedValue arrived, MergeFindings findings)
    {
        if (ReferenceEquals(this, before)) return;
        var from = findings.Count;
        if (_assigned.Entries.Length > 1)
            _assigned.Compare(
                before._assigned, MergeRule.LatestWins, Shown, before.Shown, static value => value.Stamp,
                static (other, shown) => other.IsSettledBy(shown), findings);
        findings.InMember(from, (int)Place.Assigned, 0);
        from = findings.Count;
        CounterSums.Compare(_added, before._added, arrived._added, findings);
        findings.InMember(from, (int)Place.Added, 0);
        from = findings.Count;
        Parts.Compare(before.Parts, arrived.Parts, findings);
        findings.InMember(from, (int)Place.Part, 0);
    }

    /// <inheritdoc/>
    public MergedValue Restore(MutationContext mutation, CrdtReader place)
    {
        switch ((Place)place.ReadVarint())
        {
            case Place.Assigned:
                var discarded = AssignmentCodec.Read(place);
                if (Assigned is { } now && now.IsMark == discarded.IsMark && now.Text == discarded.Text) return Empty;
                return discarded.IsMark ? Mark(mutation, discarded.Text) : Assign(mutation, discarded.Text);
            case Place.Part:
                return new(default, default, Parts.Restore(mutation, place));
            default:
                throw new CrdtFormatException("nothing is discarded there.");
        }
    }

    /// <inheritdoc/>
    public void Replace(MutationContext mutation)
    {
        _assigned.Replace(mutation);
        _added.Replace(mutation);
        Parts.Replace(mutation);
    }

    /// <inheritdoc/>
    public void Write(CrdtWriter writer)
    {
        _assigned.Write(writer);
        _added.Write(writer);
        Parts.Write(writer);
    }

    /// <inheritdoc/>
    public static MergedValue Read(CrdtReader reader)
    {
        var read = new MergedValue(
            DotValues<Assignment, AssignmentCodec>.Read(reader), DotValues<decimal, DecimalCodec>.Read(reader), Parts.Read(reader));
        return read.IsEmpty ? Empty : read;
    }

    private static IEnumerable<KeyValuePair<string, MergedValue>> Named(MergedValue of)
    {
        foreach (var name in of.Parts.Keys)
            if (of.Parts.TryGet(name, out var part)) yield return new(name, part);
    }

    private static MergedValue Of(MutationContext mutation, Assignment assignment) =>
        new(DotValues<Assignment, AssignmentCodec>.Of(mutation.Mint(), assignment), default, Parts.Empty);

    private static MergedValue Of(DotValues<decimal, DecimalCodec> added) => new(default, added, Parts.Empty);

    /// <summary>What a new assignment knows of the other sites.</summary>
    private HlcTimestamp Over(MutationContext mutation)
    {
        HlcTimestamp over = default;
        foreach (var (_, seen) in _assigned.Entries)
            over = HlcTimestamp.Max(over, seen.By == mutation.Life.Site ? seen.Over : seen.Stamp);
        return over;
    }
}
