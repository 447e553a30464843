using System.Globalization;
using System.Runtime.InteropServices;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <summary>
/// Stores a partition's retired lives as a log, so that writing and rereading them costs what was added. Once the additions weigh as much
/// as the whole set, the set is appended in ranges and everything before is deleted: the log follows the set's size, not its history.
/// </summary>
/// <remarks>
/// <para>Fields of the partition's hash: <c>r:1</c>, <c>r:2</c>… the parts, <c>rn</c> the last of them, <c>rf</c> the last that was
/// deleted, <c>rw</c> the weight added since. The lives are the union of all parts and of <c>rl</c>, where format 1 keeps them in one
/// value. When that has moved into the log, <c>rl</c> is the byte 2, which earlier releases refuse as an unknown format.</para>
/// <para>A part is deleted only after later parts cover it. So whoever reads on to the end has everything, whatever happens
/// meanwhile.</para>
/// </remarks>
internal sealed class RetiredLivesLog(PartitionedStore store)
{
    private const byte MovedToLog = 2;
    private const int PartIntervals = 2048;

    /// <summary>What a part weighs at least, in intervals. Bounds the number of parts, and so the round trips of a first read.</summary>
    private const int LeastWeight = 256;

    /// <summary>The weight that a log may gain however small the set is.</summary>
    private const int Slack = 32 * LeastWeight;

    private const int PartsAtOnce = 16;

    private static readonly StoreScript Append = Script("lives-append");
    private static readonly StoreScript Trim = Script("lives-trim");
    private static readonly RedisValue[] HeadFields = ["i", "rv", "rl", "rf", "rn", "rw"];

    public static StoreScript[] Scripts => [Append, Trim];

    /// <summary>Reads a partition's retired lives, in either form. Needs no script.</summary>
    /// <param name="redis">The store.</param>
    /// <param name="head">The partition's hash.</param>
    /// <param name="known">An earlier result, which need not be read again; null for none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public static async Task<StoredLives> ReadAsync(
        ScriptedStore redis, RedisKey head, StoredLives? known, CancellationToken cancellationToken)
    {
        var (before, incarnation, last) = (known?.Retired ?? RetiredLives.None, known?.Incarnation, known?.LastPart ?? 0);
        var parts = new List<LifeSet>();
        while (true)
        {
            RedisValue[] names = [.. HeadFields, .. Enumerable.Range(1, PartsAtOnce).Select(next => PartField(last + next))];
            var fields = await redis.ReadAsync(head, names, cancellationToken).ConfigureAwait(false);
            var (found, version, end) = ((string?)fields[0] ?? "", GrainHash.Number(fields[1]), GrainHash.Number(fields[4]));
            // A store that has lost data numbers other parts as it did the lost ones.
            if ((incarnation ?? found) != found || end < last || version < before.Version)
                return await ReadAsync(redis, head, null, cancellationToken).ConfigureAwait(false);
            parts.AddRange(fields.Skip(HeadFields.Length).Where(part => !part.IsNull).Select(part => Decode(part)));
            (incarnation, last) = (found, Math.Max(last + PartsAtOnce, GrainHash.Number(fields[3])));
            if (last < end) continue;

            ReadOnlyMemory<byte> oneValue = fields[2];
            if (oneValue.Span is [MovedToLog]) oneValue = default;
            if (!oneValue.IsEmpty) parts.Add(Decode(oneValue));
            var lives = before.Lives.Union(LifePages.Join(CollectionsMarshal.AsSpan(parts)));
            return new StoredLives(new RetiredLives(version, lives), found, end, GrainHash.Number(fields[5]), oneValue);
        }
    }

    /// <inheritdoc cref="ReadAsync(ScriptedStore, RedisKey, StoredLives?, CancellationToken)"/>
    public Task<StoredLives> ReadAsync(int partition, StoredLives? known, CancellationToken cancellationToken) =>
        ReadAsync(store.Redis, store.Partitions[partition].Head, known, cancellationToken);

    /// <summary>Retires lives, unless the store has another incarnation. Only once no silo of an earlier release uses the store.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">The store incarnation it must happen under.</param>
    /// <param name="known">What was read last.</param>
    /// <param name="lives">The lives to add.</param>
    /// <param name="areUntold">Whether some grains may remember them without being told.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="StoreException">The call failed or its outcome is unknown; some may be retired. Safe to retry.</exception>
    public async Task AddAsync(
        int partition, string incarnation, StoredLives known, LifeSet lives, bool areUntold, CancellationToken cancellationToken)
    {
        RedisKey[] head = [store.Partitions[partition].Head];
        if (!known.OneValue.IsEmpty || known.Weight > Slack + known.Retired.Lives.Intervals)
            await CompactAsync(head, known, cancellationToken).ConfigureAwait(false);
        var intervals = known.Retired.Lives.Union(lives).Intervals;
        await AppendAsync(
            head,
            LifePages.Of(lives, PartIntervals).Where(part => !known.Retired.Lives.Covers(part)).Select(
                part => new RedisValue[] { incarnation, part.Encode(), Math.Max(LeastWeight, part.Intervals), intervals, areUntold }),
            cancellationToken).ConfigureAwait(false);
    }

    private static RedisValue PartField(long place) => string.Create(CultureInfo.InvariantCulture, $"r:{place}");

    private static LifeSet Decode(ReadOnlyMemory<byte> bytes) => LifeSet.Decode(bytes, TombstoneStore.AllLives);

    /// <summary>Runs under the incarnation that was read: under another one, the same numbers name other parts.</summary>
    private async Task CompactAsync(RedisKey[] head, StoredLives known, CancellationToken cancellationToken)
    {
        var parts = LifePages.Of(known.Retired.Lives, PartIntervals).Select(part => new RedisValue[] { known.Incarnation, part.Encode() });
        var isLeft = await AppendAsync(head, parts, cancellationToken).ConfigureAwait(false);
        RedisValue[] trim = [known.Incarnation, known.LastPart, known.OneValue.IsEmpty ? RedisValue.EmptyString : known.OneValue];
        while (isLeft) isLeft = await store.RunAsync(Trim, head, trim, cancellationToken).ConfigureAwait(false) is ["ok", "1"];
    }

    private async Task<bool> AppendAsync(RedisKey[] head, IEnumerable<RedisValue[]> parts, CancellationToken cancellationToken)
    {
        foreach (var portion in parts.Chunk(PartsAtOnce))
        {
            var answers = await Task.WhenAll(portion.Select(part => store.RunAsync(Append, head, part, cancellationToken)))
                .ConfigureAwait(false);
            if (answers.Any(answer => answer is not ["ok"])) return false;
        }

        return true;
    }
}

/// <summary>A partition's retired lives, and how they were stored when they were read.</summary>
/// <param name="Retired">The lives.</param>
/// <param name="Incarnation">The partition's incarnation.</param>
/// <param name="LastPart">The end of the log.</param>
/// <param name="Weight">What was added since the log was last compacted.</param>
/// <param name="OneValue">The lives that are stored in format 1; empty for none.</param>
internal sealed record StoredLives(RetiredLives Retired, string Incarnation, long LastPart, long Weight, ReadOnlyMemory<byte> OneValue);
