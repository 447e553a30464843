using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace ActiveActive.Arbitration;

/// <summary>Counts the calls of this site's grains to shared grains, by their types and by whether they cross. Thread-safe.</summary>
/// <remarks>A call counts once, where it is served or leaves the site: in the other site, it arrives as a client's.</remarks>
internal sealed class CallCrossings
{
    /// <summary>Each pair is two series, and generic grains can make any number of types.</summary>
    public const int MostPairs = 500;

    private static readonly GrainType Other = GrainType.Create("(other)");

    private readonly ConcurrentDictionary<(GrainType From, GrainType To), Tally> _pairs = new();
    private volatile Tally? _others;

    public CallCrossings(StrongMetrics metrics) => metrics.Meter.CreateObservableCounter(
        "activeactive.strong.calls", Observe, "{call}", "Calls from grains to shared grains, by their types and whether they crossed.");

    public void Count(GrainId? caller, GrainId called, bool hasCrossed)
    {
        if (caller is not { IsDefault: false } from || from.IsClient() || from.IsSystemTarget()) return;
        if (!_pairs.TryGetValue((from.Type, called.Type), out var tally)) tally = _others ?? Add(from.Type, called.Type);
        Interlocked.Increment(ref hasCrossed ? ref tally.Crossed : ref tally.Stayed);
    }

    /// <summary>Without the platform's calls to itself, such as an operator's, which no rule would change.</summary>
    public CallsBetween[] Read() =>
    [
        .. from pair in _pairs
           let crossed = Volatile.Read(ref pair.Value.Crossed)
           where !IsOurs(pair.Key.From) || !IsOurs(pair.Key.To)
           select new CallsBetween($"{pair.Key.From}", $"{pair.Key.To}", crossed + Volatile.Read(ref pair.Value.Stayed), crossed),
    ];

    private static bool IsOurs(GrainType type) => type.AsSpan().StartsWith("aa."u8);

    private Tally Add(GrainType from, GrainType to) =>
        _pairs.Count < MostPairs ? _pairs.GetOrAdd((from, to), new Tally()) : _others = _pairs.GetOrAdd((Other, Other), new Tally());

    private IEnumerable<Measurement<long>> Observe()
    {
        foreach (var (from, to, calls, crossed) in Read())
        {
            yield return new(calls - crossed, new("from", from), new("to", to), new("crossed", "no"));
            yield return new(crossed, new("from", from), new("to", to), new("crossed", "yes"));
        }
    }

    private sealed class Tally
    {
        public long Stayed;
        public long Crossed;
    }
}
