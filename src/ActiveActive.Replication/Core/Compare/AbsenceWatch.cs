namespace ActiveActive.Protocol.Replication;

/// <summary>
/// Says when the remaining sites should compare their data because another is away. Its last writes may have reached only some of them,
/// and no hub carries a write onwards. Not thread-safe.
/// </summary>
/// <remarks>
/// The first comparison comes soon. It is repeated, ever more rarely, for events that were still being applied. After the last, the routine
/// comparison is enough.
/// </remarks>
internal sealed class AbsenceWatch
{
    private static readonly TimeSpan[] After = [TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(40)];

    private readonly Dictionary<SiteId, (TimeSpan Since, int Done)> _away = [];

    /// <summary>How many comparisons have become due so far.</summary>
    public long Round { get; private set; }

    /// <summary>Takes a look at the links.</summary>
    /// <param name="away">The sites that take part and are not connected.</param>
    /// <param name="now">Monotonic.</param>
    public void Look(IReadOnlyCollection<SiteId> away, TimeSpan now)
    {
        foreach (var back in _away.Keys.Except(away).ToArray()) _away.Remove(back);
        foreach (var site in away)
        {
            var (since, done) = _away.GetValueOrDefault(site, (now, 0));
            var due = After.Count(wait => now - since >= wait);
            if (due > done) Round++;
            _away[site] = (since, due);
        }
    }
}
