using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// G1, G3, G6: the store is killed again and again while commits of many grains each are under way. Afterwards every grain is whole, every
/// acknowledged write is there, and neither the dirty set nor an index misses anything, and digests are not relied on before they were
/// counted anew.
/// </summary>
public abstract class ReplicatedCommitKillTests : ReplicatedStoreTests
{
    private const int Rounds = 5;
    private const int Writers = 96;
    private const int WritesPerGrain = 8;
    private const int Partitions = 4;
    private const int ConflictSlots = 3;
    private readonly ConcurrentDictionary<string, Written> _grains = new();
    private volatile bool _wasCutShort;
    private volatile string _failure = "";

    private protected ReplicatedCommitKillTests(TestStore server) : base(server)
    {
    }

    [Fact]
    public async Task Commit_KilledInMidScriptAgainAndAgain_GrainsAreWholeAndNoIndexMissesOne()
    {
        var random = new Random(4711);
        var names = new ConcurrentQueue<string>(
            Enumerable.Range(0, 2_000_000).Select(i => $"g{i}").Where(n => ReplicatedKeys.PartitionOf(n) < Partitions));
        long acknowledged = 0;
        // Also continue until a kill has hit a commit in flight; otherwise the test proves nothing.
        for (var round = 0; round < Rounds || !(_wasCutShort || _grains.Values.Any(g => g.InDoubt > 0)); round++)
        {
            Assert.True(round < 100, "no kill met a commit that was under way: the test proves nothing");
            await using (var store = await ConnectAsync(Roomy))
            {
                var enough = Interlocked.Read(ref acknowledged) + random.Next(200, 1500);
                var killing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                var writers = Enumerable.Range(0, Writers).Select(_ => WriteAsync(store, names, () =>
                {
                    if (Interlocked.Increment(ref acknowledged) >= enough) killing.TrySetResult();
                })).ToArray();
                var counting = CountAsync(store);
                await Task.WhenAny(killing.Task, Task.WhenAll(writers)).WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
                Assert.True(killing.Task.IsCompleted, $"round {round}: the writers ended before the store was killed: {_failure}");
                await Server.KillAsync();
                await Task.WhenAll([.. writers, counting]).WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
            }

            await Server.StartAsync();
            await CheckAsync(round);
        }

        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{Rounds} kills, {acknowledged} acknowledged steps, {_grains.Count} grains checked after each");
    }

    /// <summary>Writes one grain after the other, and says now and then that what it wrote was shipped, until the store is gone.</summary>
    private async Task WriteAsync(ReplicatedStore store, ConcurrentQueue<string> names, Action acknowledged)
    {
        try
        {
            while (names.TryDequeue(out var name))
            {
                var grain = _grains.GetOrAdd(
                    Keys.Grain(name, "state").ToString(), key => new Written(key, ReplicatedKeys.PartitionOf(name)));
                for (var version = 1L; version <= WritesPerGrain; version++)
                {
                    grain.Tried = version;
                    Assert.Equal(GrainCommitStatus.Committed,
                        (await store.WriteAsync(grain.Partition, Next(store, grain, version))).Status);
                    grain.Acknowledged = version;
                    acknowledged();
                    if (version % 3 != 0) continue;
                    grain.ShippingTried = version;
                    await store.MarkShippedAsync(grain.Partition, store.Incarnation.Value, 0, [(grain.Key, "a/i/1", version)]);
                    grain.Shipped = version;
                    acknowledged();
                }
            }
        }
        catch (StoreException error)
        {
            // Usually because it was killed.
            _failure = error.Message;
            if (Server.WasCutShort(error)) _wasCutShort = true;
        }
    }

    /// <summary>Counts digests beside the writers, until the store is gone.</summary>
    private static async Task CountAsync(ReplicatedStore store)
    {
        try
        {
            for (var partition = 0; ; partition = (partition + 1) % Partitions) await store.CountDigestsAsync(partition);
        }
        catch (StoreException)
        {
            // It was killed.
        }
    }

    private async Task CheckAsync(int round)
    {
        await using var store = await ConnectAsync(Roomy);
        Assert.Equal(StoreIncarnationReason.Kept, store.Incarnation.Reason);
        var dirty = new HashSet<string>(StringComparer.Ordinal);
        var index = new HashSet<string>(StringComparer.Ordinal);
        var conflicts = new HashSet<string>(StringComparer.Ordinal);
        for (var partition = 0; partition < Partitions; partition++)
        {
            dirty.UnionWith((await store.ReadDirtyAsync(partition, 1_000_000)).Select(d => d.Grain));
            index.UnionWith(await store.ListGrainsAsync(partition, "", 1_000_000));
            conflicts.UnionWith((await store.Conflicts.ListAsync(partition, null, null, null, 1_000_000)).Marks.Select(m => m.Name));
            if (!Server.IsRedis) continue; // its digests must be right as they are
            Assert.Null(await store.ReadDigestsAsync(partition));
            await store.CountDigestsAsync(partition);
        }

        var digests = Enumerable.Range(0, Partitions).Select(_ => new long[ReplicatedKeys.Buckets]).ToArray();
        foreach (var chunk in _grains.Values.Chunk(200))
        {
            var records = await Task.WhenAll(chunk.Select(grain => store.ReadAsync(grain.Key)));
            foreach (var (grain, record) in chunk.Zip(records))
            {
                Check(round, grain, record, dirty, index, conflicts);
                digests[grain.Partition][ReplicatedKeys.BucketOf(grain.Key)] += record.Digest;
            }
        }

        for (var partition = 0; partition < Partitions; partition++)
            Assert.Equal(digests[partition], await store.ReadDigestsAsync(partition));
    }

    private static void Check(
        int round, Written grain, GrainRecord record, HashSet<string> dirty, HashSet<string> index, HashSet<string> conflicts)
    {
        var what = $"round {round}, {grain.Key}";
        Assert.True(record.Version == grain.Acknowledged || record.Version == grain.Tried,
            $"{what}: version {record.Version}; {grain.Acknowledged} was acknowledged, {grain.Tried} was tried last");
        if (record.Version > grain.Acknowledged) grain.InDoubt++;
        if (record.Version == 0)
        {
            Assert.Equal(GrainRecord.None, record);
            return;
        }

        Assert.True(index.Contains(grain.Key), $"{what}: not in the index");
        Assert.True(record.Shipped == grain.Shipped || record.Shipped == grain.ShippingTried,
            $"{what}: shipped {record.Shipped}, {grain.Shipped} to {grain.ShippingTried} expected");
        Assert.Equal((State(record.Version), $"w{record.Version}", record.Version, record.Version, DigestOf(grain.Key, record.Version)),
            (Text(record.State), record.WriteName, record.To, record.OperationCount, record.Digest));
        Assert.Equal(Enumerable.Range(1, (int)record.Version).Select(v => (UInt128)v), record.Operations.Select(o => o.Operation).Order());
        Assert.Equal(Enumerable.Range((int)Math.Max(1, record.Version - ConflictSlots + 1), (int)Math.Min(record.Version, ConflictSlots))
            .Select(Conflict), record.Conflicts.Select(c => Text(c.Content)).Order(StringComparer.Ordinal));
        Assert.All(record.Conflicts,
            c => Assert.True(
                conflicts.Contains(ConflictMarks.NameOf(c.Slot, grain.Key)), $"{what}: the index misses a conflict on record"));
        Assert.True(record.From <= record.Shipped,
            $"{what}: what came after {record.Shipped} and up to {record.From} would never be shipped");
        if (record.Shipped < record.To)
        {
            Assert.True(dirty.Contains(grain.Key), $"{what}: has something to ship, and the dirty set misses it");
            Assert.Equal(Delta(record.From, record.To), Text(record.Delta));
        }
    }

    private static void Roomy(ReplicatedStoreOptions options) => (options.MaxDirtyGrains, options.MaxConflicts) = (1_000_000, 1_000_000);

    private static GrainWrite Next(ReplicatedStore store, Written grain, long version) => new()
    {
        Key = grain.Key, Name = $"w{version}", Incarnation = store.Incarnation.Value, ExpectedVersion = version - 1,
        State = Bytes(State(version)), Life = "a/i/1",
        BeginsLife = version == 1, LastDot = version,
        Pending = new PendingDelta(Bytes(Delta(grain.Shipped, version)), grain.Shipped, version, 0),
        Operations = [new OperationSlot((int)version - 1, (UInt128)version, 0, 0)], OperationCount = version,
        Conflicts = new ConflictEntries(
            [new ConflictSlot((int)version % ConflictSlots, version, Bytes(Conflict((int)version)))], version, 0, []),
        DigestBefore = DigestOf(grain.Key, version - 1), Digest = DigestOf(grain.Key, version),
    };

    /// <summary>Of one length, so that their order is that of the versions.</summary>
    private static string Conflict(int version) => $"conflict {version:000000}";

    private static long DigestOf(string key, long version) =>
        version == 0 ? GrainDigest.Absent : GrainDigest.Of(GrainDigest.KeyOf(key), Bytes(State(version)));

    private static string State(long version) => $"{version}:{new string('s', (int)(version * 97 % 900))}";

    private static string Delta(long from, long to) => $"{from}->{to}:{new string('d', (int)((to - from) * 61))}";


    /// <summary>What is known of a grain. Used by one writer, and by nobody while it is checked.</summary>
    private sealed class Written(string key, int partition)
    {
        public string Key => key;

        public int Partition => partition;

        public long Tried { get; set; }

        public long Acknowledged { get; set; }

        public long ShippingTried { get; set; }

        public long Shipped { get; set; }

        /// <summary>Checks that found an unacknowledged write.</summary>
        public int InDoubt { get; set; }
    }
}

public sealed class RedisReplicatedCommitKillTests() : ReplicatedCommitKillTests(new RedisProcess());

public sealed class GarnetReplicatedCommitKillTests() : ReplicatedCommitKillTests(new GarnetProcess());
