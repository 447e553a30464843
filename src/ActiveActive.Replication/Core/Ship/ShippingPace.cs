namespace ActiveActive.Protocol.Replication;

/// <summary>
/// How long a lane rests after a shipment: not at all while writes are few. Under load a site's lanes rest until the same moments, so
/// more is sent, received and committed together, and a grain's writes travel as one. Not thread-safe.
/// </summary>
/// <param name="least">The shortest rest.</param>
/// <param name="busyPeriod">The time between shipments under load.</param>
internal sealed class ShippingPace(TimeSpan least, TimeSpan busyPeriod)
{
    /// <summary>Writes a second. From half as many, the period is half as long.</summary>
    private const int Busy = 64;

    /// <summary>Writes a second, averaged over about the last one.</summary>
    private double _rate;
    private DateTimeOffset _ratedAt;

    /// <summary>The time until the next multiple of a period, so that all who wait for it go on together.</summary>
    public static TimeSpan UntilNext(TimeSpan period, DateTimeOffset now) =>
        (long)period.TotalMilliseconds is > 0 and var length
            ? TimeSpan.FromMilliseconds(length - (now.ToUnixTimeMilliseconds() % length)) : TimeSpan.Zero;

    /// <param name="writes">How many were made since the last call.</param>
    /// <param name="hasBacklog">Whether the shipment has left some behind: a rest would then limit the throughput.</param>
    /// <param name="now">The time.</param>
    public TimeSpan RestAfter(int writes, bool hasBacklog, DateTimeOffset now)
    {
        _rate = (_rate * Math.Exp(-(now - _ratedAt).Duration().TotalSeconds)) + writes;
        _ratedAt = now;
        var rest = hasBacklog || _rate < Busy / 2 ? TimeSpan.Zero : UntilNext(_rate < Busy ? busyPeriod / 2 : busyPeriod, now);
        return rest > least ? rest : least;
    }
}
