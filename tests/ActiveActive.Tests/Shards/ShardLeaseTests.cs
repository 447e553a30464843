using ActiveActive.Protocol.Ownership;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Shards;

/// <summary>G10: a silo uses no store by a layout that is outdated, or does not fit the data.</summary>
public sealed class ShardLeaseTests
{
    private static readonly int Partition = ReplicatedKeys.PartitionOf("g");

    private readonly TwoStores _site = new();

    [Theory]
    [InlineData(false, GrainCommitStatus.Committed, 2)]
    [InlineData(true, GrainCommitStatus.NewIncarnation, 1)]
    public async Task Write_ThatReachesTheOldStoreLate_CountsOnlyIfItWasCopied(bool isCopiedFirst, GrainCommitStatus status, byte state)
    {
        await using var stalled = await _site.ConnectAsync();
        await using var mover = await _site.ConnectAsync();
        var (write, stall) = (TwoStores.FirstWrite(mover, "g"), new TaskCompletionSource());
        await stalled.WriteAsync(Partition, write);
        stalled.Stores[0].Vouched = new(stall.Task);
        var late = stalled.WriteAsync(Partition, write with { ExpectedVersion = 1, Name = "late", State = new byte[] { 2 } });

        await TwoStores.LeaveAsync(mover, Partition);
        await TwoStores.AdvanceAsync(mover);
        if (isCopiedFirst) await mover.ReadAsync(write.Key);
        stall.SetResult();

        Assert.Equal(status, (await late).Status);
        var arrived = await mover.ReadAsync(write.Key);
        Assert.Equal([state], arrived.State.ToArray());
        Assert.Equal([state], arrived.Delta.ToArray());
    }

    [Fact]
    public async Task Copy_ThatStalledUntilALaterMove_HidesNoWrite()
    {
        await using var stalled = await _site.ConnectAsync();
        await using var mover = await _site.ConnectAsync();
        var write = TwoStores.FirstWrite(mover, "g");
        await mover.WriteAsync(Partition, write);
        var outdated = await TwoStores.MoveAsync(mover, Partition);
        await TwoStores.MoveAsync(mover, Partition);
        await TwoStores.LeaveAsync(mover, Partition);

        await stalled.Stores.Arriving.BringAsync(Partition, outdated, write.Key);
        var commit = await mover.WriteAsync(
            Partition, write with { ExpectedVersion = (await mover.ReadAsync(write.Key)).Version, State = new byte[] { 2 } });
        await TwoStores.AdvanceAsync(mover);

        Assert.Equal(GrainCommitStatus.Committed, commit.Status);
        Assert.Equal([2], (await mover.ReadAsync(write.Key)).State.ToArray());
    }

    [Fact]
    public async Task Partition_MovedAndTheArbiterEmptied_IsFoundWithAllItHad()
    {
        await using var mover = await _site.ConnectAsync(partitions: 256);
        var partition = mover.Keys.PartitionFor("g");
        var write = TwoStores.FirstWrite(mover, "g") with { IsTombstone = true, Conflicts = new([new(0, 0, new byte[] { 7 })], 1, 0, []) };
        await mover.WriteAsync(partition, write);
        await mover.ParkAsync(partition, "event", new byte[] { 8 });

        await TwoStores.MoveAsync(mover, partition);
        _site.Arbiter = new();
        await using var later = await _site.ConnectAsync(partitions: 256);

        Assert.Equal(1, (await _site.Record.ReadAsync())!.Partitions[partition]);
        Assert.Equal([7], Assert.Single((await later.ReadAsync(write.Key)).Conflicts).Content.ToArray());
        Assert.Single((await later.Conflicts.ListAsync(partition, null, null, null, 9)).Marks);
        Assert.Equal(write.Key, Assert.Single(await later.ReadTombstonesAsync(partition, 9)).Grain);
        Assert.Equal([8], Assert.Single(await later.ReadParkedAsync(partition)).Content.ToArray());
        Assert.Empty(await later.Stores[0].Data.Notes.ListParkedAsync(partition, default));
    }

    [Fact]
    public async Task Silo_WithMorePartitionsThanItsData_IsRefusedAndLaysNothingOut()
    {
        await using var earlier = await ReplicatedStore.ConnectAsync(
            new() { ServiceId = "test", Connection = new() { Provider = _site.Stores[0] } }, () => "i", TimeProvider.System,
            NullLogger.Instance);
        await earlier.Data.Notes.RegisterAsync(Register.Sites, "a", "{}", isNew: true, default);

        var refusal = await Assert.ThrowsAsync<StoreException>(() => _site.ConnectAsync(partitions: 128));

        Assert.Contains("has 64 partitions", refusal.Message, StringComparison.Ordinal);
        Assert.Null(await _site.Record.ReadAsync());
    }

    [Fact]
    public async Task Silo_WithOtherGroupsThanTheArbiter_IsRefusedAndLaysNothingOut()
    {
        var site = SiteId.Parse("a");
        await _site.Arbiter.CommitAsync(OwnershipOperations.Create([new(0), new(1)], [new(site, "a0")], _ => site), default);

        var refusal = await Assert.ThrowsAsync<StoreException>(() => _site.ConnectAsync(groups: 3));

        Assert.Contains("has 2 groups", refusal.Message, StringComparison.Ordinal);
        Assert.Null(await _site.Record.ReadAsync());
    }
}
