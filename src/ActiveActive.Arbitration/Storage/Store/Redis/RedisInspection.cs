using System.Globalization;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <inheritdoc cref="IStrongInspection"/>
internal sealed class RedisInspection(ScriptedStore store, StrongKeys keys) : IStrongInspection
{
    private const int HeadFields = 8;

    public bool SpansGroups => !store.IsClustered;

    public async Task<bool> IsUsedAsync(CancellationToken cancellationToken) =>
        await store.CountFieldsAsync(keys.Store, cancellationToken).ConfigureAwait(false) > 0;

    public async Task<string> ReadMarkAsync(CancellationToken cancellationToken) =>
        (await store.ReadAsync(keys.Store, ["i"], cancellationToken).ConfigureAwait(false))[0].ToString();

    public async Task<LogLook?[]> ReadLogsAsync(int first, long[] known, int bytes, CancellationToken cancellationToken)
    {
        RedisKey[] logs = [.. Enumerable.Range(first, known.Length).Select(group => keys.Log(new(group)))];
        var answer = await store.ReadAsync(StrongBackup.Script, logs, [.. known, bytes], cancellationToken).ConfigureAwait(false);
        var (looks, at) = (new LogLook?[known.Length], 0);
        for (var i = 0; i < looks.Length; i++)
        {
            var head = answer.AsSpan(at, HeadFields);
            var (from, entries) = (Math.Max(known[i], Number(head[4])), new LogEntry[(int)head[7]]);
            for (var k = 0; k < entries.Length; k++) entries[k] = GroupLogStore.Decode((byte[])answer[at + HeadFields + k]!, from + 1 + k);
            at += HeadFields + entries.Length;
            if (head[0].IsNullOrEmpty) continue;
            var life = GroupLogStore.IncarnationIn(head[0].ToString());
            looks[i] = new LogLook(
                life, new Epoch(Number(head[1])), head[2].ToString(), head[3] == "1", Number(head[4]), Number(head[5]), Number(head[6]),
                entries)
            {
                IsFormatTwo = head[0] != life,
            };
        }

        return looks;
    }

    public IAsyncEnumerable<IEnumerable<BackupRecord>> ReadCellsAsync(
        GroupId group, string generation, CancellationToken cancellationToken) =>
        new GroupPages(store, keys, group, generation).CellsAsync(cancellationToken);

    public IAsyncEnumerable<IEnumerable<BackupRecord>> ReadBatchesAsync(
        GroupId group, string generation, long upTo, CancellationToken cancellationToken) =>
        new GroupPages(store, keys, group, generation).BatchesAsync(upTo, cancellationToken);

    public Task<LogReply> FenceAsync(GroupId group, StoreRequest fence, CancellationToken cancellationToken) =>
        new GroupLogStore(store, keys).ExecuteAsync(group, fence, fence.StoreIncarnation, cancellationToken);

    public ValueTask DisposeAsync() => store.DisposeAsync();

    private static long Number(RedisValue value) => value.IsNullOrEmpty ? 0 : long.Parse(value.ToString(), CultureInfo.InvariantCulture);
}
