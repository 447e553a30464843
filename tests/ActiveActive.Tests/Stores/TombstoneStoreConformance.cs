using System.Collections.Concurrent;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Stores;

/// <summary>G3, O1: what tombstone collection requires of a store, on every supported server.</summary>
public abstract class TombstoneStoreConformance : ReplicatedStoreTests
{
    private protected TombstoneStoreConformance(TestStore server) : base(server)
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

    private static LifeSet Lives(params int[] numbers) => LifeSet.Of(numbers.Select(n => new GrainLife(SiteId.Parse("a"), "i1", (ulong)n)));

    private protected static GrainWrite Write(ReplicatedStore store, string grain, long version, string state, long dot) => new()
    {
        Key = grain, Name = $"{version}", Incarnation = store.Incarnation.Value, ExpectedVersion = version, State = Bytes(state),
        Life = "a/i/1",
        BeginsLife = version == 0, LastDot = dot,
        Pending = new PendingDelta("d"u8.ToArray(), 0, dot, 0),
    };
}
