namespace ActiveActive.Tests.Merging.Judge;

/// <summary>What rules 3 and 4 discard must be in some ledger, and nothing is there unless concurrent writes explain it.</summary>
internal sealed class LedgerRules(OpenResults open)
{
    private readonly HashSet<Effect> _discarded = [];

    /// <summary>The paths of the conflicts that lose something, from all sites.</summary>
    public List<IReadOnlyList<string>> Found { get; } = [];

    public int Discarded => _discarded.Count;

    public void Delivered(int site, Received before, Received after)
    {
        _discarded.UnionWith(after.Left.Where(e =>
            e is { Act: Act.Put, IsAssigned: true } && after.Shows(e.Path) && !after.Values(e.Path).Contains(e.Text)));
        // Only its own site can say how it had the entry. Until the removal gets there, that site may still undo its change.
        _discarded.UnionWith(before.Left.Where(e =>
            e is { Act: Act.Put or Act.Enter or Act.Make or Act.Add, IsAssigned: true } && e.Write.Site == site && before.Shows(e.Path)
            && !after.IsReplaced(e) && after.ErasersOf(e).All(r => r.Act == Act.Renew)
            && (!after.Shows(e.Path) || after.IsCutOff(e) || after.ErasersOf(e).Any())));
    }

    public void Check(List<Write> log)
    {
        foreach (var lost in _discarded.Where(e => !open.Covers(e.Path) && !Found.Exists(keys => IsAtOrAbove(keys, e.Path))))
            throw new DisagreementException("silent loss", $"{lost} is in no ledger; found: {string.Join(", ", Found.Select(Text))}");
        if (WholeBesidePart(log).FirstOrDefault(path => !Found.Exists(keys => Meets(keys, path))) is { } whole)
            throw new DisagreementException("silent loss of whole or part", $"neither write to '{whole}' is in a ledger");
        var effects = log.SelectMany(w => w.Effects).ToList();
        foreach (var keys in Found.DistinctBy(Text).Where(keys => !open.Paths.Keys.Any(path => Meets(keys, path))))
        {
            if (!effects.Exists(e => IsAtOrAbove(keys, e.Path) && effects.Exists(other => other.IsBeside(e) && MayDiscard(other, e))))
                throw new DisagreementException("false conflict", $"nothing explains the conflict at '{Text(keys)}'");
        }
    }

    private static bool MayDiscard(Effect winner, Effect loser) => winner.Act switch
    {
        Act.Put => loser.Act == Act.Put && winner.Path == loser.Path && winner.IsAssigned == loser.IsAssigned
            && (winner.Text != loser.Text || (winner.IsAssigned && winner.HasNumber)),
        Act.Begin => loser.Act == Act.Begin && winner.Path == loser.Path && winner.Amount != loser.Amount,
        Act.Remove => loser.IsAssigned && winner.Covers(loser)
            && (winner.Path != loser.Path || loser.Act is Act.Put or Act.Add or Act.Reset),
        _ => false
    };

    // "If one site writes a whole value while the other changes a part of it, one of the two goes to the ledger."
    private IEnumerable<string> WholeBesidePart(List<Write> log)
    {
        foreach (var path in open.Paths.Where(p => p.Value == Gap.TwoStyles).Select(p => p.Key))
        {
            var near = log.FindAll(w => w.Touched.Exists(t => t.Path == path)
                || w.Effects.Exists(e => e.Erases && Effect.Covers(e.Path, path)));
            var last = near.FindAll(w => !near.TrueForAll(other => other == w || !other.IsBeside(w)));
            if (last.Count != 2 || open.Paths.Keys.Any(other => other != path && Effect.Covers(other, path))) continue;
            var changes = last.ConvertAll(w => w.Effects.FindAll(e => e.IsAssigned && Effect.Covers(path, e.Path)));
            if (changes.Exists(c => c.Exists(e => e.Act == Act.Put && e.Path == path))
                && changes.Exists(c => c.Exists(e => e.Act == Act.Put && e.Path != path)))
                yield return path;
        }
    }

    private static string Text(IReadOnlyList<string> keys) => string.Concat(keys.Select(key => $"/{key}"));

    private static bool IsAtOrAbove(IReadOnlyList<string> keys, string path) => keys.Count <= path.AsSpan().Count('/') && Meets(keys, path);

    private static bool Meets(IReadOnlyList<string> keys, string path) =>
        keys.Zip(path.Split('/').Skip(1)).All(step => step.Second[0] == '#' || step.Second.TrimStart('@') == step.First);
}
