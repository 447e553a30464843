using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Conformance;

/// <summary>G3, G7: what a store knows of the other sites' events.</summary>
public abstract partial class ReplicatedStoreConformance
{
    [Fact]
    public async Task Inbox_Advanced_OnlyForwardAndOnlyWithinOneHub()
    {
        await using var store = await ConnectAsync();
        var (b, incarnation) = (SiteId.Parse("b"), store.Incarnation.Value);
        Assert.Equal((null, true), ((await store.ReadInboxAsync(1, b)).Checkpoint, (await store.ReadInboxAsync(1, b)).NeedsState));

        Assert.True(await store.AdvanceInboxAsync(1, b, new InboxCheckpoint("hub-1", 10, [new ShipChain("x", 4)]), incarnation, ["x"]));
        Assert.True(await store.AdvanceInboxAsync(1, b, new InboxCheckpoint("hub-1", 8, [new ShipChain("x", 3)]), incarnation, ["x"]));
        Assert.Equal(10, (await store.ReadInboxAsync(1, b)).Checkpoint!.Offset);

        Assert.True(await store.AdvanceInboxAsync(
            1, b, new InboxCheckpoint("hub-2", 0, [new ShipChain("x", 5), new ShipChain("y", 1)]), incarnation, ["x", "y"]));
        var kept = (await store.ReadInboxAsync(1, b)).Checkpoint!;
        Assert.Equal(("hub-2", 0L), (kept.Hub, kept.Offset));
        Assert.Equal([new ShipChain("x", 5), new ShipChain("y", 1)], kept.Chains);
    }

    [Fact]
    public async Task State_AskedForAgainWhileItIsReceived_IsStillNeeded()
    {
        await using var store = await ConnectAsync();
        var (b, incarnation) = (SiteId.Parse("b"), store.Incarnation.Value);
        var first = await store.AskForStateAsync(2, b);
        var second = await store.AskForStateAsync(2, b);

        await store.ReceivedStateAsync(2, b, first!.Value, incarnation);
        Assert.True((await store.ReadInboxAsync(2, b)).NeedsState);
        await store.ReceivedStateAsync(2, b, second!.Value, incarnation);
        Assert.False((await store.ReadInboxAsync(2, b)).NeedsState);
    }

    [Fact]
    public async Task Event_OfAnEarlierIncarnationAfterThePeerAsked_MakesADebt()
    {
        await using var store = await ConnectAsync();
        var (b, incarnation) = (SiteId.Parse("b"), store.Incarnation.Value);
        await store.AdvanceInboxAsync(4, b, new InboxCheckpoint("hub", 1, []), incarnation, ["old"]);
        Assert.False((await store.ReadInboxAsync(4, b)).IsInDebt);

        await store.NotePeerAsync(4, b, "new");
        await store.AdvanceInboxAsync(4, b, new InboxCheckpoint("hub", 2, []), incarnation, ["new"]);
        Assert.False((await store.ReadInboxAsync(4, b)).IsInDebt);
        await store.AdvanceInboxAsync(4, b, new InboxCheckpoint("hub", 0, []), incarnation, ["new", "old"]);
        var debt = (await store.ReadInboxAsync(4, b)).Owed;
        await store.NoteLateAsync(4, b, "old");

        await store.NoteToldAsync(4, b, debt);
        Assert.True((await store.ReadInboxAsync(4, b)).IsInDebt);
        await store.NoteToldAsync(4, b, debt + 1);
        Assert.False((await store.ReadInboxAsync(4, b)).IsInDebt);
    }

    [Fact]
    public async Task Parked_UpToTheLimit_AndForgotten()
    {
        await using var store = await ConnectAsync(o => o.MaxParked = 1);

        Assert.True(await store.ParkAsync(3, "one", Bytes("event")));
        Assert.True(await store.ParkAsync(3, "one", Bytes("event")));
        Assert.False(await store.ParkAsync(3, "two", Bytes("event")));
        Assert.Equal("event", Text(Assert.Single(await store.ReadParkedAsync(3)).Content));
        Assert.Equal(1, Assert.Single(await store.CountAsync([3])).Parked);
        await store.UnparkAsync(3, "one");
        Assert.Empty(await store.ReadParkedAsync(3));
    }
}
