using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <inheritdoc cref="IDigestTable"/>
internal sealed class RedisDigests(PartitionedStore store, RedisGrains table) : IDigestTable
{
    private static readonly RedisValue[] DigestFields =
        ["r", .. Enumerable.Range(0, ReplicatedKeys.Buckets).Select(bucket => (RedisValue)ReplicatedKeys.BucketName(bucket))];

    private static readonly StoreScript Recount = Script("digests-count");
    private static readonly StoreScript Measure = Script("states-measure");

    public static StoreScript[] Scripts => [Recount, Measure];

    public async Task<long[]?> ReadAsync(int partition, CancellationToken cancellationToken)
    {
        var fields = await store.Redis.ReadAsync(store.Partitions[partition].Head, DigestFields, cancellationToken).ConfigureAwait(false);
        // A silo does not notice a restart if another silo has loaded the scripts since: it would trust the old digests and refuse the
        // new ones. Checked after the read, so that the server it finds is not older than the one that answered.
        await store.Redis.RecognizeAsync(cancellationToken).ConfigureAwait(false);
        return fields[0] == store.Redis.Server!.RunId ? Array.ConvertAll(fields[1..], GrainHash.Number) : null;
    }

    public async Task<(int Next, int Grains)> CountAsync(
        int partition, int first, int end, string run, CancellationToken cancellationToken)
    {
        var most = DigestStore.CountedAtOnce;
        while (true)
        {
            var (start, limit) = (store.Keys.BucketStart(partition, first), store.Keys.BucketStart(partition, end));
            var listed = await store.Redis.ReadRangeAsync(store.Partitions[partition].Grains, start, most, limit, cancellationToken)
                .ConfigureAwait(false);
            // The last bucket of a full page may continue on the next.
            var behind = listed.Count < most ? end : ReplicatedKeys.BucketOf(listed[^1]);
            if (behind == first)
            {
                most *= 2;
                continue;
            }

            RedisKey[] keys =
                [store.Partitions[partition].Head, store.Partitions[partition].Grains,
                    .. listed.TakeWhile(key => ReplicatedKeys.BucketOf(key) < behind).Select(key => (RedisKey)key)];
            RedisValue[] arguments =
                [store.Incarnation.Value, first, behind, start, store.Keys.BucketStart(partition, behind), store.BucketPlace,
                    behind == ReplicatedKeys.Buckets ? run : ""];
            RedisValue[]? answer;
            try
            {
                answer = await store.AskAsync(Recount, keys, arguments, cancellationToken).ConfigureAwait(false);
            }
            catch (StoreException error) when (error.InnerException is RedisServerException)
            {
                if (!await RenewAsync(partition, listed, cancellationToken).ConfigureAwait(false)) throw;
                continue;
            }

            if (answer is not null && answer[0] == Ok) return (behind, keys.Length - 2);
            // Grains were added meanwhile. That is less likely with fewer buckets.
            most = 1;
        }
    }

    public async Task<long[]> MeasureAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken) => Array.ConvertAll(
        await store.Redis.ReadAsync(Measure, [.. grains.Select(grain => (RedisKey)grain)], [], cancellationToken).ConfigureAwait(false),
        GrainHash.Number);

    /// <summary>Resets the grains whose metadata is unreadable: a single one would fail the whole count.</summary>
    /// <returns>Whether there was any.</returns>
    private async Task<bool> RenewAsync(int partition, IEnumerable<string> grains, CancellationToken cancellationToken)
    {
        var found = false;
        foreach (var grain in grains)
        {
            var version = (await store.Redis.ReadAsync(grain, VersionField, cancellationToken).ConfigureAwait(false))[0];
            if (version.IsNull || GrainHash.DigestIn(version) != GrainHash.Unreadable) continue;
            await table.RenewAsync(partition, store.Incarnation.Value, grain, cancellationToken).ConfigureAwait(false);
            var bucket = ReplicatedKeys.BucketOf(grain);
            await CountAsync(partition, bucket, bucket + 1, "", cancellationToken).ConfigureAwait(false);
            found = true;
        }

        return found;
    }
}
