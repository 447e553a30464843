using System.Runtime.CompilerServices;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="IOperationTable"/>
internal sealed class MemoryOperations(ReplicatedCalls store) : IOperationTable
{
    public Task<OperationSlot[]> FindAsync(
        int partition, UInt128 grain, IReadOnlyList<UInt128> operations, CancellationToken cancellationToken) => store.CallAsync(tables =>
        {
            var archive = tables.Partitions[partition].Archive;
            return operations.Select(operation => (grain, operation)).Where(archive.ContainsKey).Select(key => archive[key].Slot).ToArray();
        }, cancellationToken);

    public Task<bool> ArchiveAsync(int partition, string incarnation, UInt128 grain, long mark, OperationSlot[] operations) =>
        store.ChangeAsync(incarnation, tables =>
        {
            var archive = tables.Partitions[partition].Archive;
            // One that is only copied again keeps its lowest mark: a backup that has seen that mark needs it.
            foreach (var slot in operations)
                if (!archive.TryGetValue((grain, slot.Operation), out var known) || known.Slot.At < slot.At
                    || (known.Slot.At == slot.At && known.Mark > mark)) archive[(grain, slot.Operation)] = (mark, slot with { Slot = 0 });
        });

    public async IAsyncEnumerable<(UInt128 Grain, long Mark, OperationSlot[] Operations)> ListAsync(
        int partition, IReadOnlyDictionary<UInt128, long> marks, long since, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var pages =
            from row in await store.ListAsync(tables => tables.Partitions[partition].Archive, cancellationToken).ConfigureAwait(false)
            where row.Value.Mark <= marks.GetValueOrDefault(row.Key.Grain, long.MinValue) && row.Value.Slot.At >= since
            group row.Value.Slot by row.Key.Grain into grain
            from page in grain.Chunk(ArchivePage.MostOperations)
            select (grain.Key, marks[grain.Key], page);
        foreach (var page in pages) yield return page;
    }

    public Task ExpireArchiveAsync(int partition, long before, CancellationToken cancellationToken) =>
        store.CallAsync(tables => tables.Partitions[partition].Archive.RemoveAll(row => row.Value.Slot.At < before), cancellationToken);

    public Task ExpireRingsAsync(int partition, IReadOnlyList<string> grains, long before, CancellationToken cancellationToken) =>
        store.CallAsync(tables =>
        {
            foreach (var grain in grains) tables.Grains.GetValueOrDefault(grain)?.ExpireOperations(before);
            return true;
        }, cancellationToken);
}
