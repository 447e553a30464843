using System.Globalization;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>
/// What the tables of <see cref="RedisReplicatedData"/> share: the connection, the keys of each partition, and the rule that a script runs
/// only under the current incarnation (G5). Thread-safe.
/// </summary>
internal sealed class PartitionedStore(
    ScriptedStore redis, IncarnationAdmission admission, ReplicatedKeys keys, ReplicatedStoreOptions options, TimeProvider time)
{
    /// <summary>What <c>write-counts.lua</c> adds to a script's arguments.</summary>
    public const int CountArguments = 2 * WriteCounts.Slots;

    public static readonly RedisValue Ok = "ok";

    /// <summary>The field of a grain's hash with its version, the name of its last write, its schema and its digest.</summary>
    public static readonly RedisValue[] VersionField = ["v"];

    /// <summary>Whether each partition needs scripts of its own, as on a clustered Redis.</summary>
    private readonly bool _isSplit = redis.IsClustered || !options.ScriptsSpanPartitions;

    private readonly RedisKey[] _writeCounts = [.. Enumerable.Range(0, keys.Count).Select(keys.WriteCounts)];

    public ScriptedStore Redis => redis;

    public bool IsSplit => _isSplit;

    public IncarnationAdmission Admission => admission;

    public StoreIncarnation Incarnation => admission.Incarnations.Current;

    public ReplicatedKeys Keys => keys;

    public ReplicatedStoreOptions Options => options;

    public TimeProvider Time => time;

    public int BucketPlace { get; } = keys.BucketPlace;

    public PartitionKeys[] Partitions { get; } = [.. Enumerable.Range(0, keys.Count)
        .Select(p => new PartitionKeys(keys.Partition(p), keys.Dirty(p), keys.Grains(p), keys.Graves(p), keys.Parked(p)))];

    public static StoreScript Script(string name) => StoreScript.FromResource(typeof(PartitionedStore).Assembly, name);

    /// <summary>A script for <see cref="WriteAsync"/>.</summary>
    public static StoreScript CountedScript(string name) => new(name, Script("write-counts").Text + Script(name).Text);

    /// <summary>Members of a sorted set whose scores are times.</summary>
    public static (string, long)[] Timed(SortedSetEntry[] members) => Array.ConvertAll(members, m => (m.Element.ToString(), (long)m.Score));

    public static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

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
    /// <param name="arguments">Its arguments, the incarnation first, with room for <see cref="CountArguments"/> more.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>The script's answer and then the count; null if the incarnation has ended.</returns>
    public async Task<RedisValue[]?> WriteAsync(
        StoreScript script, int partition, bool isCommit, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var home = _isSplit ? partition : 0;
        var counts = admission.Incarnations.CountsOf((string)arguments[0]!);
        keys[^1] = _writeCounts[home];
        var (slot, acknowledged) = counts.Begin(home, isCommit);
        for (var i = 0; i < WriteCounts.Slots; i++)
        {
            arguments[^(CountArguments - i)] = admission.CountFields[(slot + i) % WriteCounts.Slots];
            arguments[^(WriteCounts.Slots - i)] = acknowledged[(slot + i) % WriteCounts.Slots];
        }

        RedisValue[]? answer = null;
        try
        {
            answer = await AskAsync(script, keys, arguments, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            counts.End(home, slot, answer is not null && answer[0] == Ok ? (long)answer[^1] : 0);
        }

        if (answer is null || answer[0] == Ok) return answer;
        admission.Incarnations.Condemn(counts);
        await redis.ReadmitAsync(cancellationToken).ConfigureAwait(false);
        return null;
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
