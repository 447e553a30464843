using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>The failures of one event in a row, and what follows from them.</summary>
/// <param name="Attempts">How many.</param>
/// <param name="Thrown">How many of the last were the subscriber's own.</param>
/// <param name="Since">When those began.</param>
/// <param name="Reason">That of the last.</param>
internal readonly record struct DeliveryFailures(int Attempts, int Thrown, MonotonicTime Since, string? Reason)
{
    /// <summary>Time alone would park an event for one timeout and a paused process.</summary>
    private const int LeastThrown = 5;

    private const int ReasonLength = 500;

    public TimeSpan Pause => Backoff.FromMilliseconds(20, 5_120).After(Attempts);

    /// <param name="reason">Why it has failed.</param>
    /// <param name="isPassing">A subscriber that cannot be reached has not failed on its event, and is never parked for that.</param>
    /// <param name="now">The present.</param>
    public DeliveryFailures With(string reason, bool isPassing, MonotonicTime now) =>
        new(Attempts + 1, isPassing ? 0 : Thrown + 1, Thrown == 0 ? now : Since, reason[..Math.Min(reason.Length, ReasonLength)]);

    public bool Park(TimeSpan after, MonotonicTime now) => Thrown >= LeastThrown && now - Since >= after;
}
