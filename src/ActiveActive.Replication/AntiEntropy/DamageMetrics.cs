using System.Diagnostics.Metrics;

namespace ActiveActive.Replication;

/// <summary>
/// Counts states found damaged in the store. Observable, so that both series exist from the start: the first damage needs a baseline to
/// show as a rise.
/// </summary>
/// <remarks>One meter per process: if several silos share a process, an observable value would vanish for all when the first one
/// stops.</remarks>
internal static class DamageMetrics
{
    private static readonly Meter Meter = new(ReplicationMetrics.MeterName);
    private static long _mended;
    private static long _unreadable;

    static DamageMetrics() => Meter.CreateObservableCounter("activeactive.replication.damaged", Read, "{state}",
        "Damaged grain states found in the store, by outcome: mended, unreadable (no other copy was available).");

    /// <summary>Starts publishing the values.</summary>
    public static void Begin()
    {
    }

    public static void Mended() => Interlocked.Increment(ref _mended);

    public static void Unreadable() => Interlocked.Increment(ref _unreadable);

    private static Measurement<long>[] Read() =>
    [
        new(Interlocked.Read(ref _mended), new KeyValuePair<string, object?>("outcome", "mended")),
        new(Interlocked.Read(ref _unreadable), new KeyValuePair<string, object?>("outcome", "unreadable")),
    ];
}
