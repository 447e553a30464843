using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActiveActive.EventHubs.Delivery;
using ActiveActive.EventHubs.Reading;

namespace ActiveActive.EventHubs;

/// <summary>The meter <c>ActiveActive.EventHubs</c>, with tags <c>provider</c> and, where it has one, <c>partition</c>.</summary>
internal sealed class EventHubMetrics : IDisposable
{
    /// <summary>Name of the meter.</summary>
    public const string MeterName = "ActiveActive.EventHubs";

    private readonly Meter _meter;
    private readonly KeyValuePair<string, object?> _provider;
    private readonly ConcurrentDictionary<int, PartitionFigures> _partitions = new();
    private readonly Counter<long> _produced;
    private readonly Counter<long> _producedBytes;
    private readonly RareEvents _produceFailures;
    private readonly RareEvents _throttled;
    private readonly Histogram<double> _produceSeconds;
    private readonly Counter<long> _fetched;
    private readonly Counter<long> _fetchedBytes;
    private readonly RareEvents _undeliverable;
    private readonly Counter<long> _gaps;
    private readonly RareEvents _readFailures;

    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    };

    public EventHubMetrics(string provider, IMeterFactory meters)
    {
        _provider = new("provider", provider);
        _meter = meters.Create(MeterName);
        _produced = _meter.CreateCounter<long>("activeactive.hub.produced.events", "{event}", "Events the hub acknowledged.");
        _producedBytes = _meter.CreateCounter<long>("activeactive.hub.produced.bytes", "By", "Payload bytes the hub acknowledged.");
        _produceFailures = new RareEvents(
            _meter, "activeactive.hub.produce.failures", "{event}", "Events that were refused or whose outcome is unknown, by outcome.");
        foreach (var outcome in new[] { CallOutcome.NotApplied, CallOutcome.Unknown }) _produceFailures.Expect(_provider, Outcome(outcome));
        _throttled = new RareEvents(
            _meter, "activeactive.hub.produce.throttled", "{time}", "Times the hub refused or delayed events for its throughput limit.");
        _throttled.Expect(_provider);
        _produceSeconds = _meter.CreateHistogram<double>(
            "activeactive.hub.produce.duration", "s", "From the call to the hub's acknowledgement.", null, Seconds);
        _fetched = _meter.CreateCounter<long>("activeactive.hub.fetched.events", "{event}", "Events read from the hub.");
        _fetchedBytes = _meter.CreateCounter<long>("activeactive.hub.fetched.bytes", "By", "Payload bytes read from the hub.");
        _undeliverable = new RareEvents(
            _meter, "activeactive.hub.undeliverable", "{event}", "Times an event was refused for the whole delivery time.");
        _gaps = _meter.CreateCounter<long>("activeactive.hub.gaps", "{gap}", "Times the next events to read were no longer in the hub.");
        _readFailures = new RareEvents(_meter, "activeactive.hub.read.failures", "{failure}", "Times a partition could not be read.");
        _meter.CreateObservableGauge(
            "activeactive.hub.lag.events", () => Observe(figures => figures.Lag), "{event}", "Events in the hub that are not consumed.");
        _meter.CreateObservableGauge(
            "activeactive.hub.cache.bytes", () => Observe(figures => figures.Cache.Bytes), "By", "Bytes fetched and not consumed.");
        _meter.CreateObservableGauge(
            "activeactive.hub.cache.fill", () => Observe(figures => figures.Cache.Fill), "1",
            "Cached bytes as a fraction of a partition's limit; above 1, reading pauses.");
    }

    /// <summary>The partitions that are read here.</summary>
    public IEnumerable<KeyValuePair<int, PartitionFigures>> Read => _partitions;

    public void Produced(int events, long bytes, TimeSpan duration)
    {
        _produced.Add(events, _provider);
        _producedBytes.Add(bytes, _provider);
        _produceSeconds.Record(duration.TotalSeconds, _provider);
    }

    public void ProduceFailed(CallOutcome outcome, int events) =>
        _produceFailures.Add(events, _provider, Outcome(outcome));

    public void Throttled() => _throttled.Add(1, _provider);

    public void Fetched(int partition, int events, long bytes)
    {
        _fetched.Add(events, _provider, new("partition", partition));
        _fetchedBytes.Add(bytes, _provider, new("partition", partition));
    }

    public void Undeliverable(int partition) => _undeliverable.Add(1, _provider, new("partition", partition));

    public void Gap(int partition) => _gaps.Add(1, _provider, new("partition", partition));

    public void ReadFailed(int partition) => _readFailures.Add(1, _provider, new("partition", partition));

    /// <summary>A partition's gauge values while this silo reads it.</summary>
    public PartitionFigures Reading(int partition, PartitionCache cache, Func<long, long> countBefore)
    {
        _undeliverable.Expect(_provider, new("partition", partition));
        _readFailures.Expect(_provider, new("partition", partition));
        return _partitions[partition] = new PartitionFigures(cache, countBefore);
    }

    public void NoLongerReading(int partition) => _partitions.TryRemove(partition, out _);

    public void Dispose() => _meter.Dispose();

    private static KeyValuePair<string, object?> Outcome(CallOutcome outcome) => new("outcome", outcome.ToString());

    private IEnumerable<Measurement<T>> Observe<T>(Func<PartitionFigures, T> figure) where T : struct =>
        _partitions.Select(pair => new Measurement<T>(figure(pair.Value), _provider, new("partition", pair.Key)));

    /// <summary>Metrics of one partition; written by its reader, read by the gauges.</summary>
    internal sealed class PartitionFigures(PartitionCache cache, Func<long, long> countBefore)
    {
        private long _logEnd;
        private long _consumedTo;

        public PartitionCache Cache => cache;

        /// <summary>Where its events arrive; null while it is not being read.</summary>
        public PartitionBuffer? Buffer { get; set; }

        public long Lag => Math.Max(0, countBefore(Interlocked.Read(ref _logEnd)) - countBefore(Interlocked.Read(ref _consumedTo)));

        /// <summary>As reported by the hub.</summary>
        public void Seen(long logEnd) => Interlocked.Exchange(ref _logEnd, logEnd);

        /// <summary>The log extends at least this far.</summary>
        public void Fetched(long next)
        {
            if (next > Interlocked.Read(ref _logEnd)) Seen(next);
        }

        public void Consumed(long nextOffset) => Interlocked.Exchange(ref _consumedTo, nextOffset);
    }
}
