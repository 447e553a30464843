using Additions = ActiveActive.Crdts.DotValues<decimal, ActiveActive.Crdts.DecimalCodec>;
using Assignments = ActiveActive.Crdts.DotValues<ActiveActive.Crdts.Assignment, ActiveActive.Crdts.AssignmentCodec>;
using Parts = ActiveActive.Crdts.ObservedRemoveMap<string, ActiveActive.Crdts.MergedValue, ActiveActive.Crdts.TextCodec>;
using Shares = ActiveActive.Crdts.DotValues<ActiveActive.Crdts.Share, ActiveActive.Crdts.ShareCodec>;

namespace ActiveActive.Crdts;

/// <summary>
/// A value of any shape: an assigned value, additions to it, and named parts of the same kind. The encoding is self-describing, so sites
/// whose code differs in a member still merge, and unknown members are preserved.
/// </summary>
/// <remarks>Immutable. It only holds dots: <see cref="MergedView"/> says what they mean, and <see cref="MergedEdits"/> changes them. The
/// methods here that return a delta write format 1.</remarks>
internal sealed class MergedValue : IDotStore<MergedValue>
{
    /// <summary>The part that records which sites a state was imported from. No member has this name.</summary>
    public const string Former = "\0former";

    /// <summary>The part that marks a state of format 1 as written, whatever its content.</summary>
    public const string There = "\0there";

    /// <summary>Maximum additions per life kept separately, so that a removal takes exactly those it saw.</summary>
    private const int MostApart = 128;

    private readonly DotValues<Assignment, AssignmentCodec> _assigned;
    private readonly DotValues<decimal, DecimalCodec> _added;

    private MergedValue(Assignments assigned, Additions added, Parts parts, Shares shares = default)
    {
        (_assigned, _added, Parts, Shares) = (assigned, added, parts, shares);
        for (var i = 0; i < parts.Count; i++)
        {
            HasNew |= parts.ValueSpan[i].HasNew;
            HasOldParts |= parts.ValueSpan[i].HasOld && parts.KeySpan[i] != Former;
        }

        (HasOld, HasNew) = (HasOldParts || !added.IsEmpty, HasNew || !shares.IsEmpty);
        foreach (var (_, assignment) in assigned.Entries) (HasOld, HasNew) = (HasOld || assignment.IsOld, HasNew || !assignment.IsOld);
    }

    /// <inheritdoc/>
    public static MergedValue Empty { get; } = new(default, default, Parts.Empty);

    /// <inheritdoc/>
    public bool IsEmpty => _assigned.IsEmpty && _added.IsEmpty && Shares.IsEmpty && Parts.IsEmpty;

    /// <summary>Members, entries or items.</summary>
    public Parts Parts { get; }

    public Assignments Assignments => _assigned;

    /// <summary>The additions of format 1, each under a dot of its own.</summary>
    public Additions Additions => _added;

    public Shares Shares { get; }

    /// <summary>Whether anything in it was written in format 1.</summary>
    public bool HasOld { get; }

    /// <summary>Whether a member or entry was.</summary>
    public bool HasOldParts { get; }

    /// <summary>Whether anything in it needs format 2.</summary>
    public bool HasNew { get; }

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

    public static MergedValue Of(Assignments assigned, Additions added, Shares shares, Parts parts) =>
        assigned.IsEmpty && added.IsEmpty && shares.IsEmpty && parts.IsEmpty ? Empty : new(assigned, added, parts, shares);

    /// <summary>A part; empty if there is none.</summary>
    public MergedValue Part(string name) => Parts.TryGet(name, out var part) ? part : Empty;

    /// <summary>With other pieces; itself if they are the same.</summary>
    public MergedValue With(Assignments? assigned = null, Additions? added = null, Shares? shares = null, Parts? parts = null) =>
        assigned?.IsSame(_assigned) != false && added?.IsSame(_added) != false && shares?.IsSame(Shares) != false
        && ReferenceEquals(parts ?? Parts, Parts)
            ? this : Of(assigned ?? _assigned, added ?? _added, shares ?? Shares, parts ?? Parts);

    /// <summary>With other values for some parts.</summary>
    /// <param name="changes">Any order, no duplicates; null for none.</param>
    public MergedValue WithParts(List<KeyValuePair<string, MergedValue>>? changes) =>
        changes is { Count: > 0 } ? With(parts: Parts.With(changes)) : this;

    /// <summary>With the dots of both.</summary>
    public MergedValue Union(MergedValue other) => Join(other, CausalContext.Empty, CausalContext.Empty);

    /// <summary>After the delta of a mutation that is under way.</summary>
    public MergedValue After(MergedValue delta, MutationContext mutation) => Join(delta, CausalContext.Empty, mutation.Context);

    /// <summary>Whether two values of one state are equal.</summary>
    public bool HoldsSameDots(MergedValue other)
    {
        if (ReferenceEquals(this, other)) return true;
        if (!_assigned.HoldsSameDots(other._assigned) || !_added.HoldsSameDots(other._added) || !Shares.HoldsSameDots(other.Shares)
            || !Parts.KeySpan.SequenceEqual(other.Parts.KeySpan)) return false;
        for (var i = 0; i < Parts.Count; i++)
            if (!Parts.ValueSpan[i].HoldsSameDots(other.Parts.ValueSpan[i])) return false;
        return true;
    }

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
            parts.Count == 0 ? Parts : Parts.Of(parts), Shares.IsEmpty ? other.Shares : Shares);
    }

    /// <summary>The delta of an assignment. It replaces the whole current value.</summary>
    /// <param name="mutation">Supplies the write's dot and stamp.</param>
    /// <param name="text">The value as JSON.</param>
    public MergedValue Assign(MutationContext mutation, string text)
    {
        var over = Over(mutation);
        Replace(mutation);
        return Of(mutation, new Assignment(mutation.Stamp, mutation.Life.Site, over, isMark: false, text));
    }

    /// <summary>The delta that marks the value as present, whatever parts it has.</summary>
    /// <param name="mutation">Supplies the write's dot and stamp.</param>
    /// <param name="place">Its place in a list; empty where there is no order.</param>
    public MergedValue Mark(MutationContext mutation, string place = "")
    {
        var over = Over(mutation);
        _assigned.Replace(mutation);
        return Of(mutation, new Assignment(mutation.Stamp, mutation.Life.Site, over, isMark: true, place));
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
    public MergedValue Join(MergedValue other, CausalContext seen, CausalContext otherSeen) => With(
        _assigned.Join(other._assigned, seen, otherSeen), _added.Join(other._added, seen, otherSeen),
        Shares.Join(other.Shares, seen, otherSeen), Parts.Join(other.Parts, seen, otherSeen));

    /// <inheritdoc/>
    public void Compare(MergedValue before, MergedValue arrived, MergeFindings findings) =>
        new MergedConflicts(findings).Find(before, this, arrived);

    /// <inheritdoc/>
    public MergedValue Restore(MutationContext mutation, CrdtReader place) => DiscardedPart.Restore(this, mutation, place);

    /// <inheritdoc/>
    public void Replace(MutationContext mutation)
    {
        _assigned.Replace(mutation);
        _added.Replace(mutation);
        Shares.Replace(mutation);
        Parts.Replace(mutation);
    }

    /// <inheritdoc/>
    public void Write(CrdtWriter writer)
    {
        if (HasNew)
        {
            MergedEncoding.Write(writer, this);
            return;
        }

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
