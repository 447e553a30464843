using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace ActiveActive;

/// <summary>
/// A counter for events that should not happen. Its series are exported at 0 from the start: Prometheus needs a baseline to see an
/// increase, so an alert would miss a series that starts at 1. Thread-safe.
/// </summary>
internal sealed class RareEvents
{
    private readonly ConcurrentDictionary<string, (KeyValuePair<string, object?>[] Tags, StrongBox<long> Count)> _series =
        new(StringComparer.Ordinal);

    public RareEvents(Meter meter, string name, string? unit, string description) =>
        meter.CreateObservableCounter(
            name, () => _series.Values.Select(s => new Measurement<long>(Volatile.Read(ref s.Count.Value), s.Tags)), unit, description);

    /// <summary>Exports a series.</summary>
    public void Expect(params KeyValuePair<string, object?>[] tags) => Find(tags);

    /// <summary>Counts events, even for an undeclared series.</summary>
    public void Add(long count, params KeyValuePair<string, object?>[] tags) => Interlocked.Add(ref Find(tags).Value, count);

    private StrongBox<long> Find(KeyValuePair<string, object?>[] tags) =>
        _series.GetOrAdd(string.Join('\n', tags.Select(t => t.Value)), static (_, given) => (given, new StrongBox<long>()), tags).Count;
}
