using System.Net;
using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Server;

namespace ActiveActive.LocalBroker;

/// <summary>The command-line settings, and limits on everything a client can grow.</summary>
internal sealed record BrokerOptions
{
    /// <summary>Folder with everything the broker keeps; created when missing.</summary>
    public required string DataFolder { get; init; }

    /// <summary>Where to listen; port 0 takes a free one.</summary>
    public required IPEndPoint Listener { get; init; }

    /// <summary>Where to listen for clients of Azure Event Hubs; null for none.</summary>
    public IPEndPoint? AmqpListener { get; init; }

    /// <summary>Every hub's consumer groups besides <c>$Default</c>, for those clients.</summary>
    public IReadOnlyList<string> ConsumerGroups { get; init; } = [];

    /// <summary>The address advertised to clients behind a relay; null for the address they connected to.</summary>
    public DnsEndPoint? Advertised { get; init; }

    /// <summary>Topics created at startup if missing.</summary>
    public IReadOnlyList<TopicRequest> Topics { get; init; } = [];

    /// <summary>Settings of topics that have none of their own.</summary>
    public TopicSettings Defaults { get; init; } = new(RetentionMilliseconds: -1, RetentionBytes: 1L << 30, SegmentBytes: 64L << 20);

    public FsyncPolicy Fsync { get; init; } = FsyncPolicy.Interval;

    /// <summary>How often retention runs, and how often <see cref="FsyncPolicy.Interval"/> flushes at the latest.</summary>
    public TimeSpan HousekeepingPeriod { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Passwords by user name. When there is one, every connection must log in (SASL PLAIN).</summary>
    public IReadOnlyDictionary<string, string> Users { get; init; } = new Dictionary<string, string>();

    /// <summary>How much may be written; null for no limit.</summary>
    public ThroughputLimit? Throughput { get; init; }

    public int MaxConnections { get; init; } = 1024;

    public int MaxRequestBytes { get; init; } = 16 << 20;

    public int MaxBatchBytes { get; init; } = 4 << 20;

    /// <summary>Largest message from an Azure Event Hubs client, as in the standard tier.</summary>
    public int MaxMessageBytes { get; init; } = 1 << 20;

    /// <summary>The number of replica regions reported to those clients.</summary>
    public int Regions { get; init; } = 1;

    /// <summary>Upper bound of one fetch response (beyond a single larger batch).</summary>
    public int MaxFetchBytes { get; init; } = 8 << 20;

    public int MaxPartitions { get; init; } = 2048;

    public int MaxProducersPerPartition { get; init; } = 1024;

    /// <summary>A connection idle for this long is closed; before login, after a tenth of it.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>A topic asked for on the command line.</summary>
    internal sealed record TopicRequest(string Name, int Partitions, TopicSettings Settings);
}
