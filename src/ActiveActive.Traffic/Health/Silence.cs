namespace ActiveActive.Traffic;

/// <summary>
/// How long a cluster has been silent despite repeated probes. Measured from probe to probe, so neither time without probes nor a pause of
/// this process, during which responses were not read, counts against the cluster.
/// </summary>
/// <param name="period">Time between probes.</param>
/// <param name="time">The clock.</param>
/// <remarks>Only one caller probes at a time; all else is safe for concurrent use.</remarks>
internal sealed class Silence(TimeSpan period, TimeProvider time)
{
    private readonly long _period = (long)(period.TotalSeconds * time.TimestampFrequency);
    private long _askedAt;
    private long _since;
    private volatile bool _broken = true;

    /// <summary>A probe is about to be sent.</summary>
    /// <returns>The timestamp to pass to <see cref="Until"/>.</returns>
    public long Ask()
    {
        var now = time.GetTimestamp();
        if (Interlocked.Exchange(ref _broken, false)) Volatile.Write(ref _since, now);
        else Volatile.Write(ref _since, _since + Math.Max(0, now - _askedAt - _period));
        _askedAt = now;
        return now;
    }

    /// <summary>
    /// A response arrived, however late. Every successful call comes here: all cores read the same flag, and one writes it once per probe.
    /// </summary>
    public void Break()
    {
        if (!_broken) _broken = true;
    }

    /// <summary>The length of the silence when a probe was sent; zero if there has been a response since.</summary>
    public TimeSpan Until(long asked) =>
        _broken || asked <= Volatile.Read(ref _since) ? TimeSpan.Zero : time.GetElapsedTime(Volatile.Read(ref _since), asked);
}
