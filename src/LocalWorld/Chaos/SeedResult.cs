using ActiveActive.Drills.Runs;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>What became of one seed of a campaign.</summary>
internal sealed record SeedResult
{
    /// <summary>The seed.</summary>
    public required int Seed { get; init; }

    /// <summary>How long it took, healing and judging included.</summary>
    public required TimeSpan Took { get; init; }

    /// <summary>The recorded run; null when the world did not come back, so that there was nothing to judge.</summary>
    public RecordedRun? Run { get; init; }

    /// <summary>What did not hold, one line each.</summary>
    public required IReadOnlyList<string> Problems { get; init; }

    /// <summary>Where its history is kept; null when it is not.</summary>
    public string? History { get; init; }

    /// <summary>The command that runs it alone.</summary>
    public required string Again { get; init; }

    /// <summary>Whether everything held.</summary>
    public bool Held => Problems.Count == 0;

    /// <summary>The faults that were made.</summary>
    public IReadOnlyList<RecordedFault> Faults => [.. Run?.Faults.Where(f => f.Withheld is null) ?? []];

    /// <summary>Operations of clients.</summary>
    public int Operations => Run is { } run
        ? run.Strong.Count + run.Replicated.Count + run.Transactions.Count + run.Ledgers.Sum(l => l.Transfers.Count + l.Audits.Count) : 0;

    /// <summary>The longest time without an acknowledged write.</summary>
    public TimeSpan Pause => Longest.Pause;

    /// <summary>Whose writes these were.</summary>
    public string PauseOf => Longest.Of;

    private (TimeSpan Pause, string Of) Longest => Run is not { } run ? (TimeSpan.Zero, "nobody") : run.Header.Sites.SelectMany(site =>
    {
        var (replicated, strong) = RunFigures.WritesOf(run, site);
        return new[] { (RunFigures.LongestPause(run, replicated), $"replicated state of site {site}"),
            (RunFigures.LongestPause(run, strong), $"strong state called in site {site}") };
    }).MaxBy(p => p.Item1);
}
