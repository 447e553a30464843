using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <summary>The archive of operations that have left their grains' rings, and the expiry of both (S5).</summary>
/// <remarks>Every method throws <see cref="StoreException"/> if the store does not answer, and is safe to retry.</remarks>
internal sealed class OperationStore(PartitionedStore store)
{
    private const int PagesAtOnce = 16;
    private const int GrainsAtOnce = 64;

    private static readonly StoreScript Archive = CountedScript("operations-archive");
    private static readonly StoreScript ExpirePage = Script("operations-expire");
    private static readonly StoreScript ExpireSlots = Script("grain-expire");
    private static readonly RedisValue[] RingHead = ["on", "oa", "ol"];

    public static StoreScript[] Scripts => [Archive, ExpirePage, ExpireSlots];

    /// <summary>Those of a grain's operations that the archive has, expired or not.</summary>
    public static async Task<OperationSlot[]> FindAsync(
        ScriptedStore redis, RedisKey archive, UInt128 grain, IReadOnlyList<UInt128> operations, CancellationToken cancellationToken)
    {
        var values = await redis.ReadAsync(
            archive, [.. operations.Select(operation => ArchivePage.FieldOf(grain, operation))], cancellationToken).ConfigureAwait(false);
        List<OperationSlot>? found = null;
        for (var i = 0; i < values.Length; i++)
            if (ArchivePage.Read(operations[i], values[i]) is { } slot) (found ??= []).Add(slot);
        return found?.ToArray() ?? [];
    }

    /// <summary>The same, by the grain's hash.</summary>
    public Task<OperationSlot[]> FindAsync(int partition, string grain, IReadOnlyList<UInt128> operations) =>
        FindAsync(store.Redis, store.Keys.Archive(partition), ArchivePage.DigestOf(grain), operations, default);

    /// <summary>Copies durable operations of a grain to the archive; false if the incarnation has ended.</summary>
    public async Task<bool> ArchiveAsync(int partition, string incarnation, UInt128 grain, long mark, IEnumerable<OperationSlot> operations)
    {
        var answers = await Task.WhenAll(operations.Chunk(ArchivePage.MostOperations).Select(page =>
        {
            var arguments = new RedisValue[2 + (2 * page.Length) + WriteCounts.Arguments];
            (arguments[0], arguments[1]) = (incarnation, ArchivePage.Of(grain, mark, page).Encode());
            for (var i = 0; i < page.Length; i++)
                (arguments[2 + (2 * i)], arguments[3 + (2 * i)]) =
                    (ArchivePage.FieldOf(grain, page[i].Operation), ArchivePage.ValueOf(page[i]));
            RedisKey[] keys =
                [store.Partitions[partition].Head, store.Keys.Archive(partition), store.Keys.ArchivePages(partition), default];
            return store.WriteAsync(Archive, partition, isCommit: false, keys, arguments, default);
        })).ConfigureAwait(false);
        return Array.TrueForAll(answers, answer => answer is not null);
    }

    /// <summary>Removes from a partition's archive what was applied before a time, in ms of Unix time.</summary>
    public async Task ExpireArchiveAsync(int partition, long before, CancellationToken cancellationToken = default)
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

    /// <summary>Removes what was applied before a time from the rings of the grains in some buckets.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="buckets">The first bucket, and the one after the last.</param>
    /// <param name="before">In ms of Unix time.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task ExpireRingsAsync(
        int partition, (int First, int End) buckets, long before, CancellationToken cancellationToken = default)
    {
        var (after, end) = (store.Keys.BucketStart(partition, buckets.First), store.Keys.BucketStart(partition, buckets.End));
        while (true)
        {
            var grains = await store.Redis.ReadRangeAsync(store.Partitions[partition].Grains, after, GrainsAtOnce, end, cancellationToken)
                .ConfigureAwait(false);
            await Task.WhenAll(grains.Select(grain => ExpireRingAsync(grain, before, cancellationToken))).ConfigureAwait(false);
            if (grains.Count < GrainsAtOnce) return;
            after = grains[^1];
        }
    }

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
