using System.ComponentModel;

namespace ActiveActive.Protocol.Replication;

/// <summary>Bounds of one <see cref="PartitionComparison"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ComparisonLimits
{
    /// <summary>The defaults.</summary>
    public static ComparisonLimits Default { get; } = new();

    /// <summary>Differences held at once, about 200 bytes each; the rest are handled later. Default 4,096.</summary>
    public int MaxDifferences { get; init; } = 4096;

    /// <summary>Buckets examined at once. Default 32.</summary>
    public int BucketsAtOnce { get; init; } = 32;

    /// <summary>Grains exchanged at once. Default 64.</summary>
    public int GrainsAtOnce { get; init; } = 64;
}

/// <summary>What a <see cref="PartitionComparison"/> counts as a difference.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ComparisonScope
{
    /// <summary>Any current difference: data is known to be missing, or somebody asked.</summary>
    Everything = 0,

    /// <summary>Only differences that are identical in two checks further apart than the lag; the rest are writes in flight.</summary>
    Lasting = 1,
}

/// <summary>
/// Rate-limits repairs in grains and bytes per second, so that callers do not notice them. Work is paid for afterwards by waiting: a large
/// step delays the next. Pure; time is an argument.
/// </summary>
/// <param name="grainsPerSecond">Grains a second; above 0.</param>
/// <param name="bytesPerSecond">Bytes a second; above 0.</param>
/// <remarks>Not thread-safe.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RepairBudget(int grainsPerSecond, long bytesPerSecond)
{
    private TimeSpan _paidUntil;

    /// <summary>Records work done.</summary>
    /// <param name="grains">Grains read, written or compared.</param>
    /// <param name="bytes">Bytes transferred.</param>
    /// <param name="now">Monotonic time.</param>
    /// <returns>How long to wait before the next step. Idle time earns no credit.</returns>
    public TimeSpan Spend(int grains, long bytes, TimeSpan now)
    {
        var cost = TimeSpan.FromSeconds(Math.Max((double)grains / grainsPerSecond, (double)bytes / bytesPerSecond));
        _paidUntil = (_paidUntil > now ? _paidUntil : now) + cost;
        return _paidUntil - now;
    }
}
