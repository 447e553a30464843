using System.Diagnostics.Metrics;
using System.Globalization;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>
/// What all features of <see cref="ReplicatedStore"/> share: the connection, the keys of each partition, and the rule that a script runs
/// only under the current incarnation (G5). Thread-safe.
/// </summary>
internal sealed class PartitionedStore(
    ScriptedStore redis, IncarnationAdmission admission, ReplicatedKeys keys, ReplicatedStoreOptions options, TimeProvider time)
{
    /// <summary>Partitions that one script reads: a tenth of a millisecond, during which other calls wait.</summary>
    public const int ReadAtOnce = 32;

    public static readonly RedisValue Ok = "ok";

    /// <summary>The field of a grain's hash with its version, the name of its last write, its schema and its digest.</summary>
    public static readonly RedisValue[] VersionField = ["v"];

    /// <summary>Whether each partition needs scripts of its own, as on a clustered Redis.</summary>
    private readonly bool _isSplit = redis.IsClustered || !options.ScriptsSpanPartitions;

    private readonly RedisKey[] _writeCounts = [.. Enumerable.Range(0, ReplicatedKeys.Partitions).Select(keys.WriteCounts)];

    public ScriptedStore Redis => redis;

    public IncarnationAdmission Admission => admission;

    public StoreIncarnation Incarnation => admission.Current;

    public ReplicatedKeys Keys => keys;

    public ReplicatedStoreOptions Options => options;

    public TimeProvider Time => time;

    public int BucketPlace { get; } = keys.BucketPlace;

    public PartitionKeys[] Partitions { get; } = [.. Enumerable.Range(0, ReplicatedKeys.Partitions)
        .Select(p => new PartitionKeys(keys.Partition(p), keys.Dirty(p), keys.Grains(p), keys.Graves(p), keys.Parked(p)))];

    public static StoreScript Script(string name) => StoreScript.FromResource(typeof(PartitionedStore).Assembly, name);

    /// <summary>A script for <see cref="WriteAsync"/>.</summary>
    public static StoreScript CountedScript(string name) => new(name, Script("write-counts").Text + Script(name).Text);

    public static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>The lanes that batch one kind of request: one for all partitions, or one each where a script cannot span them.</summary>
    /// <param name="run">Runs a batch.</param>
    /// <param name="batchSize">Most grains in one script.</param>
    /// <param name="atOnce">Scripts in flight in a lane that all partitions share.</param>
    /// <param name="batchSizes">Records the size of each batch.</param>
    public StoreLane<TRequest, TAnswer>[] Lanes<TRequest, TAnswer>(
        Func<IReadOnlyList<TRequest>, Task<IReadOnlyList<TAnswer>>> run, int batchSize, int atOnce = 1, Histogram<int>? batchSizes = null)
        where TRequest : struct, IStoreRequest
    {
        var bounds = new StoreLaneBounds(batchSize, options.BatchBytes, options.QueueLength, ReplicatedKeys.Partitions);
        return [.. Enumerable.Range(0, _isSplit ? ReplicatedKeys.Partitions : 1)
            .Select(_ => new StoreLane<TRequest, TAnswer>(run, bounds, _isSplit ? 1 : atOnce, batchSizes))];
    }

    /// <summary>Reads a grain's version, schema and state, without the rest.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<GrainRecord> ReadStateAsync(string grain, CancellationToken cancellationToken = default)
    {
        var record = GrainHash.ReadState(await redis.ReadAsync(grain, GrainHash.StateFields, cancellationToken).ConfigureAwait(false));
        return PatchFields.MayBeIn(record)
            ? GrainHash.ReadPatchedState(await redis.ReadAllAsync(grain, cancellationToken).ConfigureAwait(false)) : record;
    }

    /// <summary>Runs a script of a partition; null when the partition has another incarnation, which is then the current one.</summary>
    public async Task<string[]?> RunAsync(
        StoreScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken) =>
        await AskAsync(script, keys, arguments, cancellationToken).ConfigureAwait(false) is { } answer
        ? Array.ConvertAll(answer, value => value.ToString()) : null;

    /// <summary>As <see cref="AskAsync"/>, and only on a store that has everything it acknowledged to this silo.</summary>
    /// <param name="script">A <see cref="CountedScript"/>.</param>
    /// <param name="partition">One of the partitions that it writes.</param>
    /// <param name="isCommit">Whether it is a commit, of which few are in flight.</param>
    /// <param name="keys">Its keys, with room for one more.</param>
    /// <param name="arguments">Its arguments, the incarnation first, with room for <see cref="WriteCounts.Arguments"/> more.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>The script's answer and then the count; null if the incarnation has ended.</returns>
    public async Task<RedisValue[]?> WriteAsync(
        StoreScript script, int partition, bool isCommit, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var home = _isSplit ? partition : 0;
        var counts = admission.CountsOf((string)arguments[0]!);
        keys[^1] = _writeCounts[home];
        var slot = counts.Begin(home, isCommit, arguments.AsSpan(^WriteCounts.Arguments..));
        RedisValue[]? answer = null;
        try
        {
            answer = await AskAsync(script, keys, arguments, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            counts.End(slot, answer is not null && answer[0] == Ok ? (long)answer[^1] : 0);
        }

        if (answer is null || answer[0] == Ok) return answer;
        await CondemnAsync(counts.Incarnation, "it lacks writes that it acknowledged to this silo", cancellationToken)
            .ConfigureAwait(false);
        return null;
    }

    /// <summary>Ends an incarnation that has lost data, unless it has ended already.</summary>
    /// <exception cref="StoreException">The store did not answer; its next admission ends the incarnation.</exception>
    public Task CondemnAsync(string incarnation, string evidence, CancellationToken cancellationToken)
    {
        admission.Condemn(incarnation, evidence);
        return redis.ReadmitAsync(cancellationToken);
    }

    /// <summary>As <see cref="RunAsync"/>, with the answer as the store gave it.</summary>
    public async Task<RedisValue[]?> AskAsync(
        StoreScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var answer = (RedisValue[])(await redis.RunAsync(script, keys, arguments, cancellationToken).ConfigureAwait(false))!;
        if (answer[0] == Ok) return answer;
        if ((string?)answer[0] is not ("incarnation" or "absent")) return answer;
        // Of the many calls made under the old incarnation, only the first has to readmit the store.
        if (answer.Length > 1 && answer[1] == Incarnation.Value) return null;
        await redis.ReadmitAsync(cancellationToken).ConfigureAwait(false);
        return null;
    }
}

/// <summary>The keys of one partition, made once.</summary>
internal readonly record struct PartitionKeys(RedisKey Head, RedisKey Dirty, RedisKey Grains, RedisKey Graves, RedisKey Parked);

/// <summary>A read of a partition, or of one of its hashes. It names no incarnation: the answer says which one it is from.</summary>
internal readonly record struct ReadRequest(int Partition, RedisKey Key) : IStoreRequest
{
    public string Incarnation => "";
    public int Grains => 1;
    public int Bytes => 0;
    public string? Name => null;
}
