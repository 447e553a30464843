using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>Reads the cells of many groups in one script: those that are asked for while others are under way. Thread-safe.</summary>
internal sealed class CellReads
{
    private const int ScriptsAtOnce = 2;

    /// <summary><see cref="StoreWindows"/> lets fewer wait.</summary>
    private static readonly StoreLaneBounds Bounds = new(BatchSize: 16, BatchBytes: int.MaxValue, QueueLength: 1 << 16, Partitions: 1);

    private readonly StoreLane<Read, RedisResult> _lane;
    private readonly StrongKeys _keys;

    public CellReads(ScriptedStore store, StrongKeys keys)
    {
        _keys = keys;
        _lane = new(
            async reads => (RedisResult[])(await store.QueryAsync(
                Script, [.. reads.SelectMany(read => read.Keys)], [.. reads.SelectMany(read => read.Arguments)], CancellationToken.None)
                .ConfigureAwait(false))!,
            Bounds, ScriptsAtOnce);
    }

    public static StoreScript Script { get; } = StoreScript.FromResource(typeof(CellReads).Assembly, "cells-get");

    /// <returns>Null if anything about it is unusual.</returns>
    public async Task<StoredCell?> TryReadAsync(
        GroupId group, StoreHolder holder, string generation, string name, CancellationToken cancellationToken)
    {
        var read = new Read(
            [_keys.Log(group), _keys.Cell(group, generation, name)], [holder.Incarnation, holder.Epoch.Value, holder.Nonce, generation]);
        var answer = await _lane.RunAsync(read).WaitAsync(cancellationToken).ConfigureAwait(false);
        return answer.Length < 0 ? null : answer.Length == 0 ? StoredCell.None(name) : RedisCells.Cell(name, (RedisResult[])answer!);
    }

    private readonly record struct Read(RedisKey[] Keys, RedisValue[] Arguments) : IStoreRequest
    {
        public int Partition => 0;

        public string Incarnation => "";

        public int Grains => 1;

        public int Bytes => 0;

        public string? Name => null;
    }
}
