namespace ActiveActive.Gateway.Load;

/// <summary>This gateway's recent calls to each site, per second: for the console, not for decisions.</summary>
/// <remarks>Holds <see cref="Seconds"/> buckets per site and nothing else. Safe for concurrent use.</remarks>
internal sealed class CallMeter
{
    /// <summary>Seconds remembered.</summary>
    public const int Seconds = 60;

    private readonly TimeProvider _time;
    private readonly long _origin;
    private readonly Dictionary<SiteId, Window> _sites;

    /// <param name="sites">The sites counted; calls to others are not.</param>
    /// <param name="time">The clock.</param>
    public CallMeter(IEnumerable<SiteId> sites, TimeProvider time)
    {
        _time = time;
        _origin = time.GetTimestamp();
        _sites = sites.ToDictionary(s => s, _ => new Window());
    }

    /// <summary>Counts one call.</summary>
    /// <param name="site">The site that executed it.</param>
    /// <param name="took">Its duration; null if it took several attempts.</param>
    /// <param name="failed">Whether the site failed it; an application's rejection is not a failure.</param>
    public void Record(SiteId site, TimeSpan? took, bool failed)
    {
        if (_sites.TryGetValue(site, out var window)) window.Record(Now(), took, failed);
    }

    /// <summary>Counts a call that its caller saw fail, though no site failed it: it met a limit, or nobody could take it.</summary>
    /// <param name="site">The site that refused it; the gateway's own if none was asked.</param>
    public void Reject(SiteId site)
    {
        if (_sites.TryGetValue(site, out var window)) window.Reject(Now());
    }

    /// <summary>A site's calls in the last full seconds.</summary>
    public SiteCalls Report(SiteId site) =>
        _sites.TryGetValue(site, out var window) ? window.Report(Now()) : new SiteCalls(0, 0, 0, [], []);

    private long Now() => (long)_time.GetElapsedTime(_origin).TotalSeconds;

    private sealed class Window
    {
        /// <summary>Full seconds over which rates are averaged: a rate per second flickers, one per minute lags.</summary>
        private const int RateSeconds = 5;

        private readonly Lock _lock = new();
        private readonly Bucket[] _buckets = new Bucket[Seconds + 1];

        public void Record(long second, TimeSpan? took, bool failed)
        {
            lock (_lock)
            {
                ref var bucket = ref At(second);
                bucket.Calls++;
                if (failed) bucket.Failures++;
                if (took is not { } time) return;
                bucket.Timed++;
                bucket.Milliseconds += time.TotalMilliseconds;
            }
        }

        public void Reject(long second)
        {
            lock (_lock) At(second).Rejections++;
        }

        public SiteCalls Report(long now)
        {
            var rejections = new int[Seconds];
            var calls = new int[Seconds];
            var failures = new int[Seconds];
            double rate = 0, failureRate = 0, timed = 0, milliseconds = 0;
            lock (_lock)
            {
                for (var i = 0; i < Seconds; i++)
                {
                    var second = now - Seconds + i;
                    if (second < 0) continue;
                    var bucket = _buckets[second % _buckets.Length];
                    if (bucket.Second != second + 1) continue;
                    calls[i] = bucket.Calls;
                    failures[i] = bucket.Failures;
                    rejections[i] = bucket.Rejections;
                    if (i < Seconds - RateSeconds) continue;
                    rate += bucket.Calls;
                    failureRate += bucket.Failures;
                    timed += bucket.Timed;
                    milliseconds += bucket.Milliseconds;
                }
            }

            return new SiteCalls(
                rate / RateSeconds, failureRate / RateSeconds, timed > 0 ? Math.Round(milliseconds / timed, 2) : 0, calls, failures)
            {
                RejectionsPerSecond = rejections.TakeLast(RateSeconds).Sum() / (double)RateSeconds, Rejections = rejections,
            };
        }

        private ref Bucket At(long second)
        {
            ref var bucket = ref _buckets[second % _buckets.Length];
            if (bucket.Second != second + 1) bucket = new Bucket { Second = second + 1 };
            return ref bucket;
        }

        /// <summary>One second; <see cref="Second"/> is its number plus one, so that an empty bucket matches none.</summary>
        private struct Bucket
        {
            public long Second;
            public int Calls;
            public int Failures;
            public int Rejections;
            public int Timed;
            public double Milliseconds;
        }
    }
}

/// <summary>Calls that one gateway sent to one site.</summary>
/// <param name="CallsPerSecond">Average of the last five full seconds.</param>
/// <param name="FailuresPerSecond">Those of them that the site failed.</param>
/// <param name="MeanMilliseconds">Their mean duration; 0 without calls.</param>
/// <param name="Calls">Calls in each of the last sixty full seconds, oldest first.</param>
/// <param name="Failures">Failures in each of them.</param>
internal sealed record SiteCalls(
    double CallsPerSecond, double FailuresPerSecond, double MeanMilliseconds, IReadOnlyList<int> Calls, IReadOnlyList<int> Failures)
{
    /// <summary>
    /// Further calls that ended with 429 or 5xx. They are apart because they do not speak against the site: shifts and failover ignore
    /// them.
    /// </summary>
    public double RejectionsPerSecond { get; init; }

    /// <summary>The same in each of the last sixty full seconds; null from an earlier release.</summary>
    public IReadOnlyList<int>? Rejections { get; init; }
}
