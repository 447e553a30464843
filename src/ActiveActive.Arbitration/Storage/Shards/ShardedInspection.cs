using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Reads each group from its own store. Unlike in one store, the logs of one read are of different moments.</summary>
/// <param name="stores">By number. They stay the caller's.</param>
/// <param name="numbers">The store of each group.</param>
internal sealed class ShardedInspection(IReadOnlyDictionary<int, IStrongInspection> stores, int[] numbers) : IStrongInspection
{
    public bool SpansGroups => stores.Values.All(store => store.SpansGroups);

    public Task<bool> IsUsedAsync(CancellationToken cancellationToken) => stores[0].IsUsedAsync(cancellationToken);

    public async Task<LogLook?[]> ReadLogsAsync(int first, long[] known, int bytes, CancellationToken cancellationToken)
    {
        var wanted = numbers[first..(first + known.Length)];
        var reads = wanted.Distinct().ToDictionary(store => store, store => stores[store].ReadLogsAsync(
            first, [.. known.Select((place, i) => wanted[i] == store ? place : StrongBackup.NoEntries)], bytes, cancellationToken));
        return await Task.WhenAll(wanted.Select(async (store, i) => (await reads[store].ConfigureAwait(false))[i])).ConfigureAwait(false);
    }

    public IAsyncEnumerable<IEnumerable<BackupRecord>> ReadCellsAsync(
        GroupId group, string generation, CancellationToken cancellationToken) =>
        stores[numbers[group.Value]].ReadCellsAsync(group, generation, cancellationToken);

    public IAsyncEnumerable<IEnumerable<BackupRecord>> ReadBatchesAsync(
        GroupId group, string generation, long upTo, CancellationToken cancellationToken) =>
        stores[numbers[group.Value]].ReadBatchesAsync(group, generation, upTo, cancellationToken);

    public Task<LogReply> FenceAsync(GroupId group, StoreRequest fence, CancellationToken cancellationToken) =>
        stores[numbers[group.Value]].FenceAsync(group, fence, cancellationToken);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
