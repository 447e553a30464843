using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc />
internal sealed class MemoryInspection(MemorySession store) : IStrongInspection
{
    public bool SpansGroups => true;

    public Task<bool> IsUsedAsync(CancellationToken cancellationToken) =>
        store.ReadAsync(data => data.Strong.Mark.Length > 0 || data.Strong.Probes.Count > 0, cancellationToken);

    public Task<string> ReadMarkAsync(CancellationToken cancellationToken) => store.ReadAsync(data => data.Strong.Mark, cancellationToken);

    public Task<LogLook?[]> ReadLogsAsync(int first, long[] known, int bytes, CancellationToken cancellationToken) => store.ReadAsync(
        data => known.Select((after, i) => data.Strong.Groups.LookAt(new(first + i), group => LookAt(group, after))).ToArray(),
        cancellationToken);

    public IAsyncEnumerable<IEnumerable<BackupRecord>> ReadCellsAsync(
        GroupId group, string generation, CancellationToken cancellationToken) =>
        ReadAsync(group, cells => cells.Cells.Values.Select(cell => StrongRecords.Cell(group.Value, cell)));

    public IAsyncEnumerable<IEnumerable<BackupRecord>> ReadBatchesAsync(
        GroupId group, string generation, long upTo, CancellationToken cancellationToken) => ReadAsync(group, cells =>
            cells.Changes(0, upTo, int.MaxValue).Batches.Where(batch => batch.Records.Count > 0).Select(batch => StrongRecords.Batch(
                group.Value, batch.Place, batch.Records.Select(record => (StoredRecord.Encode(record.Key), record.Value.ToArray())))));

    public Task<LogReply> FenceAsync(GroupId group, StoreRequest fence, CancellationToken cancellationToken) =>
        new MemoryStrongData(store).ExecuteAsync(group, fence, fence.StoreIncarnation, cancellationToken);

    public ValueTask DisposeAsync() => store.DisposeAsync();

    private static LogLook LookAt(StoredGroup group, long after)
    {
        var log = group.Log.Copy();
        return new(
            group.Standing.Incarnation, group.Log.FenceEpoch, $"{group.Installs}", group.Log.IsReceiving, log.Base, log.Committed, log.Last,
            [.. log.Entries.Where(entry => entry.Sequence > after)])
        {
            IsFormatTwo = group.Standing.IsFormatTwo,
        };
    }

    private async IAsyncEnumerable<IEnumerable<BackupRecord>> ReadAsync(GroupId group, Func<CellSet, IEnumerable<BackupRecord>> read)
    {
        yield return await store.ReadAsync(data => data.Strong.Groups.LookAt(group, found => read(found.Current).ToArray()) ?? [])
            .ConfigureAwait(false);
    }
}
