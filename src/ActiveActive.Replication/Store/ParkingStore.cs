using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <summary>Other sites' events that cannot be applied now, set aside so that the rest can proceed.</summary>
internal sealed class ParkingStore(PartitionedStore store)
{
    private static readonly StoreScript Park = Script("event-park");
    private static readonly StoreScript Unpark = Script("event-unpark");

    public static StoreScript[] Scripts => [Park, Unpark];

    /// <summary>Keeps an event that cannot be applied.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="id">Names it; the same event has the same id.</param>
    /// <param name="content">The event and the reason, encoded.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>False when the limit of parked events is reached: the partition has to wait.</returns>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public async Task<bool> ParkAsync(int partition, string id, ReadOnlyMemory<byte> content, CancellationToken cancellationToken = default)
    {
        RedisKey[] keys = [store.Keys.Partition(partition), store.Keys.Parked(partition)];
        var answer = await store.RunAsync(Park, keys, [store.Incarnation.Value, id, content, store.Options.MaxParked], cancellationToken)
            .ConfigureAwait(false)
            ?? await store.RunAsync(Park, keys, [store.Incarnation.Value, id, content, store.Options.MaxParked], cancellationToken)
                .ConfigureAwait(false);
        return answer is ["ok", ..];
    }

    /// <summary>Forgets a parked event.</summary>
    public Task UnparkAsync(int partition, string id, CancellationToken cancellationToken = default) =>
        store.RunAsync(
            Unpark, [store.Keys.Partition(partition), store.Keys.Parked(partition)], [store.Incarnation.Value, id], cancellationToken);

    /// <summary>The parked events of a partition, by id.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<(string Id, ReadOnlyMemory<byte> Content)>> ReadAsync(
        int partition, CancellationToken cancellationToken = default)
    {
        var entries = await store.Redis.ReadAllAsync(store.Keys.Parked(partition), cancellationToken).ConfigureAwait(false);
        return [.. entries.Select(e => ((string)e.Name!, (ReadOnlyMemory<byte>)e.Value)).OrderBy(e => e.Item1, StringComparer.Ordinal)];
    }

    /// <summary>
    /// Ids of the parked events of a partition, in ordinal order; at most <see cref="ReplicatedStoreOptions.MaxParked"/>.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<string>> ListAsync(int partition, CancellationToken cancellationToken = default)
    {
        var names = await store.Redis.ReadFieldNamesAsync(store.Keys.Parked(partition), cancellationToken).ConfigureAwait(false);
        return [.. names.Select(n => (string)n!).Order(StringComparer.Ordinal)];
    }

    /// <summary>One parked event; null when there is none of that id.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<ReadOnlyMemory<byte>?> ReadAsync(int partition, string id, CancellationToken cancellationToken = default)
    {
        var value = (await store.Redis.ReadAsync(store.Keys.Parked(partition), [id], cancellationToken).ConfigureAwait(false))[0];
        // Untyped, null would convert to an array and then to an empty memory.
        return value.IsNull ? default(ReadOnlyMemory<byte>?) : (ReadOnlyMemory<byte>)value;
    }
}
