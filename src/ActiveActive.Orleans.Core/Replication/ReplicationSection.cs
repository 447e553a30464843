using System.ComponentModel;
using ActiveActive.Operations;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Silo;

/// <summary>Section <c>Replication</c>: state that both sites write.</summary>
public sealed class ReplicationSection
{
    /// <summary>False starts the silo without replicated state: grains that need it serve no calls. For single-site trials.</summary>
    [Description("false starts a silo without replicated state")]
    public bool Enabled { get; set; } = true;

    /// <summary>File with the key that signs events; base64 text of at least 32 bytes. The same in all sites. Required.</summary>
    [Description("file with the key that signs replication events ('openssl rand -base64 32'); the same in both sites")]
    public string KeyFile { get; set; } = "";

    /// <summary>File with a second key, also accepted for verification during key rotation.</summary>
    [Description("file with a second key, also accepted during key rotation")]
    public string SecondKeyFile { get; set; } = "";

    /// <summary>Largest encoded replicated state of one grain in bytes; 1 KiB to 8 MiB.</summary>
    [Description("maximum replicated state per grain, in bytes")]
    public int MaxStateBytes { get; set; } = 4 << 20;

    /// <summary>How far the other site's timestamp may be ahead of the local clock before the silo warns; 1 s to 1 h.</summary>
    [Description("how far the other site's timestamps may be ahead of this clock before the silo warns")]
    public TimeSpan MaxClockAhead { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>The newest format that state classes are written in, once every silo reads it; 1 or 2.</summary>
    [Description("the newest format of replicated state; 1 keeps the way back to a release that reads only that")]
    public int StateClassFormat { get; set; } = 2;

    /// <summary>Shortest time between two shipments to one partition of the hub; 0 to 10 s.</summary>
    [Description("minimum time between shipments to a hub partition; longer means larger batches and more lag")]
    public TimeSpan ShipInterval { get; set; }

    /// <inheritdoc cref="ReplicationOptions.BusyShipInterval"/>
    [Description("time between shipments to a hub partition under load; 0 means the least lag, and more processor time")]
    public TimeSpan BusyShipInterval { get; set; } = ReplicationOptions.DefaultBusyShipInterval;

    /// <summary>Maximum grains waiting for the hub in each of the 64 partitions; beyond it, another grain's first write is shed.</summary>
    [Description("maximum grains waiting for the hub, in each of the 64 partitions")]
    public int MaxDirtyGrains { get; set; } = 10_000;

    /// <summary>Maximum parked events per partition; beyond it the partition waits.</summary>
    [Description("maximum parked events, in each of the 64 partitions")]
    public int MaxParked { get; set; } = 1_000;

    /// <summary>Number of partitions: 64, 128 or 256. The same in all sites, for the life of the data.</summary>
    [Description("number of partitions: 64, 128 or 256; the same in both sites, for the life of the data")]
    public int Partitions { get; set; } = ReplicatedKeys.Partitions;

    /// <summary>Maximum conflicts listed per partition; a new one evicts the oldest.</summary>
    [Description("maximum conflicts listed, in each of the 64 partitions")]
    public int MaxConflicts { get; set; } = 65_536;

    /// <summary>Maximum conflicts kept per grain; 1 to 2,048.</summary>
    [Description("maximum conflicts kept per grain")]
    public int ConflictsPerGrain { get; set; } = 2_048;

    /// <summary>Whether to also record writes that merged without loss, such as both sites' counts. They are counted either way.</summary>
    [Description("true also records lossless merges")]
    public bool RecordCombined { get; set; }

    /// <summary>Minimum time an emptied grain's tombstone is kept before all sites delete it; 100 ms to 365 days.</summary>
    [Description("minimum time a tombstone is kept; below a day, the emptied grain's operation ids also expire sooner")]
    public TimeSpan TombstoneAge { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Maximum age of a grain's cached copy of the store when a call begins; 100 ms to 1 min.</summary>
    [Description("maximum age of a grain's cached state when a call begins; older state is first checked against the store")]
    public TimeSpan MaxMemoryAge { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Maximum grains in use whose cached state a silo checks against the store ahead of their calls; 0 to 1,000,000.</summary>
    [Description("maximum grains in use whose cached state a silo checks in batches, ahead of their calls")]
    public int MaxGrainsKeptRecent { get; set; } = 10_000;

    /// <summary>How long a joining silo takes to ramp up to its share of the grains; 0 to 10 min.</summary>
    [Description("how long a joining silo takes to ramp up to its share of the grains")]
    public TimeSpan SlowStart { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>Timeout for a write that waits for the other site; 10 ms to 1 min.</summary>
    [Description("timeout for a write that waits for the other site")]
    public TimeSpan RemoteAckTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>How long the silo waits for its store when it starts; 1 s to 10 min.</summary>
    [Description("how long to wait for the store at start-up")]
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Interval of each partition's routine comparison with the other site; 1 s to 1 day.</summary>
    [Description("interval of each partition's routine comparison with the other site")]
    public TimeSpan ComparePeriod { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>A difference that stays unchanged this long is not a write in flight; 100 ms to 10 min.</summary>
    [Description("how long a difference between the sites must persist before it no longer counts as a write in flight")]
    public TimeSpan CompareSettleTime { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Maximum grains a silo exchanges per second while repairing or filling an empty site; 1 to 1,000,000.</summary>
    [Description("maximum grains per second that a silo exchanges to repair differences or fill an empty site")]
    public int RepairGrainsPerSecond { get; set; } = 5_000;

    /// <summary>Maximum bytes it exchanges per second; 64 KiB to 1 GiB.</summary>
    [Description("maximum bytes per second for the same")]
    public long RepairBytesPerSecond { get; set; } = 16 << 20;

    /// <summary>Maximum states a silo reads per second to find damage or to recount digests; 1 to 1,000,000.</summary>
    [Description("maximum states per second that a silo reads to find damage, or to recount digests after its store has restarted")]
    public int ScrubStatesPerSecond { get; set; } = 2_000;

    /// <summary>Maximum bytes it reads per second; 64 KiB to 1 GiB.</summary>
    [Description("maximum bytes per second for the same")]
    public long ScrubBytesPerSecond { get; set; } = 8 << 20;

    /// <summary>Maximum tombstones a silo collects per second; 1 to 1,000,000.</summary>
    [Description("maximum tombstones per second that a silo collects")]
    public int TombstonesPerSecond { get; set; } = 10_000;

    /// <summary>How to reach each site's hub, including the local one, by site id.</summary>
    public IDictionary<string, HubSection> Hubs { get; } = new Dictionary<string, HubSection>(StringComparer.Ordinal);
}

/// <summary>Validates section <c>Replication</c>. Its files are read when the silo is built.</summary>
internal static class ReplicationSectionValidator
{
    /// <param name="section">The section.</param>
    /// <param name="site">The local site.</param>
    /// <param name="peers">The other sites; null when hubs and key are in this process.</param>
    /// <param name="problems">Collects the problems.</param>
    public static void Validate(ReplicationSection section, SiteId site, IReadOnlyCollection<string>? peers, ConfigurationProblems problems)
    {
        if (!section.Enabled) return;
        Within("MaxStateBytes", section.MaxStateBytes, ReplicationBounds.StateBytes);
        Within("MaxDirtyGrains", section.MaxDirtyGrains, ReplicationBounds.DirtyGrains);
        problems.Require(ReplicatedKeys.IsCount(section.Partitions), "Replication:Partitions", section.Partitions, "64, 128 or 256.");
        Within("MaxParked", section.MaxParked, ReplicationBounds.Records);
        Within("MaxConflicts", section.MaxConflicts, ReplicationBounds.Records);
        Within("ConflictsPerGrain", section.ConflictsPerGrain, ReplicationBounds.ConflictsPerGrain);
        Within("MaxGrainsKeptRecent", section.MaxGrainsKeptRecent, ReplicationBounds.GrainsKeptRecent);
        Within("RepairGrainsPerSecond", section.RepairGrainsPerSecond, ReplicationBounds.GrainsPerSecond);
        Within("RepairBytesPerSecond", section.RepairBytesPerSecond, ReplicationBounds.BytesPerSecond);
        Within("ScrubStatesPerSecond", section.ScrubStatesPerSecond, ReplicationBounds.GrainsPerSecond);
        Within("ScrubBytesPerSecond", section.ScrubBytesPerSecond, ReplicationBounds.BytesPerSecond);
        Within("TombstonesPerSecond", section.TombstonesPerSecond, ReplicationBounds.GrainsPerSecond);
        Within("StateClassFormat", section.StateClassFormat, ReplicationBounds.ClassFormats);
        Lasts("MaxClockAhead", section.MaxClockAhead, ReplicationBounds.ClockAhead);
        Lasts("ShipInterval", section.ShipInterval, ReplicationBounds.ShipInterval);
        Lasts("BusyShipInterval", section.BusyShipInterval, ReplicationBounds.ShipInterval);
        Lasts("TombstoneAge", section.TombstoneAge, ReplicationBounds.TombstoneAge);
        Lasts("MaxMemoryAge", section.MaxMemoryAge, ReplicationBounds.MemoryAge);
        Lasts("SlowStart", section.SlowStart, ReplicationBounds.SlowStart);
        Lasts("RemoteAckTimeout", section.RemoteAckTimeout, ReplicationBounds.RemoteAckTimeout);
        Lasts("StartTimeout", section.StartTimeout, ReplicationBounds.StartTimeout);
        Lasts("ComparePeriod", section.ComparePeriod, ReplicationBounds.ComparePeriod);
        Lasts("CompareSettleTime", section.CompareSettleTime, ReplicationBounds.SettleTime);
        if (peers is null) return;
        foreach (var (name, hub) in section.Hubs) Validate(name, hub, problems);
        foreach (var (name, _) in section.Hubs.Where(
            h => section.Hubs.Count > 2 && h.Key != site.Value && h.Value is { IsAmqp: true, ConsumerGroup: "$Default" }))
            problems.Warn($"Replication:Hubs:{name}:ConsumerGroup", "$Default",
                "with more than two sites, each needs a consumer group of its own: readers in the same group disconnect each other.");
        foreach (var needed in peers.Prepend(site.Value).Where(s => s.Length > 0 && !section.Hubs.ContainsKey(s)))
        {
            problems.Add($"Replication:Hubs:{needed}", null,
                $"the hub of site '{needed}': set Replication:Hubs:{needed}:ConnectionString (Azure Event Hubs) or :BootstrapServers "
                + "(Kafka); Replication:Enabled=false starts without replication.");
        }

        problems.Require(section.KeyFile.Length > 0, "Replication:KeyFile", section.KeyFile,
            "events must be signed; generate a key with 'openssl rand -base64 32' and give all sites the same one. "
            + "Replication:Enabled=false starts without replication.");

        void Within<T>(string key, T value, (T Least, T Most) bounds) where T : IComparable<T> => problems.Require(
            value.CompareTo(bounds.Least) >= 0 && value.CompareTo(bounds.Most) <= 0, $"Replication:{key}", value,
            $"{bounds.Least} to {bounds.Most}.");

        void Lasts(string key, TimeSpan value, (TimeSpan Least, TimeSpan Most) bounds) =>
            SiloSettings.ValidateDuration($"Replication:{key}", value, bounds.Least, bounds.Most, problems);
    }

    private static void Validate(string name, HubSection hub, ConfigurationProblems problems)
    {
        var key = $"Replication:Hubs:{name}";
        problems.Require(SiteId.TryParse(name, out _), key, name, "not a site id.");
        problems.Require(hub.ConnectionString.Length > 0 || hub.BootstrapServers.Length > 0 || hub.Namespace.Length > 0, key, null,
            "set ConnectionString or Namespace (Azure Event Hubs) or BootstrapServers (Kafka, host:port).");
        problems.Require(
            hub.Partitions is >= 1 and <= ReplicatedKeys.Partitions && ReplicatedKeys.Partitions % hub.Partitions == 0, $"{key}:Partitions",
            hub.Partitions,
            $"a divisor of {ReplicatedKeys.Partitions}: 64, 32, 16, 8, 4, 2 or 1; it must match the hub.");
        problems.Require(
            hub.PasswordFile.Length == 0 || hub.UserName.Length > 0, $"{key}:UserName", hub.UserName,
            "there is a PasswordFile; name the user too.");
    }
}
