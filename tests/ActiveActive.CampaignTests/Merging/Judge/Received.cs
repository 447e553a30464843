namespace ActiveActive.Tests.Merging.Judge;

/// <summary>What is left of a set of writes by rules 3, 4, 5 and 7. It does not depend on the order in which they came.</summary>
internal sealed class Received
{
    private readonly Mistake _mistake;
    private readonly List<Effect> _erasers;
    private readonly HashSet<Effect> _forgotten;
    private readonly ILookup<string, Effect> _all;
    private readonly ILookup<string, Effect> _left;

    public Received(IEnumerable<Write> log, ulong bits, Mistake mistake)
    {
        var writes = log.Where(w => (w.Bit & bits) != 0).ToList();
        var effects = writes.SelectMany(w => w.Effects).ToList();
        (_mistake, _all, _forgotten) = (mistake, effects.ToLookup(e => e.Path), [.. writes.SelectMany(w => w.Forgotten)]);
        _erasers = effects.FindAll(e => e.Erases);
        if (mistake == Mistake.RemovalYieldsToChange)
            _erasers.RemoveAll(r => r.Act == Act.Remove && effects.Exists(e => e.Act == Act.Put && r.Covers(e) && r.IsBeside(e)));
        _left = effects.Where(e => !_forgotten.Contains(e) && !ErasersOf(e).Any() && !IsReplaced(e) && !IsDropped(e) && !IsCutOff(e))
            .ToLookup(e => e.Path);
    }

    public IEnumerable<Effect> Left => _left.SelectMany(effects => effects);

    public IEnumerable<Effect> Erasers => _erasers;

    public IEnumerable<Effect> At(string path) => _left[path];

    public IEnumerable<Effect> AllAt(string path) => _all[path];

    public bool Has(string path, Act act) => _left[path].Any(e => e.Act == act);

    public IEnumerable<string> Entries(string path) =>
        _left.Where(at => at.Key.Length > 0 && Effect.Parent(at.Key) == path && Has(at.Key, Act.Enter)).Select(at => at.Key);

    /// <summary>Rule 4: whether everything around a path is still there.</summary>
    public bool Shows(string path) => path.Length == 0
        || ((!Effect.IsEntry(path) || Has(path, Act.Enter)) && Has(Effect.Parent(path), Act.Make) && Shows(Effect.Parent(path)));

    public IEnumerable<Effect> ErasersOf(Effect effect) => _erasers.Where(r => r.Covers(effect)
        && (r.Saw(effect) || (_mistake == Mistake.RemovalTakesUnseenEntries && r.Act == Act.Remove && r.IsBeside(effect)))
        && !(r.Act == Act.Convert && r.Path == effect.Path && effect.Act is Act.Enter or Act.Move or Act.Stir));

    public bool IsReplaced(Effect effect) => effect.Act switch
    {
        Act.Put => _all[effect.Path].Any(e => e.Act == Act.Put && e.Saw(effect)),
        Act.Begin or Act.Add or Act.Reset => _all[effect.Path].Any(e => e.Act == Act.Reset && e.Saw(effect)),
        _ => false
    };

    /// <summary>"Additions do so only if the removal had received none of that site's."</summary>
    public bool IsCutOff(Effect effect) => effect.Act == Act.Add && _erasers.Exists(r =>
        r.Act == Act.Remove && r.Covers(effect) && r.IsBeside(effect) && Earlier(effect).Any(e => e.Act == Act.Add && r.Saw(e)));

    /// <summary>What an addition's site had done to the same sum, and did not know to be removed.</summary>
    public IEnumerable<Effect> Earlier(Effect addition) => _all[addition.Path].Where(e =>
        e.Act is Act.Add or Act.Reset && e.Write.Site == addition.Write.Site && addition.Saw(e) && !ErasersOf(e).Any(addition.Saw));

    /// <summary>Rule 3: the values that a path may have. Of two that nobody assigned, the page does not choose.</summary>
    public IReadOnlyList<string> Values(string path)
    {
        var puts = _left[path].Where(e => e.Act == Act.Put).ToList();
        var assigned = puts.Where(e => e.IsAssigned).OrderBy(e => e.Write.Time).ToList();
        return assigned.Count == 0 ? puts.ConvertAll(e => e.Text) : [assigned[_mistake == Mistake.EarlierValueWins ? 0 : ^1].Text];
    }

    /// <summary>Rule 7: the sums that a path may have.</summary>
    public IReadOnlyList<decimal> Sums(string path)
    {
        var resets = _left[path].Where(e => e.Act == Act.Reset).ToList();
        var beginnings = _left[path].Where(e => e.Act == Act.Begin && !resets.Exists(reset => BeganAlike(e, reset)));
        var added = _left[path].Where(e => e.Act == Act.Add).Sum(e => e.Amount);
        return [.. beginnings.Concat(resets).Select(e => e.Amount + added).Distinct()];
    }

    /// <summary>Whether a concurrent change was made to the very value that a write stored without assigning it.</summary>
    public bool BeganAlike(Effect stored, Effect change) => stored.Baseline is { WasRead: true, Owner: var owner }
        && (owner is null || !_erasers.Exists(r => r.Act == Act.Remove && Effect.Covers(r.Path, owner) && stored.Saw(r) != change.Saw(r)));

    // Rule 2: a write that merely stores an initial entry has not added it, so the other site's removal holds.
    private bool IsDropped(Effect effect) => effect.Baseline is { Owner: var owner } && _erasers.Exists(r =>
        effect.IsDroppedBy(r) && r.IsBeside(effect) && !ErasersOf(r).Any(outer => owner is not null && Effect.Covers(outer.Path, owner)));
}
