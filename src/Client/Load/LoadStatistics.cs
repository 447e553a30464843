namespace ActiveActive.Client.Load;

/// <summary>Counts the outcomes of a run's operations. Thread-safe.</summary>
internal sealed class LoadStatistics
{
    private readonly Lock _lock = new();
    private readonly LatencyHistogram _all = new();
    private readonly LatencyHistogram _interval = new();
    private readonly Dictionary<OperationKind, LatencyHistogram> _kinds = [];
    private readonly SortedDictionary<string, long> _sites = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _reasons = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _failures = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _intervalSites = new(StringComparer.Ordinal);
    private long _begun;
    private long _succeeded;
    private long _refused;
    private long _failed;
    private long _retried;
    private long _attempts;
    private long _intervalFailed;

    public void Begun()
    {
        lock (_lock) _begun++;
    }

    /// <summary>An operation was answered.</summary>
    public void Succeeded(OperationKind kind, TimeSpan latency, string site, string reason, int attempts)
    {
        lock (_lock)
        {
            _succeeded++;
            Count(_sites, site.Length == 0 ? "?" : site);
            Count(_reasons, reason.Length == 0 ? "?" : reason);
            Count(_intervalSites, site.Length == 0 ? "?" : site);
            Latency(kind, latency, attempts);
        }
    }

    /// <summary>An operation was rejected for a business reason, such as insufficient stock: a response, not a failure.</summary>
    public void Refused(OperationKind kind, TimeSpan latency, int attempts)
    {
        lock (_lock)
        {
            _refused++;
            Latency(kind, latency, attempts);
        }
    }

    /// <summary>An operation failed permanently. Its latency counts: omitting failures would make a broken system look fast.</summary>
    public void Failed(OperationKind kind, TimeSpan latency, string slug, int attempts)
    {
        lock (_lock)
        {
            _failed++;
            _intervalFailed++;
            Count(_failures, slug);
            Latency(kind, latency, attempts);
        }
    }

    /// <summary>Progress since the previous call, and in total.</summary>
    public LoadProgress TakeInterval(TimeSpan elapsed, TimeSpan interval)
    {
        lock (_lock)
        {
            var progress = new LoadProgress(
                elapsed,
                _begun,
                _begun - _succeeded - _refused - _failed,
                _interval.Count / Math.Max(interval.TotalSeconds, 0.001),
                _interval.Percentile(0.5),
                _interval.Percentile(0.99),
                _interval.Max,
                _intervalFailed,
                new SortedDictionary<string, long>(_intervalSites, StringComparer.Ordinal));
            _interval.Clear();
            _intervalSites.Clear();
            _intervalFailed = 0;
            return progress;
        }
    }

    /// <summary>The whole run.</summary>
    public LoadSummary Summary(LoadOptions options, TimeSpan elapsed)
    {
        lock (_lock)
        {
            return new LoadSummary
            {
                RunId = options.RunId,
                Seed = options.Seed,
                RateWanted = options.Rate,
                RateDone = (_succeeded + _refused) / Math.Max(elapsed.TotalSeconds, 0.001),
                Shoppers = options.Shoppers,
                ElapsedSeconds = Math.Round(elapsed.TotalSeconds, 3),
                Begun = _begun,
                Succeeded = _succeeded,
                Refused = _refused,
                Failed = _failed,
                Retried = _retried,
                Attempts = _attempts,
                Latency = LatencySummary.Of(_all),
                Operations = _kinds.OrderBy(k => k.Key).ToDictionary(
                    k => k.Key.ToString().ToLowerInvariant(), k => LatencySummary.Of(k.Value)),
                Sites = new SortedDictionary<string, long>(_sites, StringComparer.Ordinal),
                Reasons = new SortedDictionary<string, long>(_reasons, StringComparer.Ordinal),
                Failures = new SortedDictionary<string, long>(_failures, StringComparer.Ordinal),
            };
        }
    }

    private static void Count(IDictionary<string, long> counts, string name) =>
        counts[name] = (counts.TryGetValue(name, out var count) ? count : 0) + 1;

    private void Latency(OperationKind kind, TimeSpan latency, int attempts)
    {
        _all.Add(latency);
        _interval.Add(latency);
        if (!_kinds.TryGetValue(kind, out var histogram)) _kinds[kind] = histogram = new LatencyHistogram();
        histogram.Add(latency);
        _attempts += attempts;
        if (attempts > 1) _retried++;
    }
}

/// <summary>A run's progress, for the live view.</summary>
/// <param name="Elapsed">Since its start.</param>
/// <param name="Begun">Total operations started.</param>
/// <param name="Open">Those still unanswered.</param>
/// <param name="Rate">Responses per second in the last interval.</param>
/// <param name="P50">Median latency of the interval, from the intended start.</param>
/// <param name="P99">99th percentile of the interval.</param>
/// <param name="Max">Longest of the interval.</param>
/// <param name="Failed">Failures in the interval.</param>
/// <param name="Sites">Answers of the interval by site.</param>
public sealed record LoadProgress(
    TimeSpan Elapsed, long Begun, long Open, double Rate, TimeSpan P50, TimeSpan P99, TimeSpan Max, long Failed,
    IReadOnlyDictionary<string, long> Sites);

/// <summary>The result of a run.</summary>
public sealed record LoadSummary
{
    /// <summary>Names the run's products, carts and orders.</summary>
    public string RunId { get; init; } = "";

    /// <summary>Seed of the run.</summary>
    public int Seed { get; init; }

    /// <summary>Target operations per second.</summary>
    public double RateWanted { get; init; }

    /// <summary>Operations answered per second.</summary>
    public double RateDone { get; init; }

    /// <summary>Shoppers.</summary>
    public int Shoppers { get; init; }

    /// <summary>From the first intended start to the last answer.</summary>
    public double ElapsedSeconds { get; init; }

    /// <summary>Operations that were due.</summary>
    public long Begun { get; init; }

    /// <summary>Operations that succeeded.</summary>
    public long Succeeded { get; init; }

    /// <summary>Operations that the shop refused, such as a checkout without enough stock.</summary>
    public long Refused { get; init; }

    /// <summary>Operations that failed permanently.</summary>
    public long Failed { get; init; }

    /// <summary>Operations that were sent more than once.</summary>
    public long Retried { get; init; }

    /// <summary>Attempts of all operations.</summary>
    public long Attempts { get; init; }

    /// <summary>Latency of all operations, failed ones included.</summary>
    public LatencySummary Latency { get; init; } = new(0, 0, 0, 0, 0, 0);

    /// <summary>Latency by kind of operation.</summary>
    public IReadOnlyDictionary<string, LatencySummary> Operations { get; init; } = new Dictionary<string, LatencySummary>();

    /// <summary>Successes by the site that served them.</summary>
    public IReadOnlyDictionary<string, long> Sites { get; init; } = new Dictionary<string, long>();

    /// <summary>Successes by routing reason.</summary>
    public IReadOnlyDictionary<string, long> Reasons { get; init; } = new Dictionary<string, long>();

    /// <summary>Failures by kind.</summary>
    public IReadOnlyDictionary<string, long> Failures { get; init; } = new Dictionary<string, long>();

    /// <summary>When the first operations failed, and what they were told.</summary>
    public IReadOnlyList<string> FirstFailures { get; init; } = [];

    /// <summary>What the check of acknowledged writes found; null when it was not made.</summary>
    public VerificationReport? Verification { get; init; }
}

/// <summary>Percentiles in milliseconds, counted from the intended start of each operation.</summary>
/// <param name="Count">How many operations.</param>
/// <param name="P50">Median.</param>
/// <param name="P90">90th percentile.</param>
/// <param name="P99">99th percentile.</param>
/// <param name="P999">99.9th percentile.</param>
/// <param name="Max">Longest.</param>
public sealed record LatencySummary(long Count, double P50, double P90, double P99, double P999, double Max)
{
    internal static LatencySummary Of(LatencyHistogram histogram) => new(
        histogram.Count,
        Milliseconds(histogram.Percentile(0.5)),
        Milliseconds(histogram.Percentile(0.9)),
        Milliseconds(histogram.Percentile(0.99)),
        Milliseconds(histogram.Percentile(0.999)),
        Milliseconds(histogram.Max));

    private static double Milliseconds(TimeSpan duration) => Math.Round(duration.TotalMilliseconds, 3);
}
