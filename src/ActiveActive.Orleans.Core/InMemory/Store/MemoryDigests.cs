using ActiveActive.Replication;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="IDigestTable"/>
internal sealed class MemoryDigests(ReplicatedCalls store, ReplicatedKeys keys) : IDigestTable
{
    public Task<long[]?> ReadAsync(int partition, CancellationToken cancellationToken) =>
        store.CallAsync<long[]?>(tables => [.. tables.Partitions[partition].Digests], cancellationToken);

    public Task<(int Next, int Grains)> CountAsync(int partition, int first, int end, string run, CancellationToken cancellationToken) =>
        store.CallAsync(tables =>
        {
            var (counted, bucket, grains) = (tables.Partitions[partition], first, 0);
            for (; bucket < end && grains < DigestStore.CountedAtOnce; bucket++)
            {
                string[] names = [.. counted.KeysBetween(keys.BucketStart(partition, bucket), keys.BucketStart(partition, bucket + 1))];
                counted.Digests[bucket] = names.Sum(name => tables.Grains[name].Head.Digest);
                grains += names.Length;
            }

            return (bucket, grains);
        }, cancellationToken);

    public Task<long[]> MeasureAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken) => store.CallAsync<long[]>(
        tables => [.. grains.Select(grain => tables.Grains.GetValueOrDefault(grain)?.Head.State.Length ?? 0L)], cancellationToken);
}
