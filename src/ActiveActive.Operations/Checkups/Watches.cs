using System.Collections.Frozen;

namespace ActiveActive.Operations;

/// <summary>The instruments that a process watches in itself. <c>docs/reference/doctor.md</c> lists every kind.</summary>
/// <remarks>What the sites' reports show already, such as parked events and groups without an owner, is not repeated here.</remarks>
internal static class Watches
{
    /// <summary>Certificates are renewed 30 days before they end.</summary>
    public const double CertificateDays = 21;

    private const double NearlyFull = 0.8;
    private const double Hour = 3_600_000;

    /// <summary>Longer than a start, a reconnect or a handover takes.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private static readonly Watch[] Paths =
    [
        new LevelWatch("LinkDown", (_, site) => $"has no connection to site {site}", "check the network, then the link's certificates")
        {
            Instrument = "activeactive.sitelink.connected", By = "peer", IsBad = connected => connected == 0, Grace = Grace,
        },
        new LevelWatch("LinkFull", (fill, site) => $"has filled {100 * fill:0} % of its queue to site {site}",
            "the path lacks bandwidth or loses packets; the limit is SiteLink:MaxQueuedBytes")
        {
            Instrument = "activeactive.sitelink.fill", By = "peer", IsBad = fill => fill > NearlyFull, Grace = Grace,
        },
        new EventWatch("LinkRefused", (n, why) => $"refused {Count(n, "connection")} to its site link ({why})",
            "check the other site's certificate, authority and ids; its log has the address")
        {
            Instrument = "activeactive.sitelink.refused", By = "reason",
        },
        Certificate("LinkCertificateEnds", "activeactive.sitelink.certificate.end", _ => "site link"),
        Certificate("CertificateEnds", "activeactive.tls.certificate.end", use => use),
        new EventWatch("OperatorsRefused", (n, why) => $"refused {Count(n, "request")} of operators for their {why}",
            "its log has their addresses; after a rotation it is usually a script with the old key")
        {
            Instrument = "activeactive.operators.refused", By = "reason", Least = 10,
        },
        new LevelWatch("HubReaderBehind", (n, hub) => $"is {Count(n, "event")} behind in a partition of {hub}",
            "check the silos' processors and the site's store")
        {
            Instrument = "activeactive.hub.lag.events", By = "provider", IsBad = events => events > 100_000, Grace = Grace,
        },
        new LevelWatch("HubCacheFull", (_, hub) => $"reads {hub} faster than it can apply", "check the latency of the site's store")
        {
            Instrument = "activeactive.hub.cache.fill", By = "provider", IsBad = fill => fill > NearlyFull, Grace = Grace,
        },
        new EventWatch("HubBlocked", (n, hub) => $"was blocked by an event of {hub} {Count(n, "time")}",
            "its log says why the event is refused; for replicated state also: activeactive replication parked")
        {
            Instrument = "activeactive.hub.undeliverable", By = "provider",
        },
        new EventWatch("HubEventsLost", (n, hub) => $"found {Count(n, "gap")} in {hub}",
            "replicated state is fetched from the other site; other streams have lost events. Check the hub's retention and durability")
        {
            Instrument = "activeactive.hub.gaps", By = "provider",
        },
    ];

    private static readonly Watch[] Replicated =
    [
        new LevelWatch("OutboxFull", (fill, _) => $"has filled {100 * fill:0} % of a partition's outbox",
            "bring back the hub, or raise Replication:MaxDirtyGrains")
        {
            Instrument = "activeactive.replication.outbox.fill", IsBad = fill => fill > NearlyFull,
        },
        new LevelWatch("ParkedFull", (fill, _) => $"has filled {100 * fill:0} % of a partition's room for parked events; a full one stalls",
            "replay or drop them: activeactive replication parked. The limit is Replication:MaxParked")
        {
            Instrument = "activeactive.replication.parked.fill", IsBad = fill => fill > NearlyFull,
        },
        new LevelWatch("NotCompared", (ms, _) => $"has not compared a partition with the other site for {ms / Hour:0} h",
            "check the site link, and its log")
        {
            Instrument = "activeactive.replication.compared.age", IsBad = ms => ms > Hour,
        },
        new LevelWatch("TombstonesOverdue", (ms, _) => $"keeps tombstones that are {ms / Hour:0} h overdue",
            "bring back the site that does not confirm them, or remove it: activeactive sites remove")
        {
            Instrument = "activeactive.replication.tombstones.overdue", IsBad = ms => ms > Hour,
        },
        new EventWatch("EventsRefused", (n, why) => $"refused {Count(n, "event")} as not authentic ({why})",
            "give all silos the same Replication:KeyFile; if they have it, change the hub's credentials")
        {
            Instrument = "activeactive.replication.refused.events", By = "reason",
        },
        new EventWatch("EventsMissing", (n, site) => $"missed events of site {site} {Count(n, "time")}",
            "their state is fetched automatically; check with: activeactive verify")
        {
            Instrument = "activeactive.replication.gaps", By = "origin", Least = EventWatch.Never,
        },
        new EventWatch("EventsRepeated", (n, _) => $"received {Count(n, "event")} that it had already", "nothing: they change nothing")
        {
            Instrument = "activeactive.replication.applied.events", By = "outcome", Only = outcome => outcome == "duplicate",
            Least = EventWatch.Never,
        },
        new EventWatch("MemoryBehind", (n, _) => $"found {Count(n, "grain")} behind the site's store", "nothing: they were read again")
        {
            Instrument = "activeactive.replication.memory.comparisons", By = "outcome", Only = outcome => outcome == "behind",
            Least = EventWatch.Never,
        },
        new EventWatch("SitesDiffered", (n, _) => $"repaired {Count(n, "grain")} whose difference nothing had announced",
            "check the stores' disks and memory, then: activeactive verify")
        {
            Instrument = "activeactive.replication.differences", By = "cause", Only = cause => cause == "lasting",
        },
        new EventWatch("StateDamaged", (n, outcome) => $"found {Count(n, "damaged state")} in the site's store ({outcome})",
            "check the store's disk and memory, then: activeactive repair. What is unreadable needs a backup")
        {
            Instrument = "activeactive.replication.damaged", By = "outcome", Lasts = true,
        },
        new EventWatch("ConflictsLost", (n, _) => $"dropped {Count(n, "record")} of the conflict ledger",
            "raise Replication:MaxConflicts or Replication:ConflictsPerGrain, or route writes of the same data to one site")
        {
            Instrument = "activeactive.replication.conflicts.lost",
        },
    ];

    private static readonly Watch[] Strong =
    [
        new LevelWatch("Failsafe", (_, _) => $"cannot renew its lease at the arbiter: a second fault would now stop strong state",
            "check the arbiter's quorum and free space, and the network to it. Restart no silo or store until then")
        {
            Instrument = "activeactive.strong.arbiter_away", IsBad = away => away > 0,
        },
        new EventWatch("ArbiterUnanswered", (n, _) => $"got no answer from the arbiter {Count(n, "time")}",
            "check its network to the arbiter's members, and their disks")
        {
            Instrument = "activeactive.strong.arbiter_failures", Least = 10, Quiet = EventWatch.Briefly,
        },
        new EventWatch("LeaseLate", (n, _) => $"renewed its lease at the last moment {Count(n, "time")}",
            "check the arbiter's disks, and the silo's processor and memory")
        {
            Instrument = "activeactive.strong.lease.late", Least = 3,
        },
        new EventWatch("GroupsLost", (n, why) => $"lost {Count(n, "group")} of strong state without a handover ({why})",
            "they have been taken again unless a finding says otherwise. A silo needs its store, the arbiter and processor time")
        {
            Instrument = "activeactive.strong.closed", By = "reason", Only = reason => reason != "HandedOver", Least = EventWatch.Never,
        },
        new EventWatch("StoreUnanswered", (n, site) => $"had {Count(n, "request")} to the store of site {site} fail",
            "check that store, and the site link if it is the other site's")
        {
            Instrument = "activeactive.strong.store_failures", By = "site", Least = 60, Quiet = EventWatch.Briefly,
        },
        new LevelWatch("TransactionsUnfinished", (n, _) => $"cannot tell all participants of {Count(n, "transaction")} that it committed",
            "give their group an owner, or fix the grain that its log names")
        {
            Instrument = "activeactive.strong.transactions.unfinished", IsBad = n => n > 0, Grace = TimeSpan.FromMinutes(5),
        },
        new LevelWatch("RemindersLate", (seconds, _) => $"is {seconds:N0} s late with reminders", "add silos, or make their ticks shorter")
        {
            Instrument = "activeactive.strong.reminders.late", IsBad = seconds => seconds > 60, Grace = Grace,
        },
        new LevelWatch("SubscriberParked", (n, _) => $"has parked {Count(n, "event")} for subscribers that keep failing",
            "see why with: activeactive outbox list, then: activeactive outbox replay")
        {
            Instrument = "activeactive.strong.outbox.parked", IsBad = n => n > 0,
        },
        new LevelWatch("SubscriberLate", (seconds, _) => $"has not delivered an event of the outbox for {seconds:N0} s",
            "see why with: activeactive outbox list")
        {
            Instrument = "activeactive.strong.outbox.late", IsBad = seconds => seconds > 60,
        },
        new LevelWatch("SubscriberBacklogFull", (fill, _) => $"has filled {100 * fill:0} % of the room for events that wait",
            "see why with: activeactive outbox list, or raise Strong:MaxOutboxBytes. At 100 %, changes that publish are refused")
        {
            Instrument = "activeactive.strong.outbox.fill", IsBad = fill => fill > NearlyFull,
        },
        new LevelWatch("StreamBacklogFull", (fill, _) => $"has filled {100 * fill:0} % of the room for a stream's undelivered events",
            "make its subscriber faster or bring it back, or raise Streams:MaxBacklogBytes. At 100 %, publishers wait")
        {
            Instrument = "activeactive.strong.stream_backlog.fill", IsBad = fill => fill > NearlyFull,
        },
        new LevelWatch("WorkPilesUp", (fill, _) => $"has filled {100 * fill:0} % of the memory for work that waits",
            "check the stores, the site link and the groups' owners, or raise Strong:MaxWaitingBytes. At 100 %, work is refused")
        {
            Instrument = "activeactive.strong.waiting.fill", IsBad = fill => fill > NearlyFull,
        },
        new LevelWatch("StrongCopiesDiffer", (n, _) => $"has found {Count(n, "record")} of strong state in which the stores differ",
            "'activeactive repair' mends them, or names those that need your choice")
        {
            Instrument = "activeactive.strong.differing", IsBad = records => records > 0,
        },
        new EventWatch("StrongStateRepaired", (n, _) =>
            $"has repaired {Count(n, "record")} of strong state that a store had lost or damaged",
            "its log names them. Find out who changes that store, and run 'activeactive repair' for the rest")
        {
            Instrument = "activeactive.strong.repaired",
        },
        new EventWatch("StrongStateKept", (n, _) => $"has kept the older copy of {Count(n, "state")} that a grain wrote as new",
            "its log names them: merge each with the state that ends in '#kept', and clear that. Find out who changes the store")
        {
            Instrument = "activeactive.strong.kept", Lasts = true,
        },
        new EventWatch("WorkDropped", (n, _) => $"may have lost {Count(n, "piece")} of work that no caller waited for",
            "its log names the grains and streams, and says why")
        {
            Instrument = "activeactive.strong.dropped", Lasts = true,
        },
        new EventWatch("HandlerUnfinished", (n, _) => $"had the handler of {Count(n, "event")} throw after its write",
            "its log names the grain: make up for the rest, and let the handler write once, and last")
        {
            Instrument = "activeactive.strong.outbox.unfinished", Lasts = true,
        },
        new EventWatch("OwnershipBug", (n, _) => $"restarted its ownership state machine {Count(n, "time")}",
            "nothing was wrongly acknowledged, but this is a bug: keep the silo's log, and report it")
        {
            Instrument = "activeactive.strong.machine_failures", Lasts = true,
        },
        new EventWatch("ArbiterNotCompacted", (n, _) => $"could not compact etcd {Count(n, "time")}",
            "give Arbiter:UserName the root role, or let etcd compact itself and set Arbiter:KeepHistory=0")
        {
            Instrument = "activeactive.strong.arbiter_not_compacted", Lasts = true,
        },
    ];

    private static readonly Watch[] Calls =
    [
        new EventWatch("ActivationsFail", (n, _) => $"failed to activate a grain {Count(n, "time")}", "its log has the grains and errors")
        {
            Instrument = "orleans-catalog-activation-failed-to-activate", Least = 10,
        },
        new EventWatch("GatewayFull", (n, _) => $"rejected {Count(n, "request")} as too many at once",
            "look for slow grains, add gateways, or raise Gateway:MaxConcurrentRequests and Gateway:MaxQueuedRequests")
        {
            Instrument = "aspnetcore.rate_limiting.requests", By = "aspnetcore.rate_limiting.result", Only = result => result != "acquired",
            Quiet = EventWatch.Briefly,
        },
        new EventWatch("ConnectionsFull", (n, _) => $"rejected {Count(n, "connection")}", "add gateways, or raise Gateway:MaxConnections")
        {
            Instrument = "kestrel.rejected_connections",
        },
        new EventWatch("OverQuota", (n, of) => $"rejected {Count(n, "request")} beyond the quota of one {of}",
            "nothing, unless the quota is too low: Callers:Quota")
        {
            Instrument = "activeactive.callers.over_quota", By = "quota", Least = EventWatch.Never,
        },
        new LevelWatch("CallsPileUp", (fill, site) => $"has {100 * fill:0} % of its limit of calls in flight to site {site}",
            "look for slow grains, add silos, or move traffic: activeactive traffic shift")
        {
            Instrument = "activeactive.traffic.fill", By = "activeactive.site", IsBad = fill => fill > NearlyFull, Grace = Grace,
        },
    ];

    /// <summary>All of them, by the name of their instrument.</summary>
    public static FrozenDictionary<string, Watch> ByInstrument { get; } =
        Paths.Concat(Replicated).Concat(Strong).Concat(Calls).ToFrozenDictionary(watch => watch.Instrument!, StringComparer.Ordinal);

    /// <summary>A count with its noun, in words.</summary>
    public static string Count(double number, string thing) =>
        FormattableString.Invariant($"{number:N0} {thing}{(number == 1 ? "" : "s")}");

    private static LevelWatch Certificate(string kind, string instrument, Func<string, string> use) => new(
        kind, (days, of) =>
            $"has a certificate ({use(of)}) that {(days > 0 ? $"expires in {Count(Math.Ceiling(days), "day")}" : "has expired")}",
        "renew it; if you have, its log says why it rejected the new files")
    {
        Instrument = instrument, By = "use", IsDate = true, IsBad = days => days < CertificateDays,
    };
}
