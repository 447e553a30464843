namespace ActiveActive.Client.Shop;

/// <summary>
/// Decides whether, where and when to retry a failed attempt; sends nothing itself. An attempt known not applied may be retried anywhere.
/// One of unknown outcome is retried only with its idempotency key and, where deduplication is per site, asking for the same site.
/// </summary>
/// <param name="gateways">How many there are.</param>
/// <param name="maxAttempts">Maximum attempts per call.</param>
/// <param name="pause">First pause after every gateway was tried.</param>
internal sealed class RetryRules(int gateways, int maxAttempts, TimeSpan pause)
{
    private readonly Backoff _backoff = new(pause, 64 * pause);

    /// <summary>The next step; null if the failure is final.</summary>
    /// <param name="failed">What happened.</param>
    /// <param name="attempts">Attempts so far, including this one.</param>
    public Step? Next(AttemptResult failed, int attempts)
    {
        if (attempts >= maxAttempts || !IsTransient(failed)) return null;
        // A repeated 504 is the site's, and has no Retry-After: more gateways must not use up the attempts sooner.
        var perRound = failed.Status == 504 && attempts > 1 ? 1 : gateways;
        var wait = attempts % perRound == 0 ? _backoff.After(attempts / perRound) : TimeSpan.Zero;
        if (failed.RetryAfter is { } asked && asked > wait) wait = asked;
        return new Step(wait, KeepSite: failed.Outcome != CallOutcome.NotApplied);
    }

    private static bool IsTransient(AttemptResult failed) => failed.Status switch
    {
        null => true,
        429 or 502 or 503 or 504 => true,
        _ => false,
    };

    /// <summary>How to retry.</summary>
    /// <param name="Wait">Pause before the next attempt.</param>
    /// <param name="KeepSite">Whether the next attempt must ask for the same site.</param>
    internal readonly record struct Step(TimeSpan Wait, bool KeepSite);
}
