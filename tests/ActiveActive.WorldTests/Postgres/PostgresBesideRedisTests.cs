using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Tests.Stores;
using ActiveActive.WorldTests.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Postgres;

/// <summary>Redis' scripts judge the other stores: the same random calls get the same answers, and leave the same behind.</summary>
public sealed class PostgresBesideRedisTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const int Partition = 3;
    private const string Incarnation = "i";

    private static readonly SiteId Peer = SiteId.Parse("b");

    private static readonly string[] Grains =
    [
        .. Enumerable.Range(0, 10_000).Select(i => $"g/{(i % 2 == 0 ? "\0'é" : "😀")}{i}").Where(
            g => ReplicatedKeys.PartitionOf(g) == Partition)
            .Take(5).Select(grain => new ReplicatedKeys("test").Grain(grain, "state").ToString()),
    ];

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    public async Task ReplicatedState_ArbitraryCalls_AreAnsweredAlike(int seed, bool isInMemory)
    {
        await using var redis = new RedisProcess();

        var walks = await Task.WhenAll(WalkAsync(redis, seed), WalkAsync(isInMemory ? new InProcessStore() : postgres.Server, seed));

        foreach (var (expected, actual) in walks[0].Zip(walks[1]))
            Assert.True(expected == actual, $"Redis\n{expected}\nthe other\n{actual}");
        Assert.All(Enum.GetNames<GrainCommitStatus>(), status => Assert.Contains(walks[1], step => step.Contains($"Status = {status}")));
    }

    private static async Task<List<string>> WalkAsync(TestStore server, int seed)
    {
        if (server.Missing is { } reason) Assert.Skip(reason);
        await server.RenewAsync();
        var (random, clock, steps) = (new Random(seed), new Clock(), new List<string>());
        await using var store = await ReplicatedStore.ConnectAsync(
            new() { ServiceId = "test", Connection = server.Options, MaxDirtyGrains = 2, MaxConflicts = 3 },
            () => Incarnation, clock, NullLogger.Instance);
        await store.CountDigestsAsync(Partition);
        for (; clock.Now < 1_000; clock.Now++)
        {
            var (grain, kind) = (Grains[random.Next(Grains.Length)], random.Next(16));
            var answer = await StepAsync(store, grain, kind, random, clock.Now);
            steps.Add($"step {clock.Now} of kind {kind}: {answer}\n{await ShowAsync(store, grain)}");
        }

        return steps;
    }

    private static async Task<object?> StepAsync(ReplicatedStore store, string grain, int kind, Random random, long now)
    {
        var (was, retired) = (await store.ReadAsync(grain), await store.ReadRetiredAsync(Partition));
        var (under, few) = (random.Next(30) == 0 ? "ended" : Incarnation, random.Next(3));
        return kind switch
        {
            < 7 => await store.WriteAsync(Partition, AnyWrite(grain, was, retired.Version, random, now) with { Incarnation = under }),
            < 10 => (await store.MarkShippedAsync(
                Partition, under, now - few, [(grain, few == 0 && !was.Delta.IsEmpty ? "a/i/0" : was.Life, was.To - random.Next(2))]))?[0],
            10 => (await store.RetireAsync(
                Partition, under, few == 0 ? RetiredLives.None : retired, LifeSet.Of([new GrainLife(Peer, "x", 1)]), few == 1))?.Version,
            11 => await DoneAsync(store.SettleTombstonesAsync(Partition, under, [(grain, was.Version - few)], few == 1 ? [grain] : [])),
            12 => await store.AdvanceInboxAsync(Partition, Peer, new($"h{few / 2}", random.Next(9), [new("x", now)]), under, [$"p{few}"]),
            13 or 14 => await store.Data.Shipping.NoteAsync(
                new(Partition, Peer), under, (InboxNote)random.Next(5), (now / 50) - few, $"p{few}", default),
            _ => await DoneAsync(store.Operations.ExpireRingsAsync(Partition, (0, ReplicatedKeys.Buckets), now - 30)),
        };

        static async Task<bool> DoneAsync(Task call)
        {
            await call;
            return true;
        }
    }

    private static GrainWrite AnyWrite(string grain, GrainRecord was, long retired, Random random, long now)
    {
        var (state, begins) = (BitConverter.GetBytes(now), was.Life is "" || random.Next(8) == 0);
        var merge = new GrainWrite
        {
            Key = grain, Incarnation = Incarnation, ExpectedVersion = was.Version, Retired = was.Version == 0 ? retired : null,
            Name = $"w{now}",
            State = state, Schema = random.Next(3), Life = was.Life, LastDot = was.To, DigestBefore = was.Digest,
            Digest = random.Next(-3, 4),
            IsTombstone = random.Next(4) == 0,
        };
        return random.Next(12) switch
        {
            0 => merge with { ExpectedVersion = Math.Max(0, was.Version - 1) },
            1 => merge with { Retired = Math.Max(0, retired - 1) },
            2 => merge with { State = default, Digest = 0, Retired = retired },
            3 => merge with { Life = "", EndsLife = was.Delta.IsEmpty },
            < 6 => merge with { Conflicts = new([new(random.Next(3), now, state)], was.ConflictCount + 1, 0, []) },
            var other => merge with
            {
                Life = begins ? $"a/i/{now}" : was.Life,
                BeginsLife = begins,
                Pending = new(other < 8 ? state : [.. state, 1], begins ? 0 : was.Shipped, begins ? 1 : was.To + 1, now),
                Operations = [new((int)was.OperationCount % 3, (UInt128)now, 1, now)],
                OperationCount = was.OperationCount + 1,
            },
        };
    }

    private static async Task<string> ShowAsync(ReplicatedStore store, string grain)
    {
        var (all, pending) = (await store.ReadAsync(grain), await store.ReadPendingAsync(grain));
        return string.Join('\n', (object[])
        [
            all with { Operations = [], Conflicts = [] }, Hex(all.State), Hex(all.Delta),
            (pending.Life, pending.From, pending.To, pending.Shipped, Hex(pending.Delta)),
            Each(all.Operations.OrderBy(o => o.Slot)), Each(all.Conflicts.OrderBy(c => c.Slot).Select(c => Hex(c.Content))),
            await store.CountAsync(Partition), Each(await store.ListGrainsAsync(Partition, "", 9)),
            Each(await store.ReadDirtyAsync(Partition, 9)),
            Each(await store.ReadTombstonesAsync(Partition, 9)),
            Each((await store.Conflicts.ListAsync(Partition, null, null, null, 9)).Marks),
            Each((await store.ReadDigestsAsync(Partition))!.Index().Where(bucket => bucket.Item != 0)),
            Each(await store.Data.Shipping.ReadInboxesAsync([new(Partition, Peer)])),
            await store.Data.Tombstones.ReadVersionAsync(Partition, default),
        ]);

        static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexString(bytes.Span);

        static string Each<T>(IEnumerable<T> items) => string.Join(' ', items);
    }

    private sealed class Clock : TimeProvider
    {
        public long Now { get; set; } = 100;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Now);
    }
}
