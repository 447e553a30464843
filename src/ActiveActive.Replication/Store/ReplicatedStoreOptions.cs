using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>How replicated state uses a site's store.</summary>
public sealed class ReplicatedStoreOptions
{
    /// <summary>How to reach the store.</summary>
    public ScriptedStoreOptions Connection { get; set; } = new();

    /// <summary>Part of every key; constant for the life of the data.</summary>
    public string ServiceId { get; set; } = "";

    /// <summary>Number of partitions: 64, 128 or 256. The same in all sites, for the life of the data.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public int Partitions { get; internal set; } = ReplicatedKeys.Partitions;

    /// <summary>The names of grains and buckets.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public ReplicatedKeys Keys => new(ServiceId) { Count = Partitions };

    /// <summary>How to reach the site's further stores, by number. <see cref="Connection"/> is for store 0.</summary>
    internal Dictionary<int, ScriptedStoreOptions> Shards { get; } = [];

    /// <summary>Which store has what; null where there is one.</summary>
    internal SiteLayout? Layout { get; set; }

    /// <summary>Maximum writes per commit. Default 64; 1 to 256.</summary>
    /// <remarks>Larger batches cost less per write, but a batch's first write waits for a longer script.</remarks>
    public int BatchSize { get; set; } = 64;

    /// <summary>Maximum bytes per commit, unless a single write is larger. Default 1 MiB.</summary>
    public int BatchBytes { get; set; } = 1 << 20;

    /// <summary>
    /// Whether one commit may hold writes of several partitions. Default true; never done on a store that reports being clustered.
    /// </summary>
    /// <remarks>Set it to false for a cluster behind a proxy that hides it, where a script's keys must carry one hash tag and the server
    /// refuses others.</remarks>
    public bool ScriptsSpanPartitions { get; set; } = true;

    /// <summary>Maximum queued writes per partition; more are shed. Default 4,096.</summary>
    public int QueueLength { get; set; } = 4096;

    /// <summary>
    /// Maximum grains per partition waiting to be shipped; beyond that, writes to other grains are shed. Default 10,000; at least 1.
    /// </summary>
    /// <remarks>Bounds the cost of a hub outage and the backlog after it. Grains already waiting can still be written.</remarks>
    public int MaxDirtyGrains { get; set; } = 10_000;

    /// <summary>Maximum parked events per partition; beyond that the partition waits. Default 1,000; at least 1.</summary>
    public int MaxParked { get; set; } = 1_000;

    /// <summary>
    /// Maximum conflicts listed per partition; a new one evicts the oldest, and evictions are counted. Default 65,536; at least 1.
    /// </summary>
    public int MaxConflicts { get; set; } = 65_536;

    /// <summary>The same options for another store.</summary>
    internal ReplicatedStoreOptions For(ScriptedStoreOptions connection)
    {
        var options = (ReplicatedStoreOptions)MemberwiseClone();
        options.Connection = connection;
        return options;
    }
}
