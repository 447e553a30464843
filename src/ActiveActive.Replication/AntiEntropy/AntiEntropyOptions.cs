namespace ActiveActive.Replication;

/// <summary>How the sites are compared and differences are repaired.</summary>
public sealed class AntiEntropyOptions
{
    /// <summary>How often each partition is routinely compared with each other site. Default 1 min; 1 s to 1 day.</summary>
    /// <remarks>Costs 16 bytes per partition while nothing is written. Data known to be missing never waits for this period.</remarks>
    public TimeSpan Period { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// A difference that persists this long is not a write in flight. Default 5 s; 100 ms to 10 min. Should exceed the lag under load.
    /// </summary>
    public TimeSpan SettleTime { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Partitions one silo compares at once. Default 4; 1 to 64.</summary>
    public int PartitionsAtOnce { get; set; } = 4;

    /// <summary>Maximum grains one silo exchanges per second. Default 5,000; 1 to 1,000,000.</summary>
    /// <remarks>A higher rate fills an empty site sooner but leaves less for callers. A grain that is only compared counts as
    /// 1/16.</remarks>
    public int GrainsPerSecond { get; set; } = 5_000;

    /// <summary>Maximum bytes one silo exchanges per second. Default 16 MiB; 64 KiB to 1 GiB.</summary>
    public long BytesPerSecond { get; set; } = 16 << 20;

    /// <summary>
    /// Maximum states one silo reads per second to find damage, or to recount digests after its store has restarted. Default 2,000; 1 to
    /// 1,000,000.
    /// </summary>
    /// <remarks>A state whose digest is only recounted counts as 1/16. The other site reads as much to answer. A lower rate finds damage
    /// later, and delays the first comparison after a restart.</remarks>
    public int ScrubStatesPerSecond { get; set; } = 2_000;

    /// <summary>Maximum bytes of states one silo reads per second for the same. Default 8 MiB; 64 KiB to 1 GiB.</summary>
    public long ScrubBytesPerSecond { get; set; } = 8 << 20;

    /// <summary>Maximum tombstones one silo collects per second. Default 10,000; 1 to 1,000,000.</summary>
    /// <remarks>If grains are emptied faster than this for long, tombstones pile up. Each costs about two writes in every site.</remarks>
    public int TombstonesPerSecond { get; set; } = 10_000;
}
