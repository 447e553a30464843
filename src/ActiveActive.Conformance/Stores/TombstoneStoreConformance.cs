using System.Collections.Concurrent;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Conformance;

/// <summary>G3, O1: what tombstone collection requires of a store, on every supported server.</summary>
public abstract class TombstoneStoreConformance : ReplicatedStoreTests
{
    protected TombstoneStoreConformance(TestStore server) : base(server)
    {
    }

    [Fact]
    public async Task Grain_EmptiedAndRemoved_LeavesNothingAndIsMadeAgainUnderAHigherVersion()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/1");
        await store.WriteAsync(partition, Write(store, grain, 0, "items", 1) with { Retired = 0 });
        await store.WriteAsync(partition, Write(store, grain, 1, "nothing", 2) with { IsTombstone = true });
        Assert.Equal([grain], (await store.ReadTombstonesAsync(partition, 10)).Select(t => t.Grain));
        Assert.Equal(1, (await store.CountAsync([partition]))[0].Tombstones);

        var ended = await store.WriteAsync(
            partition, Write(store, grain, 2, "nothing", 0) with { Life = "", EndsLife = true, Pending = null, IsTombstone = true });
        var buried = await store.ReadAsync(grain);
        var removed = await store.WriteAsync(
            partition, Write(store, grain, 3, "", 0) with { Retired = 0, Pending = null, IsTombstone = true });
        var again = await store.WriteAsync(partition, Write(store, grain, 0, "new items", 1) with { Retired = 3, Life = "a/i/2" });

        Assert.Equal((3L, "", 0L, true), (ended.Version, buried.Life, buried.Shipped, buried.Delta.IsEmpty));
        Assert.Equal(GrainCommitStatus.Committed, removed.Status);
        Assert.Equal(new GrainCommit(GrainCommitStatus.Committed, 4, 0), again);
        Assert.Equal((4L, "a/i/2"), ((await store.ReadAsync(grain)).Version, (await store.ReadAsync(grain)).Life));
        Assert.Empty(await store.ReadTombstonesAsync(partition, 10));
    }

    [Fact]
    public async Task Removal_LeavesNoNameInAnyIndex()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/2");
        await store.WriteAsync(partition, Write(store, grain, 0, "nothing", 1) with { Retired = 0, IsTombstone = true });

        await store.WriteAsync(partition, Write(store, grain, 1, "", 0) with { Retired = 0, Pending = null });

        Assert.Equal(GrainRecord.None, await store.ReadAsync(grain));
        Assert.Empty(await store.ListGrainsAsync(partition, "", 10));
        Assert.Empty(await store.ReadDirtyAsync(partition, 10));
        Assert.Empty(await store.ReadTombstonesAsync(partition, 10));
    }

    [Fact]
    public async Task Write_MadeBeforeLivesWereRetired_IsRefused()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("cart/3");
        var retired = await store.RetireAsync(partition, store.Incarnation.Value, RetiredLives.None, Lives(1, 2), areUntold: false);

        var late = await store.WriteAsync(partition, Write(store, grain, 0, "what came late", 1) with { Retired = 0 });
        var fresh = await store.WriteAsync(partition, Write(store, grain, 0, "what is new", 1) with { Retired = retired!.Version });

        Assert.Equal((1L, 1), (retired.Version, retired.Lives.Intervals));
        Assert.Equal(GrainCommitStatus.LivesRetired, late.Status);
        Assert.Equal(new GrainCommit(GrainCommitStatus.Committed, 2, 0), fresh);
    }

    [Fact]
    public async Task Retire_ManyAtOnce_LosesNone()
    {
        await using var store = await ConnectAsync();
        await Task.WhenAll(Enumerable.Range(1, 60).Select(async number =>
        {
            while (true)
            {
                var before = await store.ReadRetiredAsync(5);
                if (await store.RetireAsync(
                    5, store.Incarnation.Value, before, before.Lives.Union(Lives(number)), areUntold: number == 7) is not null) return;
            }
        }));

        var after = await store.ReadRetiredAsync(5);

        Assert.Equal((60L, 1), (after.Version, after.Lives.Intervals));
        Assert.True(after.Lives.Covers(Lives([.. Enumerable.Range(1, 60)])));
        Assert.Equal(1, (await store.CountAsync([5]))[0].RetiredIntervals);
        var untold = await store.ReadUntoldAsync(5);
        await store.NoteToldAsync(5, store.Incarnation.Value, "something else");
        Assert.Equal(untold, await store.ReadUntoldAsync(5));
        await store.NoteToldAsync(5, store.Incarnation.Value, untold);
        Assert.Equal("", await store.ReadUntoldAsync(5));
    }

    [Fact]
    public async Task Log_FewLivesAddedToMany_WritesOnlyThem()
    {
        await using var store = await ConnectAsync();
        var many = Lives([.. Enumerable.Range(1, 50_000).Select(n => 4 * n)]);
        var known = await AddAsync(store, await AddAsync(store, null, many), Lives(1));
        var before = await LogAsync(store);

        known = await AddAsync(store, known, Lives(6, 100_002));

        Assert.InRange((await LogAsync(store)).Except(before).Single().Length / 2, 1, 32);
        Assert.Equal(many.Union(Lives(1, 6, 100_002)).Encode(), known.Retired.Lives.Encode());
        Assert.Equal(known.Retired.Lives.Encode(), (await store.ReadRetiredAsync(5)).Lives.Encode());
        Assert.Equal(50_003, (await store.CountAsync([5]))[0].RetiredIntervals);
    }

    [Fact]
    public async Task Log_WrittenBySeveralAtOnce_LosesNoneAndDoesNotGrowWithItsHistory()
    {
        await using var store = await ConnectAsync();
        var early = await AddAsync(store, null, Lives(0));

        await Task.WhenAll(Enumerable.Range(0, 4).Select(async writer =>
        {
            StoredLives? known = null;
            for (var number = 1 + writer; number <= 200; number += 4) known = await AddAsync(store, known, Lives(number));
        }));

        var all = Lives([.. Enumerable.Range(0, 201)]).Encode();
        Assert.Equal(all, (await store.Tombstones.ReadLivesAsync(5, early, default)).Retired.Lives.Encode());
        Assert.Equal((201L, 1), await store.ReadRetiredAsync(5) is var retired ? (retired.Version, retired.Lives.Intervals) : default);
        Assert.InRange((await LogAsync(store)).Length, 1, 100);
    }

    [Fact]
    public async Task Log_BegunOverLivesInOneValue_KeepsThemAndWhatASlowerSiloAdds()
    {
        await using var store = await ConnectAsync();
        var first = await store.RetireAsync(5, store.Incarnation.Value, RetiredLives.None, Lives(1), areUntold: false);
        var known = await store.Tombstones.ReadLivesAsync(5, null, default);
        await store.RetireAsync(5, store.Incarnation.Value, first!, Lives(1, 3), areUntold: false);

        known = await AddAsync(store, await AddAsync(store, known, Lives(5)), Lives(7));

        Assert.Equal(Lives(1, 3, 5, 7).Encode(), (await store.ReadRetiredAsync(5)).Lives.Encode());
        Assert.True(known.OneValue.IsEmpty);
        if (!Server.IsRedis) return;
        // What an earlier release would do with it.
        await using var redis = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        ReadOnlyMemory<byte> old = await redis.GetDatabase().HashGetAsync(Keys.Partition(5), "rl");
        Assert.Contains("format 2", Assert.Throws<CrdtFormatException>(() => LifeSet.Decode(old)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bucket_OfLargeStates_IsReadInPortionsAndListedInRanges()
    {
        await using var store = await ConnectAsync();
        var partition = Grain("cart/9").Partition;
        string[] grains = [.. "abc".Select(state => Keys.Grain("cart/9", $"{state}").ToString())];
        foreach (var grain in grains)
            await store.WriteAsync(
                partition, Write(store, grain, 0, new string('x', grain == grains[0] ? 4 << 20 : 9), 1) with { Digest = 7 });
        var bucket = new AskedBucket(ReplicatedKeys.BucketOf(grains[0]), []);
        var counted = 0;

        var first = await store.Digests.ListAsync(partition, bucket, readsStates: true, new ListingSize(9, 1 << 20), default);
        var second = await store.Digests.ListAsync(
            partition, bucket with { After = first.Until, Until = grains[1] }, readsStates: false, ListingSize.Unlimited, default);
        await store.Digests.CountDigestsAsync(partition, paid => Task.FromResult(counted += paid), default);

        Assert.Equal([1, 2], (await store.Digests.PortionAsync(grains, default)).Select(portion => portion.Length));
        Assert.Equal((grains[0], new ListingSize(1, 4 << 20)), (first.Until, first.Read));
        Assert.Equal((grains[1], null), (second.Grains.Single().Key, second.Until));
        Assert.Equal(3, counted);
    }

    [Fact]
    public async Task Settle_GrainWrittenToSince_StaysMarked()
    {
        await using var store = await ConnectAsync();
        var (first, partition) = Grain("cart/4");
        await store.WriteAsync(partition, Write(store, first, 0, "nothing", 1) with { IsTombstone = true });
        await store.WriteAsync(partition, Write(store, first, 1, "items", 2));

        await store.SettleTombstonesAsync(partition, store.Incarnation.Value, [(first, 1)], []);
        Assert.Single(await store.ReadTombstonesAsync(partition, 10));
        var since = (await store.ReadTombstonesAsync(partition, 10))[0].Since;
        await store.SettleTombstonesAsync(partition, store.Incarnation.Value, [], [first, "nobody"]);
        Assert.InRange((await store.ReadTombstonesAsync(partition, 10)).Single().Since, since, long.MaxValue);
        await store.SettleTombstonesAsync(partition, store.Incarnation.Value, [(first, 2)], []);

        Assert.Empty(await store.ReadTombstonesAsync(partition, 10));
    }

    [Fact]
    public async Task Site_RegisteredAnew_KeepsWhatAnOperatorDecided()
    {
        await using var store = await ConnectAsync();
        var (site, at) = (SiteId.Parse("b"), DateTimeOffset.UnixEpoch);
        var removed = new RegisteredSite(site, false, at, "somebody", "its building is gone");

        Assert.True((await store.RegisterSiteAsync(new RegisteredSite(site, true, at, "a-1", "configured"), isNew: true)).IsRegistered);
        await store.RegisterSiteAsync(removed, isNew: false);

        Assert.Equal(removed, await store.RegisterSiteAsync(new RegisteredSite(site, true, at, "a-1", "configured"), isNew: true));
        Assert.Equal([removed], await store.ReadSitesAsync());
    }

    private static async Task<StoredLives> AddAsync(ReplicatedStore store, StoredLives? known, LifeSet lives)
    {
        known ??= await store.Tombstones.ReadLivesAsync(5, null, default);
        await store.Tombstones.AddLivesAsync(5, store.Incarnation.Value, known, lives, areUntold: false, default);
        return await store.Tombstones.ReadLivesAsync(5, known, default);
    }

    private static async Task<string[]> LogAsync(ReplicatedStore store) =>
        [.. (await store.Data.Tombstones.ReadLivesAsync(5, 0, 1000, default)).Parts.Select(Convert.ToHexString)];

    private static LifeSet Lives(params int[] numbers) => LifeSet.Of(numbers.Select(n => new GrainLife(SiteId.Parse("a"), "i1", (ulong)n)));

    private protected static GrainWrite Write(ReplicatedStore store, string grain, long version, string state, long dot) => new()
    {
        Key = grain, Name = $"{version}", Incarnation = store.Incarnation.Value, ExpectedVersion = version, State = Bytes(state),
        Life = "a/i/1",
        BeginsLife = version == 0, LastDot = dot,
        Pending = new PendingDelta("d"u8.ToArray(), 0, dot, 0),
    };
}
