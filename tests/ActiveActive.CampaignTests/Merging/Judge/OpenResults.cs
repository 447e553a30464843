namespace ActiveActive.Tests.Merging.Judge;

/// <summary>
/// The paths whose content the page leaves open in a history. There, sites must still read what they wrote, and agree with each other.
/// </summary>
internal sealed class OpenResults
{
    private readonly Dictionary<string, Gap> _paths = [];

    public IReadOnlyDictionary<string, Gap> Paths => _paths;

    // An entry of a list is recognized by its content, so it cannot be open alone.
    public void Add(string path, Gap gap) =>
        _paths.TryAdd(path.AsSpan(path.LastIndexOf('/') + 1) is ['#', ..] ? Effect.Parent(path) : path, gap);

    public bool Covers(string path) => _paths.Count > 0 && _paths.Keys.Any(open => Effect.Covers(open, path));

    public bool Touches(string path) => Covers(path) || _paths.Keys.Any(open => Effect.Covers(path, open));

    /// <summary>Looks at the last write of a log beside each that is concurrent.</summary>
    public void Examine(List<Write> log, Received everything)
    {
        var write = log[^1];
        foreach (var other in log.Where(write.IsBeside))
        {
            foreach (var (mine, theirs) in write.Touched.Join(other.Touched, t => t.Path, t => t.Path, (a, b) => (a, b)))
            {
                if (mine.Style != theirs.Style) Add(mine.Path, Gap.TwoStyles);
                else if (mine.From is not null && theirs.From is not null && mine.From != theirs.From) Add(mine.Path, Gap.TwoBeginnings);
            }

            foreach (var (one, two) in new[] { (write, other), (other, write) })
                foreach (var outer in one.Effects.Where(e => e.Erases || e.Act == Act.Reset))
                    foreach (var inner in two.Effects.Where(outer.Covers))
                        Examine(outer, inner, everything);
        }
    }

    private void Examine(Effect outer, Effect inner, Received everything)
    {
        if (inner.Act is Act.Enter or Act.Make && inner.IsDroppedBy(outer) && !everything.BeganAlike(inner, outer))
            Add(Effect.IsEntry(outer.Path) ? Effect.Parent(outer.Path) : outer.Path, Gap.InitialPartOfNewObject);
        if (inner is { Act: Act.Enter or Act.Make, Baseline.Owner: { } owner } && outer.Erases && Effect.Covers(outer.Path, owner))
            foreach (var undone in everything.Erasers.Where(r => inner.IsDroppedBy(r) && r.IsBeside(inner) && outer.Saw(r)))
                Add(Effect.IsEntry(undone.Path) ? Effect.Parent(undone.Path) : undone.Path, Gap.InitialPartOfNewObject);
        if (outer.Act == Act.Renew && inner.Act == Act.Convert && (outer.Path != inner.Path || Effect.IsEntry(outer.Path)))
            Add(inner.Path, Gap.TwoStyles);
        if (outer.Act == Act.Remove && inner.Act == Act.Convert
            && everything.AllAt(outer.Path).Any(e => e is { Act: Act.Enter or Act.Make, IsAssigned: true } && !outer.Saw(e)))
            Add(outer.Path, Gap.TwoStyles);
        if (outer.Act == Act.Renew && inner.AddedMember is { } member && member.Length > outer.Path.Length
            && !outer.Write.Effects.Exists(e => e.Path == member)
            && !inner.Write.Effects.Exists(e => e.Act == Act.Renew && e.Covers(outer)))
            Add(member, Gap.ChangeToMemberThatNewEntryLacks);
        if (inner is { Act: Act.Reset, Amount: not 0 } && outer.Amount != inner.Amount) Add(inner.Path, Gap.BeyondTheRange);
        if (inner.Act != Act.Add || outer.Act is not (Act.Remove or Act.Renew)) return;
        var seen = everything.Earlier(inner).Where(outer.Saw).ToList();
        var isPlain = outer.Act == Act.Renew
            ? everything.IsCutOff(inner)
            : seen.Exists(e => e.Act == Act.Add && !everything.AllAt(e.Path).Any(r => r.Act == Act.Reset && r.Saw(e) && inner.Saw(r)));
        var mayHaveAdded = outer.Act == Act.Renew
            && everything.AllAt(inner.Path).Any(e => e.Baseline?.Kind == Baseline.FirstFormat && e.Write.Site == inner.Write.Site);
        if (mayHaveAdded || (seen.Count > 0 && !isPlain)) Add(inner.Path, Gap.AdditionToNewEntry);
    }
}

internal enum Gap
{
    /// <summary>A list with equal entries was changed other than by appending: the difference does not say which is which.</summary>
    EqualEntries,

    /// <summary>Concurrent writes by releases that merge the path differently.</summary>
    TwoStyles,

    /// <summary>Concurrent writes that began with different initial values.</summary>
    TwoBeginnings,

    /// <summary>One site made a new object with an initial entry, while the other removed that entry from its own.</summary>
    InitialPartOfNewObject,

    /// <summary>A change to a member, beside a new entry by a release without that member.</summary>
    ChangeToMemberThatNewEntryLacks,

    /// <summary>A write that continued from the upper end of the range, beside a reset or a removal.</summary>
    BeyondTheRange,

    /// <summary>An addition beside a new entry, where the site's earlier ones were reset, or came between removal and new entry.</summary>
    AdditionToNewEntry,
}
