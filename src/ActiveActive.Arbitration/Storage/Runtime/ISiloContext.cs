using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>What all of strong state may know of its silo. None of it depends on who owns what. Thread-safe.</summary>
internal interface ISiloContext
{
    SiteId Site { get; }

    string Silo { get; }

    StrongStateOptions Options { get; }

    int Groups { get; }

    AffinityRule Affinity { get; }

    TimeProvider Clock { get; }

    /// <summary>The present on this process's monotonic clock.</summary>
    MonotonicTime Now { get; }

    StrongMetrics Metrics { get; }

    WaitingWork Waiting { get; }

    Pacer Pacer { get; }

    ExportPause Export { get; }

    GroupId GroupOf(GrainId grain);
}
