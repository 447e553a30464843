using ActiveActive.EventHubs;
using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Settings of replicated state in one silo. They must match across a site's silos; sites must agree on service id, keys, hubs and
/// <see cref="MaxStateBytes"/>.
/// </summary>
public sealed class ReplicationOptions
{
    /// <summary>
    /// Default partition count of a hub. Each costs every site a reader and an applier grain, so fewer are cheaper; but a hub cannot get
    /// more later, and each carries about 1 MB/s on Azure Event Hubs.
    /// </summary>
    public const int DefaultHubPartitions = 8;

    /// <summary>The site's store. <see cref="ReplicatedStoreOptions.ServiceId"/> is the same in all sites.</summary>
    public ReplicatedStoreOptions Store { get; set; } = new();

    /// <summary>Keys that sign and verify events. Required; there is no default key.</summary>
    public EnvelopeKeys? Keys { get; set; }

    /// <summary>How to reach this site's hub, to which its writes are shipped. Required.</summary>
    public Action<EventHubStreamOptions>? Hub { get; set; }

    /// <summary>How to reach the hubs of the other sites, by site.</summary>
    public IDictionary<SiteId, Action<EventHubStreamOptions>> Peers { get; } = new Dictionary<SiteId, Action<EventHubStreamOptions>>();

    /// <summary>
    /// Largest encoded state of a grain, in bytes. Default 4 MiB; 1 KiB to 8 MiB. After the limit is lowered, larger states can
    /// still be read and may shrink. Until format 2 is in force (<see cref="StateClassFormat"/>), a value above 900,000 counts as 512 KiB.
    /// Above 900,000 bytes, a state must also fit one message of the site link. Merging the other site's writes may grow it to 8 MiB.
    /// </summary>
    public int MaxStateBytes { get; set; } = 4 << 20;

    /// <summary>
    /// How far ahead of the wall clock a stamp may be for later writes to follow it; beyond that, the silo logs a warning.
    /// Default 1 min; 1 s to 1 h. Must exceed the expected skew between sites.
    /// </summary>
    public TimeSpan MaxClockAhead { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The newest format that state classes are written in, once every silo of every site reads it. Default 2; with 1, the earlier rules of
    /// merging stay in force, and so does the way back to a release that reads only that. Patches and states above 900,000 bytes are
    /// part of format 2, for every kind of replicated state.
    /// </summary>
    public int StateClassFormat { get; set; } = (int)ClassFormat.Two;

    /// <summary>Maximum grains per shipment. Default 256; 1 to 1,000.</summary>
    public int ShipBatchSize { get; set; } = 256;

    /// <summary>Maximum bytes per shipment, unless a single grain has more. Default 4 MiB; 64 KiB to 64 MiB.</summary>
    public int ShipBatchBytes { get; set; } = 4 << 20;

    /// <summary>
    /// Shortest time between two shipments to one partition of the hub. Default 0. A longer time makes larger batches, and delays writes to
    /// the other site by as much. At most 10 s.
    /// </summary>
    public TimeSpan ShipInterval { get; set; }

    /// <summary>
    /// Time between two shipments to a partition of the hub that gets 64 writes a second or more; from 32, half of it. Default 128 ms; at
    /// most 10 s. With 0, writes go out at once under any load, which takes more processor time in both sites.
    /// </summary>
    public TimeSpan BusyShipInterval { get; set; } = DefaultBusyShipInterval;

    internal static TimeSpan DefaultBusyShipInterval => TimeSpan.FromMilliseconds(128);

    /// <summary>How the sites are compared and differences are repaired.</summary>
    public AntiEntropyOptions AntiEntropy { get; set; } = new();

    /// <summary>
    /// How often to sweep for leftovers: grains whose silo died before shipping them, and partitions known to be missing data. Default 2 s;
    /// 100 ms to 1 min. Nothing else waits for it.
    /// </summary>
    public TimeSpan SweepPeriod { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Minimum time an emptied grain is remembered before all sites forget it. Default 24 h; 100 ms to 365 days.</summary>
    /// <remarks>A forgotten grain also forgets its operations: a value below 24 h shortens the window in which retries are deduplicated
    /// (<see cref="ReplicatedWrite"/>), but only for grains that stayed empty. Also, if a store that can lose acknowledged writes did so,
    /// those the other site had not received by then stay lost.</remarks>
    public TimeSpan TombstoneAge { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Maximum emptied grains of a partition that are forgotten at once. Default 128; 1 to 256.</summary>
    /// <remarks>Batches follow each other while any are due, up to <see cref="AntiEntropyOptions.TombstonesPerSecond"/>.</remarks>
    public int TombstoneBatchSize { get; set; } = 128;

    /// <summary>
    /// How stale a grain's in-memory state may be when a call begins (G8). Older state is first compared with the store, which costs a
    /// small read. Default 5 s; 100 ms to 1 min.
    /// </summary>
    /// <remarks>A shorter age reveals another activation's writes sooner, but each grain in use reads proportionally more often. If the
    /// store does not answer, calls fail as not applied once the memory is this old, so a longer age rides out longer outages.</remarks>
    public TimeSpan MaxMemoryAge { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Maximum grains per silo whose memory is revalidated in batches ahead of their calls, so that no call waits. Applies to grains called
    /// within six times <see cref="MaxMemoryAge"/>. Default 10,000; 0 (none) to 1,000,000.
    /// </summary>
    public int MaxGrainsKeptRecent { get; set; } = 10_000;

    /// <summary>
    /// How long a joining silo takes to ramp up to its share of the replicated grains; by then it has compiled the code their calls need.
    /// Default 15 s; 0 (at once) to 10 min.
    /// </summary>
    public TimeSpan SlowStart { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>How long <see cref="Ack.Remote"/> waits for the other sites. Default 3 s; 10 ms to 1 min.</summary>
    public TimeSpan RemoteAckTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Maximum queued changes per grain. Default 100,000; 1 to 100,000.</summary>
    public int MaxChangesPerGrain { get; set; } = 100_000;

    /// <summary>What the conflict ledger keeps of each grain.</summary>
    public ConflictRules Conflicts { get; set; } = ConflictRules.Default;

    /// <summary>How long the silo waits for its store when it starts. Default 1 min; 1 s to 10 min.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromMinutes(1);
}

/// <summary>Valid ranges of the options, for the validator and for hosts with their own configuration.</summary>
public static class ReplicationBounds
{
    /// <summary>Of <see cref="ReplicationOptions.MaxStateBytes"/>: a state must fit into a message of the site link.</summary>
    public static (int Least, int Most) StateBytes => (1 << 10, ReplicaLimits.MostStateBytes);

    /// <summary>Of the grains of a partition that may wait for the hub.</summary>
    public static (int Least, int Most) DirtyGrains => (1, 10_000_000);

    /// <summary>Of the parked events, and of the listed conflicts, of a partition.</summary>
    public static (int Least, int Most) Records => (1, 1_000_000);

    /// <summary>Of the conflicts of a grain that are kept.</summary>
    public static (int Least, int Most) ConflictsPerGrain => (1, ConflictRules.MostPerGrain);

    /// <summary>Of the grains that a silo exchanges in a second.</summary>
    public static (int Least, int Most) GrainsPerSecond => (1, 1_000_000);

    /// <summary>Of the bytes that a silo exchanges in a second.</summary>
    public static (long Least, long Most) BytesPerSecond => (64 << 10, 1 << 30);

    /// <summary>Of <see cref="ReplicationOptions.ShipInterval"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) ShipInterval => (TimeSpan.Zero, TimeSpan.FromSeconds(10));

    /// <summary>Of <see cref="ReplicationOptions.StateClassFormat"/>.</summary>
    internal static (int Least, int Most) ClassFormats => ((int)ClassFormat.One, (int)ClassFormat.Two);

    /// <summary>Of <see cref="ReplicationOptions.MaxClockAhead"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) ClockAhead => (TimeSpan.FromSeconds(1), TimeSpan.FromHours(1));

    /// <summary>Of <see cref="ReplicationOptions.TombstoneAge"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) TombstoneAge => (TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(365));

    /// <summary>Of <see cref="ReplicationOptions.MaxMemoryAge"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) MemoryAge => (TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1));

    /// <summary>Of <see cref="ReplicationOptions.MaxGrainsKeptRecent"/>.</summary>
    public static (int Least, int Most) GrainsKeptRecent => (0, 1_000_000);

    /// <summary>Of <see cref="ReplicationOptions.SlowStart"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) SlowStart => (TimeSpan.Zero, TimeSpan.FromMinutes(10));

    /// <summary>Of <see cref="ReplicationOptions.RemoteAckTimeout"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) RemoteAckTimeout => (TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1));

    /// <summary>Of <see cref="ReplicationOptions.StartTimeout"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) StartTimeout => (TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10));

    /// <summary>Of <see cref="AntiEntropyOptions.Period"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) ComparePeriod => (TimeSpan.FromSeconds(1), TimeSpan.FromDays(1));

    /// <summary>Of <see cref="AntiEntropyOptions.SettleTime"/>.</summary>
    public static (TimeSpan Least, TimeSpan Most) SettleTime => (TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10));
}

/// <summary>Validates <see cref="ReplicationOptions"/>, all at once.</summary>
internal sealed class ReplicationOptionsValidator(ISiteIdentity site) : IValidateOptions<ReplicationOptions>
{
    public ValidateOptionsResult Validate(string? name, ReplicationOptions options)
    {
        var problems = new List<string>();
        void Require(bool holds, string problem)
        {
            if (!holds) problems.Add(problem);
        }

        Require(options.Store.ServiceId.Length > 0,
            "Store.ServiceId is empty: name the service (in a silo, Orleans:ServiceId); the same in all sites, for the life of the data.");
        Require(options.Store.Connection.ConnectionString.Length > 0,
            "Store.Connection.ConnectionString is empty: say where the site's store is.");
        Require(options.Keys is not null,
            "Keys is missing: events must be signed. Make a key with 'openssl rand -base64 32', and give all sites the same one.");
        Require(options.Hub is not null, "Hub is missing: say how to reach this site's hub.");
        Require(!options.Peers.ContainsKey(site.Site), $"Peers has the own site '{site.Site}': name the other sites only.");
        Within("MaxStateBytes", options.MaxStateBytes, ReplicationBounds.StateBytes);
        Range("ShipBatchSize", options.ShipBatchSize, 1, 1_000);
        Range("ShipBatchBytes", options.ShipBatchBytes, 64 << 10, 64 << 20);
        Within("ShipInterval", options.ShipInterval, ReplicationBounds.ShipInterval);
        Within("BusyShipInterval", options.BusyShipInterval, ReplicationBounds.ShipInterval);
        Range("MaxChangesPerGrain", options.MaxChangesPerGrain, 1, 100_000);
        Range("TombstoneBatchSize", options.TombstoneBatchSize, 1, TombstoneMessage.MaxGrains);
        Range("Store.BatchSize", options.Store.BatchSize, 1, 256);
        Range("Store.QueueLength", options.Store.QueueLength, 1, 1_000_000);
        Within("Store.MaxDirtyGrains", options.Store.MaxDirtyGrains, ReplicationBounds.DirtyGrains);
        Within("Store.MaxParked", options.Store.MaxParked, ReplicationBounds.Records);
        Within("Store.MaxConflicts", options.Store.MaxConflicts, ReplicationBounds.Records);
        Within("Conflicts.PerGrain", options.Conflicts.PerGrain, ReplicationBounds.ConflictsPerGrain);
        Range("Conflicts.MaxValueBytes", options.Conflicts.MaxValueBytes, 0, 900_000);
        Within("StateClassFormat", options.StateClassFormat, ReplicationBounds.ClassFormats);
        Within("MaxClockAhead", options.MaxClockAhead, ReplicationBounds.ClockAhead);
        Within("SweepPeriod", options.SweepPeriod, (TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1)));
        Within("TombstoneAge", options.TombstoneAge, ReplicationBounds.TombstoneAge);
        Within("StartTimeout", options.StartTimeout, ReplicationBounds.StartTimeout);
        Within("MaxMemoryAge", options.MaxMemoryAge, ReplicationBounds.MemoryAge);
        Within("MaxGrainsKeptRecent", options.MaxGrainsKeptRecent, ReplicationBounds.GrainsKeptRecent);
        Within("SlowStart", options.SlowStart, ReplicationBounds.SlowStart);
        Within("RemoteAckTimeout", options.RemoteAckTimeout, ReplicationBounds.RemoteAckTimeout);
        var compare = options.AntiEntropy;
        Within("AntiEntropy.Period", compare.Period, ReplicationBounds.ComparePeriod);
        Within("AntiEntropy.SettleTime", compare.SettleTime, ReplicationBounds.SettleTime);
        Range("AntiEntropy.PartitionsAtOnce", compare.PartitionsAtOnce, 1, ReplicatedKeys.Partitions);
        Within("AntiEntropy.GrainsPerSecond", compare.GrainsPerSecond, ReplicationBounds.GrainsPerSecond);
        Within("AntiEntropy.BytesPerSecond", compare.BytesPerSecond, ReplicationBounds.BytesPerSecond);
        Within("AntiEntropy.ScrubStatesPerSecond", compare.ScrubStatesPerSecond, ReplicationBounds.GrainsPerSecond);
        Within("AntiEntropy.ScrubBytesPerSecond", compare.ScrubBytesPerSecond, ReplicationBounds.BytesPerSecond);
        Within("AntiEntropy.TombstonesPerSecond", compare.TombstonesPerSecond, ReplicationBounds.GrainsPerSecond);
        return problems.Count == 0
            ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems.Select(p => $"Replicated state: {p}"));

        void Within<T>(string option, T value, (T Least, T Most) bounds) where T : IComparable<T> => Require(
            value.CompareTo(bounds.Least) >= 0 && value.CompareTo(bounds.Most) <= 0,
            $"{option} is {value}; {bounds.Least} to {bounds.Most} is legal.");

        void Range(string option, int value, int least, int most) => Within(option, value, (least, most));
    }
}
