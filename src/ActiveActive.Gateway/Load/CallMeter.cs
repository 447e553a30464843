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
                ref var bucket = ref _buckets[second % _buckets.Length];
                if (bucket.Second != second + 1) bucket = new Bucket { Second = second + 1 };
                bucket.Calls++;
                if (failed) bucket.Failures++;
                if (took is not { } time) return;
                bucket.Timed++;
                bucket.Milliseconds += time.TotalMilliseconds;
            }
        }

        public SiteCalls Report(long now)
        {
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
                    if (i < Seconds - RateSeconds) continue;
                    rate += bucket.Calls;
                    failureRate += bucket.Failures;
                    timed += bucket.Timed;
                    milliseconds += bucket.Milliseconds;
                }
            }

            return new SiteCalls(
                rate / RateSeconds, failureRate / RateSeconds, timed > 0 ? Math.Round(milliseconds / timed, 2) : 0, calls, failures);
        }

        /// <summary>One second; <see cref="Second"/> is its number plus one, so that an empty bucket matches none.</summary>
        private struct Bucket
        {
            public long Second;
            public int Calls;
            public int Failures;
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
    double CallsPerSecond, double FailuresPerSecond, double MeanMilliseconds, IReadOnlyList<int> Calls, IReadOnlyList<int> Failures);
