using ActiveActive.Operations;

namespace ActiveActive.Gateway.Issuers.Core;

/// <summary>The rejections of the last ten minutes, by reason. Not for concurrent use.</summary>
internal sealed class RejectionTally
{
    private const int Minutes = 10;

    private readonly Dictionary<(long Minute, string Reason), RecentRejections> _counts = [];

    /// <param name="rejection">What happened.</param>
    /// <param name="minute">By a clock that never goes back.</param>
    /// <param name="now">For people.</param>
    /// <returns>Whether it is the first with its reason in that minute.</returns>
    public bool Add(TokenRejection rejection, long minute, DateTimeOffset now)
    {
        var before = _counts.GetValueOrDefault((minute, rejection.Reason));
        _counts[(minute, rejection.Reason)] = new RecentRejections(rejection.Reason, (before?.Count ?? 0) + 1, now, rejection.Detail);
        if (before is not null) return false;
        foreach (var old in _counts.Keys.Where(key => key.Minute <= minute - Minutes).ToArray()) _counts.Remove(old);
        return true;
    }

    /// <summary>Most frequent first.</summary>
    public IReadOnlyList<RecentRejections> Recent(long minute) =>
    [
        .. _counts.Where(count => count.Key.Minute > minute - Minutes).OrderBy(count => count.Key.Minute).Select(count => count.Value)
            .GroupBy(count => count.Reason, StringComparer.Ordinal)
            .Select(counts => counts.Last() with { Count = counts.Sum(count => count.Count) }).OrderByDescending(count => count.Count),
    ];
}
