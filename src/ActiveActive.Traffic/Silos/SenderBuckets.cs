using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Traffic;

/// <summary>
/// Chooses the connection over which an Orleans client sends a call. The client hashes grains into buckets and keeps a connection for
/// each; if a bucket has none that works, it takes the next one in turn. Here a bucket is lent another connection, but only while none of
/// its calls is under way, so that no call overtakes an earlier one to the same grain. Thread-safe.
/// </summary>
/// <param name="connections">The client's table. Its entries are only moved, never looked into.</param>
internal sealed class SenderBuckets(object?[] connections)
{
    private readonly Bucket?[] _buckets = new Bucket?[connections.Length];

    /// <summary>In place of a connection: the next one in turn.</summary>
    public static object Next { get; } = new();

    /// <summary>The bucket of a grain, as Orleans computes it.</summary>
    public int IndexOf(GrainId grain) => ClientInternals.BucketOf(grain, _buckets.Length);

    public object? ConnectionOf(int index) => connections[index];

    /// <summary>A call is about to be sent.</summary>
    /// <param name="index">Its bucket.</param>
    /// <param name="wanted">Null for the bucket's own connection: Orleans has placed other grains where that one leads.</param>
    /// <param name="now">A timestamp.</param>
    public void Enter(int index, object? wanted, long now)
    {
        var bucket = LazyInitializer.EnsureInitialized(ref _buckets[index], static () => new());
        lock (bucket)
        {
            if (bucket.Calls++ > 0 || now < bucket.BusyUntil || (wanted is null && !bucket.IsLent)) return;
            if (!bucket.IsLent) bucket.Own = connections[index];
            bucket.IsLent = wanted is not null;
            connections[index] = wanted == Next ? null : wanted ?? bucket.Own;
        }
    }

    /// <summary>The caller has stopped waiting.</summary>
    /// <param name="index">The call's bucket.</param>
    /// <param name="underWayUntil">Until when the call may yet arrive, if it had no answer.</param>
    public void Exit(int index, long underWayUntil = 0)
    {
        var bucket = _buckets[index]!;
        lock (bucket) (bucket.Calls, bucket.BusyUntil) = (bucket.Calls - 1, Math.Max(bucket.BusyUntil, underWayUntil));
    }

    private sealed class Bucket
    {
        public int Calls { get; set; }

        public long BusyUntil { get; set; }

        public bool IsLent { get; set; }

        public object? Own { get; set; }
    }
}
