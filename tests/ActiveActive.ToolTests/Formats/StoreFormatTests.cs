using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.Tests.Silo;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Formats;

/// <summary>Everything the sites' stores hold, as the stores' own scripts leave it: keys, fields, indexes (G1, S3).</summary>
public sealed class StoreFormatTests(PrivateRedis redis) : IClassFixture<PrivateRedis>
{
    private static readonly SiteId Other = SiteId.Parse("b");

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ReplicatedState()
    {
        await using var content = await StoreContent.ConnectAsync(redis.ConnectionString());
        var options = new ReplicatedStoreOptions
        {
            ServiceId = "shop",
            Connection = { ConnectionString = redis.ConnectionString(), Needed = StoreDurability.None }
        };
        await using var store = await ReplicatedStore.ConnectAsync(
            options, () => "a0", new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddDays(20_000)), NullLogger.Instance, Cancelled);
        var (grain, partition) = (store.Keys.Grain("cart/1", "cart").ToString(), ReplicatedKeys.PartitionOf("cart/1"));
        await store.ReserveLivesAsync(partition, 8, Cancelled);
        await store.ReserveShipNumbersAsync(partition, 16, Cancelled);
        await WriteAsync(0, new PendingDelta("delta"u8.ToArray(), 0, 1, 5), [new OperationSlot(0, 77, 88, 99)]);
        await WriteAsync(1, null, []);
        await store.AdvanceInboxAsync(partition, Other, new InboxCheckpoint("hub", 41, [new ShipChain("b0", 12)]), "a0", ["b0"], Cancelled);
        await store.AdvanceHubCheckpointAsync(partition, Other, "hub", 41, Cancelled);
        await store.ReceivedStateAsync(partition, Other, 1, "a0", Cancelled);
        await store.AskForStateAsync(partition, Other, Cancelled);
        await store.ParkAsync(partition, "id", "parked"u8.ToArray(), Cancelled);

        await Capture.HoldsAsync(
            "store-replicated", 3,
            await content.ReadAsync(key => !key.Contains("/partition", StringComparison.Ordinal) || key == store.Keys.Partition(partition)),
            ReadAsync, await DescribeAsync());

        Task<GrainCommit> WriteAsync(
            long version, PendingDelta? pending, OperationSlot[] operations) => store.WriteAsync(partition, new GrainWrite
            {
                Key = grain, Incarnation = "a0", ExpectedVersion = version, Name = $"w{version}", Schema = 1,
                State = Encoding.ASCII.GetBytes($"state {version}"), Life = "a/a0/1", BeginsLife = version == 0, LastDot = 1,
                Pending = pending, Operations = operations, OperationCount = 1,
                Conflicts = pending is null
            ? new ConflictEntries([new ConflictSlot(0, 1_700_000_000_000, FormatSamples.Conflict.Encode())], 1, 0, []) : null,
            });

        async Task<string> ReadAsync(string captured)
        {
            await content.WriteAsync(captured);
            return await DescribeAsync();
        }

        async Task<string> DescribeAsync()
        {
            var (r, inbox) = (await store.ReadAsync(grain, Cancelled), await store.ReadInboxAsync(partition, Other, Cancelled));
            var dirty = await store.ReadDirtyAsync(partition, 10);
            return $"{r.Version} {r.WriteName} {r.Schema} {Text(r.State)} {r.Life} {Text(r.Delta)} {r.From} {r.To} {r.Since} {r.Shipped} "
                + $"{r.Operations.Single()} {r.OperationCount} "
                + $"{ConflictRecord.Decode(r.Conflicts.Single().Content.Span)!.Id} {r.ConflictCount}; "
                + $"{inbox.Checkpoint!.Hub} {inbox.Checkpoint.Offset} {inbox.Checkpoint.Chains.Single()} {inbox.Asked} "
                + $"{inbox.Answered} {inbox.IsWhole}; "
                + $"{await store.ReadHubCheckpointAsync(partition, Other, "hub", Cancelled)}; "
                + $"{Text((await store.ReadParkedAsync(partition, "id", Cancelled))!.Value)}; "
                + $"{dirty.Single().Grain}; {string.Join(' ', await store.ListGrainsAsync(partition, "", 10, Cancelled))}";
        }
    }

    [Fact]
    public async Task StrongState()
    {
        await using var content = await StoreContent.ConnectAsync(redis.ConnectionString());
        var options = new RedisStrongStoreOptions { ConnectionString = redis.ConnectionString(), Needed = StoreDurability.None };
        await using var store = new RedisStrongStore(
            options, "shop", SiteId.Parse("a"), 64, new VolatileArbiter(), () => "a0", NullLogger<RedisStrongStore>.Instance);
        var (group, holder) = (new GroupId(3), new StoreHolder("a0", new Epoch(1), "n1"));
        await store.PrepareAsync([group], Cancelled);
        await ExecuteAsync(StoreRequestKind.Fence, request => request);
        await ExecuteAsync(StoreRequestKind.Append, request => request with { Committed = 1, Trim = 1, Entries = [Entry(1), Entry(2)] });
        await ExecuteAsync(StoreRequestKind.Trim, request => request with { Trim = 1 });

        // The other groups' logs hold only their store's incarnation.
        var written = await content.ReadAsync(
            key => !key.EndsWith("/log", StringComparison.Ordinal) || key.Contains("s0003", StringComparison.Ordinal));
        await Capture.HoldsAsync("store-strong", 1, written, ReadAsync, await ReadAsync(written));

        Task<LogReply> ExecuteAsync(StoreRequestKind kind, Func<StoreRequest, StoreRequest> with) =>
            store.ExecuteAsync(
                group, with(new StoreRequest(1, kind, holder.Epoch, holder.Nonce) { StoreIncarnation = holder.Incarnation }), Cancelled);

        LogEntry Entry(long place) => new(holder.Epoch, place, OperationId.Parse($"o{place}"), new CommitBody(
            "stock/x", [StoredResult.Create(OperationId.Parse($"o{place}"), DateTimeOffset.UnixEpoch.AddDays(20_000), "result"u8)], [],
            Encoding.ASCII.GetBytes($"state {place}")).Encode());

        async Task<string> ReadAsync(string captured)
        {
            await content.WriteAsync(captured);
            var cell = (await store.ReadCellAsync(group, holder, "stock/x", Cancelled))!;
            var reply = await ExecuteAsync(StoreRequestKind.Fence, request => request);
            return $"{cell.Place} {Text(cell.State)} "
                + $"{string.Join(' ', cell.Results.Select(r => $"{r.Key}={Printable.Write(r.Value.Span)}"))}; "
                + $"{reply.Status} {reply.Committed} {reply.Log!.Base} "
                + $"{string.Join(' ', reply.Log.Entries.Select(e =>
                    $"{e.Epoch} {e.Sequence} {e.Operation} {Text(CommitBody.Decode(e.Body).State)}"))}";
        }
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
