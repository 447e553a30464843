using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.Tests.Silo;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Formats;

/// <summary>What a store and a backup hold of a grain with patches and archived operations (G1, S5).</summary>
public sealed class GrowthFormatTests(PrivateRedis redis) : IClassFixture<PrivateRedis>
{
    private static readonly OperationSlot Operation = new(0, 77, 0x88, 1_700_000_000_000);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task PatchedStateAndArchive()
    {
        await using var content = await StoreContent.ConnectAsync(redis.ConnectionString());
        var options = new ReplicatedStoreOptions
        {
            ServiceId = "shop",
            Connection = { ConnectionString = redis.ConnectionString(), Needed = StoreDurability.None }
        };
        await using var store = await ReplicatedStore.ConnectAsync(
            options, () => "a0", TimeProvider.System, NullLogger.Instance, Cancelled);
        var (grain, partition) = (store.Keys.Grain("cart/1", "cart").ToString(), ReplicatedKeys.PartitionOf("cart/1"));
        var before = "a state that is long enough for its patch to be less than half as long as it is itself: one"u8.ToArray();
        byte[] after = [.. before, .. ", two"u8];
        var write = new GrainWrite
        {
            Key = grain, Incarnation = "a0", ExpectedVersion = 0, Name = "w", Schema = 2, State = before, Life = "", LastDot = 0,
        };
        await store.WriteAsync(partition, write);
        await store.WriteAsync(partition, write with
        {
            ExpectedVersion = 1,
            State = after,
            Patch = new StatePatch(1, BytePatch.Between(before, after)),
            Eviction = new Eviction([Operation], new ArchiveMark(1, Operation.At)),
        });

        var written = await content.ReadAsync(key => key == grain || key.Contains("/operation", StringComparison.Ordinal));
        await Capture.HoldsAsync(
            "store-replicated-growth", 1, written, ReadAsync, (Convert.ToHexString(after), 2, new ArchiveMark(1, Operation.At), Operation));

        async Task<(string, int, ArchiveMark, OperationSlot)> ReadAsync(string captured)
        {
            await content.WriteAsync(captured);
            var record = await store.ReadAsync(grain, Cancelled);
            return (Convert.ToHexString(record.State.Span), record.Schema, record.Archived,
                (await store.Operations.FindAsync(partition, grain, [Operation.Operation])).Single());
        }
    }

    [Fact]
    public void PageOfTheArchive() => Capture.Holds(
        "archive-page", 1, System.Text.Encoding.ASCII.GetBytes(ArchivePage.Of(5, 100, [Operation]).Encode()),
        bytes => ArchivePage.Decode(System.Text.Encoding.ASCII.GetString(bytes)) is { } page
            ? (page.Newest, page.Grain, page.Mark, page.Operations.Single()) : default,
        (Operation.At, (UInt128)5, 100L, Operation.Operation));

    [Fact]
    public void OperationsLostInAMend() => Capture.Holds(
        "lost-operations", 1, System.Text.Encoding.ASCII.GetBytes(LostOperations.None.With(10, 20).With(30, 40).Encode()),
        bytes => LostOperations.Decode(System.Text.Encoding.ASCII.GetString(bytes)) is var lost
            ? (lost.FirstOutside(10), lost.FirstOutside(25), lost.FirstOutside(39)) : default,
        (20L, 25L, 40L));

    [Fact]
    public void PageInABackup() => Capture.Holds(
        "archive-backup", 1, ArchiveBackup.Encode(5, 100, [Operation]),
        bytes => ArchiveBackup.Decode(bytes) is var page ? (page.Grain, page.Mark, page.Operations.Single()) : default,
        ((UInt128)5, 100L, Operation));
}
