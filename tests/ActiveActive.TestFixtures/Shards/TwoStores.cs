using ActiveActive.Arbitration;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Silo.InMemory;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Shards;

/// <summary>A site's two stores and its arbiter, without silos. The test takes each step of a move, and no lease is waited for.</summary>
internal sealed class TwoStores
{
    private static readonly SiteId Site = SiteId.Parse("a");

    private readonly SkippingClock _time = new();

    public MemoryStore[] Stores { get; } = [new(), new()];

    public VolatileArbiter Arbiter { get; set; } = new();

    public LayoutRecord Record => new(Arbiter, Site);

    public static GrainWrite FirstWrite(ReplicatedStore store, string grain) => new()
    {
        Key = store.Keys.Grain(grain, "s").ToString(), Incarnation = store.Incarnation.Value, ExpectedVersion = 0, Name = "first",
        State = new byte[] { 1 }, Life = "", LastDot = 0, Pending = new(new byte[] { 1 }, 0, 1, 1),
    };

    /// <summary>Begins a partition's move to the other store, and does the work of its first phase.</summary>
    public static async Task LeaveAsync(ReplicatedStore mover, int partition)
    {
        var from = mover.Stores.RouteOf(partition).Store;
        await LayoutOf(mover).ChangeAsync(now => Spreading.Begin(now, new(from, 1 - from, [partition], MovePhase.Leaving)));
        await TransferOf(mover).LeaveAsync(default);
    }

    public static Task AdvanceAsync(ReplicatedStore mover) => LayoutOf(mover).ChangeAsync(Spreading.Advance);

    /// <returns>The route while the new store was filled.</returns>
    public static async Task<PartitionRoute> MoveAsync(ReplicatedStore mover, int partition)
    {
        await LeaveAsync(mover, partition);
        await AdvanceAsync(mover);
        var filling = mover.Stores.RouteOf(partition);
        await TransferOf(mover).FillAsync(default);
        await AdvanceAsync(mover);
        await TransferOf(mover).ClearAsync(default);
        await LayoutOf(mover).ChangeAsync(now => Spreading.Advance(Spreading.Advance(now)));
        return filling;
    }

    /// <summary>As one more silo would.</summary>
    public Task<ReplicatedStore> ConnectAsync(int partitions = 64, int groups = 1) => ReplicatedStore.ConnectAsync(
        new()
        {
            ServiceId = "test", Connection = new() { Provider = Stores[0] }, Shards = { [1] = new() { Provider = Stores[1] } },
            Partitions = partitions, Layout = new(Site, groups, Record, _time),
        },
        () => $"{Guid.NewGuid():n}", _time, NullLogger.Instance);

    private static SiteLayout LayoutOf(ReplicatedStore store) => store.Stores.Options.Layout!;

    private static PartitionTransfer TransferOf(ReplicatedStore mover) => new(mover.Stores, LayoutOf(mover), LayoutOf(mover).Current, []);
}
