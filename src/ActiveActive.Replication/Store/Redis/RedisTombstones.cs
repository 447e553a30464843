using System.Globalization;
using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <inheritdoc cref="ITombstoneTable"/>
/// <remarks>Retired lives are fields of the partition's hash: <c>rv</c> version, <c>ri</c> number of intervals, <c>ru</c> the version that
/// grains are to be told of. <c>r:1</c>, <c>r:2</c>… are the parts of the log, <c>rn</c> the last of them, <c>rf</c> the last that was
/// deleted, <c>rw</c> the weight added since. <c>rl</c> is the one value of format 1. When that has moved into the log, it is the byte 2,
/// which earlier releases refuse as an unknown format.</remarks>
internal sealed class RedisTombstones(PartitionedStore store) : ITombstoneTable
{
    private const byte MovedToLog = 2;

    private static readonly RedisValue[] HeadFields = ["i", "rv", "rl", "rf", "rn", "rw"];

    private static readonly StoreScript Retire = Script("lives-retire");
    private static readonly StoreScript Unmark = Script("graves-unmark");
    private static readonly StoreScript Told = Script("lives-told");
    private static readonly StoreScript Append = Script("lives-append");
    private static readonly StoreScript Trim = Script("lives-trim");

    public static StoreScript[] Scripts => [Retire, Unmark, Told, Append, Trim];

    public async Task<IReadOnlyList<(string Grain, long Since)>> ListOldestAsync(
        int partition, int most, CancellationToken cancellationToken) =>
        Timed(await store.Redis.ReadLowestAsync(store.Partitions[partition].Graves, most, cancellationToken).ConfigureAwait(false));

    public async Task<IReadOnlyList<(string Grain, long Since)>> ListLatestAsync(
        int partition, long until, int skip, int most, CancellationToken cancellationToken) =>
        Timed(await store.Redis.ReadHighestAsync(store.Partitions[partition].Graves, 0, until, skip, most, cancellationToken)
            .ConfigureAwait(false));

    public Task SettleAsync(
        int partition, string incarnation, IReadOnlyList<(string Grain, long Version)> living, IReadOnlyList<string> postponed,
        CancellationToken cancellationToken)
    {
        RedisKey[] keys = [store.Partitions[partition].Head, store.Partitions[partition].Graves, .. living.Select(g => (RedisKey)g.Grain)];
        RedisValue[] arguments =
            [incarnation, living.Count, .. living.Select(g => (RedisValue)g.Version), store.Time.GetUtcNow().ToUnixTimeMilliseconds(),
                .. postponed.Select(g => (RedisValue)g)];
        return store.RunAsync(Unmark, keys, arguments, cancellationToken);
    }

    public async Task<(long Version, string Untold)> ReadVersionAsync(int partition, CancellationToken cancellationToken)
    {
        var fields = await store.Redis.ReadAsync(store.Partitions[partition].Head, ["rv", "ru"], cancellationToken).ConfigureAwait(false);
        return (GrainHash.Number(fields[0]), fields[1].ToString());
    }

    public async Task<LivesPage> ReadLivesAsync(int partition, long after, int places, CancellationToken cancellationToken)
    {
        RedisValue[] names = [.. HeadFields, .. Enumerable.Range(1, places).Select(next => PartField(after + next))];
        var fields = await store.Redis.ReadAsync(store.Partitions[partition].Head, names, cancellationToken).ConfigureAwait(false);
        ReadOnlyMemory<byte> oneValue = fields[2];
        return new(
            fields[0].ToString(), GrainHash.Number(fields[1]), oneValue.Span is [MovedToLog] ? default : oneValue,
            GrainHash.Number(fields[3]), GrainHash.Number(fields[4]), GrainHash.Number(fields[5]),
            [.. fields.Skip(HeadFields.Length).Select(part => (byte[]?)part).OfType<byte[]>()]);
    }

    public async Task<bool> ReplaceLivesAsync(
        int partition, string incarnation, long version, byte[] lives, int intervals, bool areUntold,
        CancellationToken cancellationToken) =>
        await RunAsync(Retire, partition, [incarnation, version, lives, intervals, areUntold], cancellationToken).ConfigureAwait(false)
        is ["ok", _];

    public async Task<bool> AppendLivesAsync(
        int partition, string incarnation, byte[] part, AddedLives? added, CancellationToken cancellationToken) =>
        await RunAsync(
            Append, partition, added is null ? [incarnation, part] : [incarnation, part, added.Weight, added.Intervals, added.AreUntold],
            cancellationToken).ConfigureAwait(false) is ["ok"];

    public async Task TrimLivesAsync(int partition, StoredLives read, CancellationToken cancellationToken)
    {
        RedisValue[] trim = [read.Incarnation, read.LastPart, read.OneValue.IsEmpty ? RedisValue.EmptyString : read.OneValue];
        for (var isLeft = true; isLeft;)
            isLeft = await RunAsync(Trim, partition, trim, cancellationToken).ConfigureAwait(false) is ["ok", "1"];
    }

    public Task NoteToldAsync(int partition, string incarnation, string untold, CancellationToken cancellationToken) =>
        store.RunAsync(Told, [store.Partitions[partition].Head], [incarnation, untold], cancellationToken);

    private static RedisValue PartField(long place) => string.Create(CultureInfo.InvariantCulture, $"r:{place}");

    private Task<string[]?> RunAsync(StoreScript script, int partition, RedisValue[] arguments, CancellationToken cancellationToken) =>
        store.RunAsync(script, [store.Partitions[partition].Head], arguments, cancellationToken);
}
