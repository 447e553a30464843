using System.Runtime.CompilerServices;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <inheritdoc cref="IOperationTable"/>
internal sealed class RedisOperations(PartitionedStore store) : IOperationTable
{
    private const int PagesAtOnce = 16;
    private const int PagesListedAtOnce = 64;

    private static readonly RedisValue[] RingHead = ["on", "oa", "ol"];

    private static readonly StoreScript Archive = CountedScript("operations-archive");
    private static readonly StoreScript ExpirePage = Script("operations-expire");
    private static readonly StoreScript ExpireSlots = Script("grain-expire");

    public static StoreScript[] Scripts => [Archive, ExpirePage, ExpireSlots];

    public async Task<OperationSlot[]> FindAsync(
        int partition, UInt128 grain, IReadOnlyList<UInt128> operations, CancellationToken cancellationToken)
    {
        var values = await store.Redis.ReadAsync(
            store.Keys.Archive(partition), [.. operations.Select(operation => ArchivePage.FieldOf(grain, operation))], cancellationToken)
            .ConfigureAwait(false);
        List<OperationSlot>? found = null;
        for (var i = 0; i < values.Length; i++)
            if (ArchivePage.Read(operations[i], values[i]) is { } slot) (found ??= []).Add(slot);
        return found?.ToArray() ?? [];
    }

    public async Task<bool> ArchiveAsync(int partition, string incarnation, UInt128 grain, long mark, OperationSlot[] operations)
    {
        var arguments = new RedisValue[2 + (2 * operations.Length) + CountArguments];
        (arguments[0], arguments[1]) = (incarnation, ArchivePage.Of(grain, mark, operations).Encode());
        for (var i = 0; i < operations.Length; i++)
            (arguments[2 + (2 * i)], arguments[3 + (2 * i)]) =
                (ArchivePage.FieldOf(grain, operations[i].Operation), ArchivePage.ValueOf(operations[i]));
        RedisKey[] keys = [store.Partitions[partition].Head, store.Keys.Archive(partition), store.Keys.ArchivePages(partition), default];
        return await store.WriteAsync(Archive, partition, isCommit: false, keys, arguments, default).ConfigureAwait(false) is not null;
    }

    public async IAsyncEnumerable<(UInt128 Grain, long Mark, OperationSlot[] Operations)> ListAsync(
        int partition, IReadOnlyDictionary<UInt128, long> marks, long since, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        IReadOnlyList<string> texts = [];
        do
        {
            var after = texts.Count == 0 ? ArchivePage.Start(since) : texts[^1];
            texts = await store.Redis.ReadRangeAsync(store.Keys.ArchivePages(partition), after, PagesListedAtOnce, null, cancellationToken)
                .ConfigureAwait(false);
            ArchivePage[] pages =
                [.. texts.Select(ArchivePage.Decode).OfType<ArchivePage>().Where(page => page.Mark <= marks.GetValueOrDefault(page.Grain))];
            var found = await Task.WhenAll(pages.Select(page => FindAsync(partition, page.Grain, page.Operations, cancellationToken)))
                .ConfigureAwait(false);
            // One that was applied again after it had expired belongs to a later page.
            foreach (var (page, operations) in pages.Zip(found))
                yield return (page.Grain, page.Mark, Array.FindAll(operations, slot => slot.At <= page.Newest));
        }
        while (texts.Count == PagesListedAtOnce);
    }

    public async Task ExpireArchiveAsync(int partition, long before, CancellationToken cancellationToken)
    {
        RedisKey[] keys = [store.Keys.Archive(partition), store.Keys.ArchivePages(partition)];
        IReadOnlyList<string> pages = [];
        do
        {
            pages = await store.Redis.ReadRangeAsync(
                keys[1], pages.Count == 0 ? "" : pages[^1], PagesAtOnce, ArchivePage.Start(before), cancellationToken)
                .ConfigureAwait(false);
            await Task.WhenAll(pages.Select(text => store.AskAsync(ExpirePage, keys, [before, text, .. FieldsOf(text)], cancellationToken)))
                .ConfigureAwait(false);
        }
        while (pages.Count == PagesAtOnce);

        static IEnumerable<RedisValue> FieldsOf(string text) =>
            ArchivePage.Decode(text) is { } page ? page.Operations.Select(operation => ArchivePage.FieldOf(page.Grain, operation)) : [];
    }

    public Task ExpireRingsAsync(int partition, IReadOnlyList<string> grains, long before, CancellationToken cancellationToken) =>
        Task.WhenAll(grains.Select(grain => ExpireRingAsync(grain, before, cancellationToken)));

    private async Task ExpireRingAsync(string grain, long before, CancellationToken cancellationToken)
    {
        var head = await store.Redis.ReadAsync(grain, RingHead, cancellationToken).ConfigureAwait(false);
        if (head[0].IsNull) return;
        var filled = head[0].TryParse(out long count) && count is > 0 and < OperationMemory.Capacity
            ? (int)count : OperationMemory.Capacity;
        RedisValue[] names = [.. Enumerable.Range(0, filled).Select(GrainHash.OperationField)];
        var values = await store.Redis.ReadAsync(grain, names, cancellationToken).ConfigureAwait(false);
        var slots = names.Zip(values).Where(field => !field.Second.IsNull).ToList();
        var expired = slots.FindAll(field => !(OperationSlot.Decode(0, ((ReadOnlyMemory<byte>)field.Second).Span)?.At >= before));
        var portions = expired.Chunk(ArchivePage.MostOperations).ToList();
        // The counts go last and together. What is archived is older than the ring, so it has expired too.
        if (expired.Count == slots.Count) portions.Add([.. RingHead.Zip(head).Where(field => !field.Second.IsNull)]);
        foreach (var portion in portions)
        {
            var answer = await store.AskAsync(
                ExpireSlots, [grain], [.. portion.SelectMany(field => new[] { field.First, field.Second })], cancellationToken)
                .ConfigureAwait(false);
            if (answer?[0] != Ok) return;
        }
    }
}
