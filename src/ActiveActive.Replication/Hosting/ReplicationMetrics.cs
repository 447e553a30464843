using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace ActiveActive.Replication;

/// <summary>Meter <c>ActiveActive.Replication</c>: what is shipped and applied, the lag, and what failed.</summary>
internal sealed class ReplicationMetrics : IDisposable
{
    /// <summary>Name of the meter.</summary>
    public const string MeterName = "ActiveActive.Replication";

    /// <summary>Reason for an event that is authentic but in the wrong place.</summary>
    public const string Misplaced = "misplaced";

    private static readonly string[] RefusalReasons = [nameof(EnvelopeStatus.UnknownKey), nameof(EnvelopeStatus.Forged), Misplaced];

    private static readonly string[] Causes = ["missing", "lasting", "command", "absence"];

    private readonly Meter _meter;
    private readonly Histogram<double> _shipDelay;
    private readonly Histogram<double> _lag;
    private readonly Counter<long> _shippedEvents;
    private readonly Counter<long> _shippedBytes;
    private readonly Counter<long> _shipFailures;
    private readonly Counter<long> _applied;
    private readonly Counter<long> _parked;
    private readonly RareEvents _refused;
    private readonly RareEvents _gaps;
    private readonly RareEvents _silent;
    private readonly Counter<long> _stateGrains;
    private readonly Counter<long> _stateBytes;
    private readonly Counter<long> _statesSent;
    private readonly Counter<long> _comparisons;
    private readonly RareEvents _differences;
    private readonly Counter<long> _replayed;
    private readonly Counter<long> _collected;
    private readonly Counter<long> _backgroundStates;
    private readonly Counter<long> _backgroundBytes;
    private readonly long[] _failed = new long[2];
    private readonly long[] _remembered = new long[Enum.GetValues<MemoryComparison>().Length];

    public ReplicationMetrics(IMeterFactory meters)
    {
        _meter = meters.Create(MeterName);
        _shipDelay = _meter.CreateHistogram<double>(
            "activeactive.replication.ship.delay", "ms", "Age of an event's oldest write when the local hub acknowledged it.");
        _lag = _meter.CreateHistogram<double>(
            "activeactive.replication.lag", "ms", "Age of an event's oldest write when it became durable here, by the origin's clock.");
        _shippedEvents = _meter.CreateCounter<long>(
            "activeactive.replication.shipped.events", "{event}", "Events the local hub has acknowledged.");
        _shippedBytes = _meter.CreateCounter<long>("activeactive.replication.shipped.bytes", "By", "Bytes of these events.");
        _shipFailures = _meter.CreateCounter<long>(
            "activeactive.replication.ship.failures", "{batch}", "Batches the local hub or store did not accept; they are shipped again.");
        _applied = _meter.CreateCounter<long>(
            "activeactive.replication.applied.events", "{event}", "Events received from another site, by outcome: applied, duplicate.");
        _parked = _meter.CreateCounter<long>(
            "activeactive.replication.parked.events", "{event}", "Events that could not be applied and were parked, by reason.");
        _refused = new RareEvents(
            _meter, "activeactive.replication.refused.events", "{event}", "Events that were not authentic, by reason.");
        _gaps = new RareEvents(
            _meter, "activeactive.replication.gaps", "{gap}", "Gaps: times an event was missing and state was requested.");
        _silent = new RareEvents(
            _meter, "activeactive.replication.silent.grains", "{merge}",
            "Merges that were stored without their grain, because it was active and did not answer, by grain type.");
        _stateGrains = _meter.CreateCounter<long>(
            "activeactive.replication.state.grains", "{grain}", "Grains whose whole state was received over the site link.");
        _statesSent = _meter.CreateCounter<long>(
            "activeactive.replication.state.sent", "{grain}",
            "Grains whose full state was sent to another site that lacked part of it.");
        _comparisons = _meter.CreateCounter<long>(
            "activeactive.replication.comparisons", "{comparison}",
            "Comparisons of a partition with another site, by outcome: equal, repaired, failed.");
        _differences = new RareEvents(
            _meter, "activeactive.replication.differences", "{grain}",
            "Grains found to differ and repaired, by cause: missing (it was known), lasting (it was not), command.");
        _replayed = _meter.CreateCounter<long>(
            "activeactive.replication.replayed.events", "{event}", "Parked events that were replayed, by outcome.");
        _backgroundStates = _meter.CreateCounter<long>(
            "activeactive.replication.background.states", "{state}", "States read in the background, by work: scrub, recount.");
        _backgroundBytes = _meter.CreateCounter<long>(
            "activeactive.replication.background.read", "By", "Bytes of states that the scrub has read.");
        _collected = _meter.CreateCounter<long>(
            "activeactive.replication.tombstones.collected", "{grain}", "Grains that were emptied, and forgotten in all sites.");
        Observe(
            "activeactive.replication.memory.comparisons", _remembered,
            [.. Enum.GetValues<MemoryComparison>().Select(outcome => outcome.ToString().ToLowerInvariant())],
            "{comparison}",
            "Checks of a grain's cached state against the local store, by outcome: same, behind (it was reread), failed.");
        Observe(
            "activeactive.replication.writes.failed", _failed, ["not-applied", "unknown"],
            "{write}", "Grain writes that the local store did not confirm, by outcome: not-applied, unknown.");
        _stateBytes = _meter.CreateCounter<long>("activeactive.replication.state.bytes", "By", "Bytes of these states.");
    }

    public void Shipped(string type, long milliseconds) =>
        _shipDelay.Record(milliseconds, new KeyValuePair<string, object?>("grain_type", type));

    public void ShippedBytes(int events, int bytes)
    {
        _shippedEvents.Add(events);
        _shippedBytes.Add(bytes);
    }

    public void WriteFailed(CallOutcome outcome) => Interlocked.Increment(ref _failed[outcome == CallOutcome.NotApplied ? 0 : 1]);

    public void ShipFailed() => _shipFailures.Add(1);

    public void Applied(SiteId origin, string type, bool duplicate, double lagMilliseconds)
    {
        _applied.Add(1, new KeyValuePair<string, object?>("origin", origin.Value),
            new KeyValuePair<string, object?>("outcome", duplicate ? "duplicate" : "applied"));
        if (!duplicate) _lag.Record(
            lagMilliseconds, new KeyValuePair<string, object?>("origin", origin.Value),
            new KeyValuePair<string, object?>("grain_type", type));
    }

    public void Parked(SiteId origin, string reason) =>
        _parked.Add(1, new KeyValuePair<string, object?>("origin", origin.Value), new KeyValuePair<string, object?>("reason", reason));

    public void Remembered(MemoryComparison outcome) => Interlocked.Increment(ref _remembered[(int)outcome]);

    public void Collected(int grains) => _collected.Add(grains);

    public void ReadInBackground(string work, int states, long bytes)
    {
        _backgroundStates.Add(states, new KeyValuePair<string, object?>("work", work));
        _backgroundBytes.Add(bytes);
    }

    public void Replayed(string outcome) => _replayed.Add(1, new KeyValuePair<string, object?>("outcome", outcome));

    /// <summary>
    /// Counts by outcome. Observable, so that each series exists from the start: the first failure needs a baseline to show as a rise.
    /// </summary>
    private void Observe(string name, long[] counts, string[] outcomes, string unit, string description) => _meter.CreateObservableCounter(
        name, () => outcomes.Select(
            (outcome, i) => new Measurement<long>(Volatile.Read(ref counts[i]), new KeyValuePair<string, object?>("outcome", outcome))),
            unit, description);

    /// <summary>
    /// Publishes the status of the partitions this silo ships. For site totals, sum over its silos; for the oldest and the fullest, take
    /// the maximum.
    /// </summary>
    public void Observe(
        ReplicationWatch watch, AntiEntropyAgent antiEntropy, MemoryKeeper keeper, ReplicationOptions options, TimeProvider time)
    {
        ConflictMetrics.Expect();
        foreach (var origin in options.Peers.Keys)
        {
            _gaps.Expect(Origin(origin));
            foreach (var cause in Causes) _differences.Expect(Peer(origin), new("cause", cause));
            foreach (var reason in RefusalReasons) _refused.Expect(Origin(origin), new("reason", reason));
        }

        IEnumerable<PartitionCounts> Counts() => watch.Counts;
        _meter.CreateObservableGauge(
            "activeactive.replication.outbox.grains", () => Counts().Sum(c => c.Dirty), "{grain}",
            "Grains waiting to be shipped to the local hub.");
        _meter.CreateObservableGauge(
            "activeactive.replication.outbox.fill", () => Fill(c => c.Dirty, options.Store.MaxDirtyGrains), "1",
            "Outbox usage of the fullest partition, as a share of its limit.");
        _meter.CreateObservableGauge(
            "activeactive.replication.outbox.age", () => Age(), "ms",
                "How long the oldest grain has been waiting to be shipped; 0 if none is.");
        _meter.CreateObservableGauge(
            "activeactive.replication.parked", () => Counts().Sum(c => c.Parked), "{event}", "Events that are parked now.");
        _meter.CreateObservableGauge(
            "activeactive.replication.parked.fill", () => Fill(c => c.Parked, options.Store.MaxParked), "1",
            "Parked events of the fullest partition, as a share of its limit.");
        _meter.CreateObservableGauge(
            "activeactive.replication.tombstones", () => Counts().Sum(c => c.Tombstones), "{grain}",
            "Tombstones: emptied grains not yet collected.");
        _meter.CreateObservableGauge(
            "activeactive.replication.tombstones.overdue", () => Overdue(), "ms",
            "How long the oldest tombstone is overdue for collection; 0 if none is.");
        _meter.CreateObservableGauge(
            "activeactive.replication.retired.intervals", () => Counts().Sum(c => c.RetiredIntervals), "{interval}",
            "Intervals that store the retired lives of collected grains.");
        _meter.CreateObservableGauge(
            "activeactive.replication.unconfirmed", Unconfirmed, "{event}",
            "Events in the local hub that no other site has confirmed, by grain type.");
        _meter.CreateObservableGauge(
            "activeactive.replication.unconfirmed.age", () => watch.UnconfirmedMilliseconds, "ms",
            "How long the oldest event in the local hub has waited for another site; 0 if none does.");
        _meter.CreateObservableGauge(
            "activeactive.replication.loss", () => Counts().Sum(c => c.Dirty) + watch.Read().Unconfirmed.Values.Sum(), "{item}",
            "What would be lost if the site died now: grains that wait and events that no other site is known to have.");
        _meter.CreateObservableGauge(
            "activeactive.replication.state.pending",
            () => watch.Read().StatePending.Select(p => With(p.Value, "origin", p.Key.Value)), "{partition}",
            "Partitions whose state is still to be received from another site.");
        _meter.CreateObservableGauge(
            "activeactive.replication.state.left",
            () => watch.Read().Repairs.Where(r => r.Value.GrainsLeft is not null)
            .Select(r => With(r.Value.GrainsLeft!.Value, "origin", r.Key.Value)),
            "{grain}", "Grains still to be compared or exchanged where something is known to be missing; an estimate.");
        _meter.CreateObservableGauge(
            "activeactive.replication.compared.age", () => (long)antiEntropy.Age().TotalMilliseconds, "ms",
            "Longest time since a partition was last compared with another site.");
        _meter.CreateObservableGauge(
            "activeactive.replication.memory.kept", () => keeper.Count, "{state}",
            "States whose cached copy is checked against the local store ahead of their calls.");
        _meter.CreateObservableGauge(
            "activeactive.replication.store.durability", Durability, "1",
            "What an acknowledged write survives: 0 nothing, 1 the death of the store's process, 2 loss of power.");

        double Fill(Func<PartitionCounts, long> count, int most) => Counts().Select(c => (double)count(c) / most).DefaultIfEmpty().Max();

        long Age() => Since(c => c.OldestDirty);

        long Overdue() =>
            Math.Max(0, Since(
                c => c.OldestTombstone) - (long)options.TombstoneAge.TotalMilliseconds * (options.Peers.Count + 1));

        long Since(Func<PartitionCounts, long> timeOf)
        {
            var oldest = Counts().Select(timeOf).Where(t => t > 0).DefaultIfEmpty().Min();
            return oldest == 0 ? 0 : Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - oldest);
        }

        IEnumerable<Measurement<int>> Durability() =>
            watch.Durability is { } durability ? [new Measurement<int>((int)durability)] : [];

        IEnumerable<Measurement<long>> Unconfirmed() => watch.Read().Unconfirmed.Select(u => With(u.Value, "grain_type", u.Key));

        static Measurement<long> With(long value, string tag, string text) => new(value, new KeyValuePair<string, object?>(tag, text));
    }

    public void Refused(SiteId origin, string reason) =>
        _refused.Add(1, Origin(origin), new("reason", reason));

    public void Silent(string type) => _silent.Add(1, new KeyValuePair<string, object?>("grain_type", type));

    public void Gap(SiteId origin) => _gaps.Add(1, Origin(origin));

    public void StatesSent(SiteId peer, int grains) => _statesSent.Add(grains, new KeyValuePair<string, object?>("peer", peer.Value));

    public void Compared(SiteId peer, string outcome) =>
        _comparisons.Add(1, new KeyValuePair<string, object?>("peer", peer.Value), new KeyValuePair<string, object?>("outcome", outcome));

    public void Differed(SiteId peer, string cause, int grains) =>
        _differences.Add(grains, Peer(peer), new("cause", cause));

    public void StateReceived(SiteId peer, int grains, long bytes)
    {
        _stateGrains.Add(grains, new KeyValuePair<string, object?>("origin", peer.Value));
        _stateBytes.Add(bytes, new KeyValuePair<string, object?>("origin", peer.Value));
    }

    public void Dispose() => _meter.Dispose();

    private static KeyValuePair<string, object?> Origin(SiteId origin) => new("origin", origin.Value);

    private static KeyValuePair<string, object?> Peer(SiteId peer) => new("peer", peer.Value);
}

/// <summary>Extracts the type from a grain's name, for per-type metrics.</summary>
internal static class GrainTypes
{
    /// <summary>More types than any cluster has; those beyond are not remembered.</summary>
    private const int MostKnown = 10_000;

    /// <summary>One string for each type, and not one for each event.</summary>
    private static readonly ConcurrentDictionary<string, string> Known = new(StringComparer.Ordinal);

    private static readonly ConcurrentDictionary<string, string>.AlternateLookup<ReadOnlySpan<char>> KnownSpans =
        Known.GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>Type of a grain named <c>type/key</c>.</summary>
    public static string Of(string grain)
    {
        if (grain.IndexOf('/') is not (> 0 and var slash)) return grain;
        if (KnownSpans.TryGetValue(grain.AsSpan(0, slash), out var known)) return known;
        var type = grain[..slash];
        return Known.Count < MostKnown ? Known.GetOrAdd(type, type) : type;
    }

    /// <summary>Type of the grain a store key names; the whole key when it names none.</summary>
    public static string OfStoreKey(string key) => ReplicatedKeys.TrySplit(key, out var grain, out _) ? Of(grain) : key;
}
