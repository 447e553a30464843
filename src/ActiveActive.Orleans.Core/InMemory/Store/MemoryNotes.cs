using ActiveActive.Replication;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="INoteTables"/>
internal sealed class MemoryNotes(ReplicatedCalls store, ReplicatedStoreOptions options) : INoteTables
{
    public Task<bool?> ParkAsync(
        int partition, string incarnation, string id, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        store.WriteAsync<bool?>(incarnation, tables =>
        {
            var parked = tables.Partitions[partition].Parked;
            if (parked.Count < options.MaxParked) parked.TryAdd(id, content.ToArray());
            return parked.ContainsKey(id);
        }, cancellationToken);

    public Task UnparkAsync(int partition, string incarnation, string id, CancellationToken cancellationToken) =>
        store.WriteAsync(incarnation, tables => tables.Partitions[partition].Parked.Remove(id), cancellationToken);

    public Task<IReadOnlyList<string>> ListParkedAsync(int partition, CancellationToken cancellationToken) =>
        store.ListAsync(tables => tables.Partitions[partition].Parked.Keys, cancellationToken);

    public Task<byte[]?> ReadParkedAsync(int partition, string id, CancellationToken cancellationToken) =>
        store.CallAsync(tables => tables.Partitions[partition].Parked.GetValueOrDefault(id), cancellationToken);

    public Task<IReadOnlyList<ConflictMark>> ListConflictsAsync(int partition, long since, long until, int skip, int most) =>
        store.ListAsync(tables => tables.Partitions[partition].Conflicts.LatestFirst(until).TakeWhile(mark => mark.At >= since)
            .Skip(skip).Take(most).Select(mark => new ConflictMark(mark.At, partition, mark.Name)));

    public Task<IReadOnlyList<byte[]>> ReadConflictsAsync(string grain, int first, int count) => store.ListAsync(tables =>
        Enumerable.Range(first, count).Select(slot => tables.Grains.GetValueOrDefault(grain)?.Conflicts.GetValueOrDefault(slot))
            .OfType<byte[]>());

    public Task NoteReplayAsync(string conflict, long at, int most) => store.CallAsync(tables =>
    {
        tables.Replays.Set(conflict, at);
        return tables.Replays.KeepLatest(most);
    });

    public Task<IReadOnlyList<(string Conflict, long At)>> ReadReplaysAsync(int most) =>
        store.ListAsync<(string, long)>(tables => tables.Replays.OldestFirst.Take(most));

    public Task<Dictionary<string, string>> ReadAsync(Register register, CancellationToken cancellationToken) => store.CallAsync(
        tables => tables.Registers.Where(row => row.Key.Register == register).ToDictionary(row => row.Key.Name, row => row.Value),
        cancellationToken);

    public Task<string> RegisterAsync(Register register, string name, string value, bool isNew, CancellationToken cancellationToken) =>
        store.CallAsync(
            tables => tables.Registers[(register, name)] = isNew ? tables.Registers.GetValueOrDefault((register, name), value) : value,
            cancellationToken);
}
