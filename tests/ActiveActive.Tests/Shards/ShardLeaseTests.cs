using ActiveActive.Arbitration;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Silo.InMemory;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Shards;

/// <summary>G10: a silo uses no store by a layout that is outdated, or does not fit the data.</summary>
public sealed class ShardLeaseTests
{
    private readonly MemoryStore[] _stores = [new(), new()];
    private readonly VolatileArbiter _arbiter = new();

    [Theory]
    [InlineData(false, GrainCommitStatus.Committed, 2)]
    [InlineData(true, GrainCommitStatus.NewIncarnation, 1)]
    public async Task Write_ThatReachesTheOldStoreLate_CountsOnlyIfItWasCopied(bool isCopiedFirst, GrainCommitStatus status, byte state)
    {
        await using var stalled = await ConnectAsync();
        await using var mover = await ConnectAsync();
        var (layout, partition, stall) = (mover.Stores.Options.Layout!, ReplicatedKeys.PartitionOf("g"), new TaskCompletionSource());
        var write = new GrainWrite
        {
            Key = mover.Keys.Grain("g", "s").ToString(), Incarnation = mover.Incarnation.Value, ExpectedVersion = 0, Name = "first",
            State = new byte[] { 1 }, Life = "", LastDot = 0, Pending = new(new byte[] { 1 }, 0, 1, 1),
        };
        await stalled.WriteAsync(partition, write);
        stalled.Stores[0].Vouched = new(stall.Task);
        var late = stalled.WriteAsync(partition, write with { ExpectedVersion = 1, Name = "late", State = new byte[] { 2 } });

        await layout.ChangeAsync(now => Spreading.Begin(now, new(0, 1, [partition], MovePhase.Leaving)));
        await new PartitionTransfer(mover.Stores, layout, layout.Current, []).LeaveAsync(default);
        await layout.ChangeAsync(Spreading.Advance);
        if (isCopiedFirst) await mover.ReadAsync(write.Key);
        stall.SetResult();

        Assert.Equal(status, (await late).Status);
        var arrived = await mover.ReadAsync(write.Key);
        Assert.Equal([state], arrived.State.ToArray());
        Assert.Equal([state], arrived.Delta.ToArray());
    }

    [Fact]
    public async Task Silo_WithMorePartitionsThanItsData_IsRefusedAndLaysNothingOut()
    {
        await using var earlier = await ReplicatedStore.ConnectAsync(
            new() { ServiceId = "test", Connection = new() { Provider = _stores[0] } }, () => "i", TimeProvider.System,
            NullLogger.Instance);
        await earlier.Data.Notes.RegisterAsync(Register.Sites, "a", "{}", isNew: true, default);

        var refusal = await Assert.ThrowsAsync<StoreException>(() => ConnectAsync(partitions: 128));

        Assert.Contains("has 64 partitions", refusal.Message, StringComparison.Ordinal);
        Assert.Null(await new LayoutRecord(_arbiter, SiteId.Parse("a")).ReadAsync());
    }

    private Task<ReplicatedStore> ConnectAsync(int partitions = 64) => ReplicatedStore.ConnectAsync(
        new()
        {
            ServiceId = "test", Connection = new() { Provider = _stores[0] }, Shards = { [1] = new() { Provider = _stores[1] } },
            Partitions = partitions,
            Layout = new(SiteId.Parse("a"), 1, new LayoutRecord(_arbiter, SiteId.Parse("a")), TimeProvider.System),
        },
        () => $"{Guid.NewGuid():n}", TimeProvider.System, NullLogger.Instance);
}
