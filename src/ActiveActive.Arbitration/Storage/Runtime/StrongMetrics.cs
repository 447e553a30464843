using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Instruments of the meter <c>ActiveActive.Arbitration</c>. Durations in seconds.</summary>
internal sealed class StrongMetrics
{
    public const string MeterName = "ActiveActive.Arbitration";

    public const string Deactivation = "deactivation";
    public const string OneWayCall = "one-way call";
    public const string StreamEvent = "stream event";

    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    };

    private readonly Histogram<double> _commit;
    private readonly Histogram<int> _batch;
    private readonly Counter<long> _holds;
    private readonly RareEvents _closed;
    private readonly RareEvents _storeFailures;
    private readonly Counter<long> _arbiterFailures;
    private readonly RareEvents _lateRenewals;
    private readonly RareEvents _bugs;
    private readonly RareEvents _dropped;
    private readonly RareEvents _repaired;
    private readonly RareEvents _kept;
    private readonly Counter<long> _scrubbed;
    private readonly Counter<long> _asked;
    private readonly Counter<long> _reminders;
    private readonly Counter<long> _copies;
    private readonly Counter<long> _lookups;
    private readonly Counter<long> _streamEvents;
    private long _applied;
    private long _refused;

    public StrongMetrics(IMeterFactory factory, ILimitLog? limits = null)
    {
        Limits = limits;
        Meter = factory.Create(MeterName);
        _commit = Meter.CreateHistogram<double>(
            "activeactive.strong.commit.duration", "s", "From submitting an entry to its commit at every store of the set.", null, Seconds);
        _batch = Meter.CreateHistogram<int>(
            "activeactive.strong.batch.operations", "{operation}", "Operations of one state that shared an entry.");
        Meter.CreateObservableCounter<long>(
            "activeactive.strong.operations",
            () => [new(Volatile.Read(ref _applied), Outcome("applied")), new(Volatile.Read(ref _refused), Outcome("refused"))],
            description: "Operations, by outcome; forwarded ones are not counted.");
        _holds = Meter.CreateCounter<long>("activeactive.strong.holds", description: "Groups this silo acquired.");
        _closed = new RareEvents(Meter, "activeactive.strong.closed", null, "Holds that ended, by reason.");
        foreach (var reason in Enum.GetValues<CloseReason>().Where(r => r != CloseReason.None)) _closed.Expect(Reason(reason));
        _storeFailures = new RareEvents(
            Meter, "activeactive.strong.store_failures", null, "Requests to a store without an answer, by site.");
        _arbiterFailures = Meter.CreateCounter<long>(
            "activeactive.strong.arbiter_failures", description: "Calls to the arbiter without a definite answer, by kind.");
        _lateRenewals = new RareEvents(
            Meter, "activeactive.strong.lease.late", null, "Renewals that came when less than a fifth of the lease was left.");
        _lateRenewals.Expect();
        _bugs = new RareEvents(
            Meter, "activeactive.strong.machine_failures", null, "Restarts of the ownership state machine caused by a bug.");
        _bugs.Expect();
        _repaired = new RareEvents(Meter, "activeactive.strong.repaired", "{record}", "Records that a store had lost or damaged.");
        _repaired.Expect();
        _kept = new RareEvents(Meter, "activeactive.strong.kept", "{state}", "Older copies of states that were written as new.");
        _kept.Expect();
        _scrubbed = Meter.CreateCounter<long>("activeactive.strong.scrubbed", "{record}", "Records that the scrub has compared.");
        _asked = Meter.CreateCounter<long>(
            "activeactive.strong.absences.checked", "{state}", "Questions to another site's store about a state that the own one lacks.");
        _dropped = new RareEvents(
            Meter, "activeactive.strong.dropped", null, "Work that may be lost without any caller hearing of it, by kind.");
        Dropped(Deactivation, 0);
        Dropped(OneWayCall, 0);
        Dropped(StreamEvent, 0);
        Meter.CreateObservableGauge(
            "activeactive.strong.stream_backlog.fill", () => StreamBacklogs.Values.DefaultIfEmpty().Max(), "1",
            "Undelivered events of the fullest shared stream, as a share of the most that it keeps.");
        _reminders = Meter.CreateCounter<long>("activeactive.strong.reminders", description: "Reminders that were due and called.");
        _copies = Meter.CreateCounter<long>(
            "activeactive.strong.copies", "{group}", "Copies begun for a returning store: full, or of the changes that it missed.");
        _lookups = Meter.CreateCounter<long>(
            "activeactive.strong.result_lookups", "{read}", "Reads of the store for operation ids that the filter could not rule out.");
        _streamEvents = Meter.CreateCounter<long>(
            "activeactive.strong.stream_events", "{event}", "Events of shared streams: accepted, and per subscriber delivered or skipped.");
    }

    /// <summary>For instruments that observe an object's state.</summary>
    public Meter Meter { get; }

    /// <summary>How full the shared streams are that have a backlog, by their ids.</summary>
    public ConcurrentDictionary<object, double> StreamBacklogs { get; } = [];

    /// <summary>Hears of uses near a limit; null if the host keeps no such log.</summary>
    public ILimitLog? Limits { get; }

    public void Observe(WaitingWork waiting) => Meter.CreateObservableGauge(
        "activeactive.strong.waiting.fill", () => waiting.Fill, "1", "Memory of the work that waits, as a share of the most that may.");

    public void Committed(int operations, TimeSpan elapsed)
    {
        _batch.Record(operations);
        _commit.Record(elapsed.TotalSeconds);
    }

    /// <summary>Exports the stores' series.</summary>
    public void Expect(IEnumerable<SiteId> stores)
    {
        foreach (var site in stores) _storeFailures.Expect(Site(site));
    }

    public void Applied(int operations) => Interlocked.Add(ref _applied, operations);

    /// <summary>Operations whose group nobody serves now. Forwarded ones do not count as refused.</summary>
    public void Refused(int operations) => Interlocked.Add(ref _refused, operations);

    public void Held() => _holds.Add(1);

    public void Closed(CloseReason reason) => _closed.Add(1, Reason(reason));

    public void StoreFailed(SiteId site) => _storeFailures.Add(1, Site(site));

    public void ArbiterFailed(string kind) => _arbiterFailures.Add(1, new KeyValuePair<string, object?>("kind", kind));

    public void RenewedLate() => _lateRenewals.Add(1);

    public void Dropped(string kind, long count) => _dropped.Add(count, new KeyValuePair<string, object?>("kind", kind));

    public void Repaired(int count) => _repaired.Add(count);

    public void Kept() => _kept.Add(1);

    public void Scrubbed(long count) => _scrubbed.Add(count);

    public void AskedOtherStore() => _asked.Add(1);

    public void MachineFailed() => _bugs.Add(1);

    public void Copied(bool isFull) => _copies.Add(1, new KeyValuePair<string, object?>("kind", isFull ? "full" : "changes"));

    public void LookedUp() => _lookups.Add(1);

    public void Reminded() => _reminders.Add(1);

    public void StreamEvents(string provider, string outcome, long count) =>
        _streamEvents.Add(count, new("provider", provider), Outcome(outcome));

    private static KeyValuePair<string, object?> Outcome(string outcome) => new("outcome", outcome);

    private static KeyValuePair<string, object?> Reason(CloseReason reason) => new("reason", reason.ToString());

    private static KeyValuePair<string, object?> Site(SiteId site) => new("site", site.Value);
}
