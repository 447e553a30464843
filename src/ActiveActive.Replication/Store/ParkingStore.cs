using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Other sites' events that cannot be applied now, set aside so that the rest can proceed.</summary>
internal sealed class ParkingStore(ConnectedStore store)
{
    /// <summary>Keeps an event that cannot be applied.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="id">Names it; the same event has the same id.</param>
    /// <param name="content">The event and the reason, encoded.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>False when the limit of parked events is reached: the partition has to wait.</returns>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task<bool> ParkAsync(int partition, string id, ReadOnlyMemory<byte> content, CancellationToken cancellationToken = default) =>
        store.CallAsync(partition, async shard =>
            await shard.Data.Notes.ParkAsync(partition, shard.Incarnation.Value, id, content, cancellationToken).ConfigureAwait(false)
            ?? await shard.Data.Notes.ParkAsync(partition, shard.Incarnation.Value, id, content, cancellationToken).ConfigureAwait(false)
            ?? false, PartitionNeed.Notes);

    /// <summary>Forgets a parked event.</summary>
    public Task UnparkAsync(int partition, string id, CancellationToken cancellationToken = default) =>
        store.RunAsync(partition, shard => shard.Data.Notes.UnparkAsync(
            partition, shard.Incarnation.Value, id, cancellationToken), PartitionNeed.Notes);

    /// <summary>The parked events of a partition, by id.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<(string Id, ReadOnlyMemory<byte> Content)>> ReadAsync(
        int partition, CancellationToken cancellationToken = default)
    {
        var parked = new List<(string, ReadOnlyMemory<byte>)>();
        foreach (var id in await ListAsync(partition, cancellationToken).ConfigureAwait(false))
            if (await ReadAsync(partition, id, cancellationToken).ConfigureAwait(false) is { } content) parked.Add((id, content));
        return parked;
    }

    /// <summary>
    /// Ids of the parked events of a partition, in ordinal order; at most <see cref="ReplicatedStoreOptions.MaxParked"/>.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<string>> ListAsync(int partition, CancellationToken cancellationToken = default) =>
        [.. (await store.CallAsync(partition, shard => shard.Data.Notes.ListParkedAsync(
            partition, cancellationToken)).ConfigureAwait(false)).Order(StringComparer.Ordinal)];

    /// <summary>One parked event; null when there is none of that id.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<ReadOnlyMemory<byte>?> ReadAsync(int partition, string id, CancellationToken cancellationToken = default)
    {
        var value = await store.CallAsync(
            partition, shard => shard.Data.Notes.ReadParkedAsync(partition, id, cancellationToken)).ConfigureAwait(false);
        // Untyped, null would convert to an array and then to an empty memory.
        return value is null ? default(ReadOnlyMemory<byte>?) : (ReadOnlyMemory<byte>)value;
    }
}
