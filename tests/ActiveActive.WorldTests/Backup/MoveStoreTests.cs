using ActiveActive.Arbitration;
using ActiveActive.Operator;
using ActiveActive.Operator.Stores;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.WorldTests.Postgres;
using ActiveActive.WorldTests.Stores;

namespace ActiveActive.WorldTests.Backup;

/// <summary>What <c>operator move-store</c> carries, and when it refuses.</summary>
public sealed class MoveStoreTests(SharedPostgres postgres) : ReplicatedStoreTests(new RedisProcess()), IClassFixture<SharedPostgres>
{
    private static readonly SiteId A = SiteId.Parse("a"), B = SiteId.Parse("b");

    private readonly VolatileArbiter _arbiter = new();

    [Fact]
    public async Task Site_MovedToPostgresAndBack_HasWhatOnlyItsStoreHad()
    {
        await using var back = new RedisProcess();
        await Task.WhenAll(back.StartAsync(), PrepareAsync());
        var expected = await ContentAsync(Server);

        foreach (var (from, to) in ((TestStore, TestStore)[])[(Server, postgres.Server), (postgres.Server, back)])
        {
            await Move(from, () => RenewAsync(B)).RunAsync(StoreOf(to), default);

            Assert.Equal(expected, await ContentAsync(to));
            Assert.Contains(
                "move-store", (await Assert.ThrowsAsync<StoreException>(() => ContentAsync(from))).Message, StringComparison.Ordinal);
        }

        await Move(Server, () => RenewAsync(B)).ReopenAsync(dropsLaterWrites: false, default);
        Assert.Equal(expected, await ContentAsync(Server));
    }

    [Fact]
    public async Task Reopen_AfterASiloHasRunOnTheNewStore_NeedsConsent()
    {
        await PrepareAsync();
        var (move, expected) = (Move(Server, () => RenewAsync(B)), await ContentAsync(Server));
        await move.RunAsync(StoreOf(postgres.Server), default);
        await RunSiloAsync(postgres.Server);

        var refusal = await Assert.ThrowsAsync<ConflictException>(() => move.ReopenAsync(dropsLaterWrites: false, default));
        await move.ReopenAsync(dropsLaterWrites: true, default);

        Assert.Contains("--drop-later-writes", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(expected, await ContentAsync(Server));
    }

    [Theory]
    [InlineData("its silo runs", "is running")]
    [InlineData("its silo has lost the arbiter", "is running")]
    [InlineData("the other site is stopped", "no running site")]
    [InlineData("the other store has lost its data", "no running site")]
    [InlineData("the new store is in use", "not empty")]
    public async Task Move_ThatWouldLoseWrites_IsRefusedAndChangesNothing(string situation, string reason)
    {
        await PrepareAsync();
        var before = await ContentAsync(Server);
        await using var silo = await ConnectAsync();
        if (situation == "the new store is in use") await ContentAsync(postgres.Server);

        var refusal = await Assert.ThrowsAsync<ConflictException>(() => Move(Server, () => situation switch
        {
            "its silo runs" => Task.WhenAll(RenewAsync(B), RenewAsync(A)),
            "its silo has lost the arbiter" => Task.WhenAll(RenewAsync(B), silo.AuditAsync(default)),
            "the other site is stopped" => Task.CompletedTask,
            "the other store has lost its data" => Task.WhenAll(RenewAsync(B), RecordAsync("b1")),
            _ => RenewAsync(B),
        }).RunAsync(StoreOf(postgres.Server), default));

        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, await ContentAsync(Server));
    }

    [Fact]
    public async Task Restore_StoreLostItsDataMeanwhile_DoesNotFinish()
    {
        await postgres.Server.RenewAsync();
        await using var restore = await StoreOf(postgres.Server).BeginRestoreAsync("backup", TimeProvider.System, default);

        await postgres.Server.RenewAsync();

        await Assert.ThrowsAsync<StoreException>(() => restore.FinishAsync());
    }

    private static SiteStore StoreOf(TestStore server) => new(server.ConnectionString, "test");

    private StoreMove Move(TestStore from, Func<Task> meanwhile) =>
        new(A, StoreOf(from), _arbiter, TimeSpan.FromHours(1), new Lease(meanwhile));

    private Task RenewAsync(SiteId site) => PutAsync(OwnershipKeys.Session(site, "1"), new byte[1]);

    private Task RecordAsync(string life) =>
        PutAsync(OwnershipKeys.Store(B), OwnershipRecords.Encode(new StoreIdentityRecord(life, "r", true)));

    private async Task PutAsync(string key, ReadOnlyMemory<byte> value) => await _arbiter.CommitAsync(
        ArbiterTransaction.Empty.Put(key, (await _arbiter.ReadAsync([key], default)).Entries[0].Revision, value), default);

    private async Task RunSiloAsync(TestStore server)
    {
        await using var strong = StoreOf(server).OpenStrong(A, groups: 1, _arbiter);
        await strong.PrepareAsync([new(0)], default);
    }

    private async Task PrepareAsync()
    {
        await postgres.Server.RenewAsync();
        await _arbiter.CommitAsync(OwnershipOperations.Create([new(0)], [new(A, "a0"), new(B, "b0")], _ => A), default);
        await RecordAsync("b0");
        await RunSiloAsync(Server);
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "busy");
        await grain.AddAsync(new string('x', 10_000));
        await grain.CountAsync(0, 1_500);
        var last = grain.LastWrite!;
        await store.WriteAsync(grain.Partition, last with
        {
            ExpectedVersion = last.Version,
            Patch = null,
            DigestBefore = last.Digest,
            Conflicts = new([new(0, 0, Bytes("lost"))], 1, 0, []),
        });
        await store.ParkAsync(1, "event", Bytes("unreadable"));
        await store.RegisterSiteAsync(new(SiteId.Parse("c"), false, DateTimeOffset.UnixEpoch, "operator", "closed"), isNew: false);
        await store.NoteClassAsync("format", "2", default);
        await store.Conflicts.NoteReplayAsync("conflict", DateTimeOffset.UnixEpoch);
        await using var states = await StoreOf(Server).OpenSiteStatesAsync();
        await states.RestoreAsync(new(BackupPart.Site, 0, "t/k/s", [new("etag", Bytes("e")), new("data", Bytes("local"))]));
        await states.WriteCheckpointAsync("{test:streams}/events-a/hub/1", "0", Bytes("42"));
    }

    private async Task<List<object>> ContentAsync(TestStore server)
    {
        await using var store = await ConnectAsync(options => options.Connection = server.Options);
        await using var states = await StoreOf(server).OpenSiteStatesAsync();
        var (grain, local) = (new StoredGrain(store, "busy", activation: 2), new Fields());
        await states.SaveAsync(local, default);
        return
        [
            await grain.CountAsync(0, 1_500), grain.Count, .. (await store.ReadAsync(grain.Key)).Conflicts.Select(c => Text(c.Content)),
            .. (await store.Conflicts.ListAsync(grain.Partition, null, null, null, 9)).Marks, .. await store.ListParkedAsync(1),
            .. await store.ReadSitesAsync(), .. await store.ReadClassNotesAsync(default), .. await store.Conflicts.ReadReplaysAsync(),
            .. local.Order(), .. (await states.ReadCheckpointsAsync()).Select(note => (note.Key, note.Part, Text(note.Value))),
        ];
    }

    private sealed class Fields : List<string>, IRecordWriter
    {
        public ValueTask WriteAsync(BackupRecord record, CancellationToken cancellationToken)
        {
            AddRange(record.Fields.Select(field => $"{record.Name} {field.Name} {Text(field.Value)}"));
            return default;
        }

        public ValueTask RequireVersionTwoAsync(CancellationToken cancellationToken) => default;
    }

    /// <summary>A wait ends once something has happened.</summary>
    private sealed class Lease(Func<Task> meanwhile) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            meanwhile().GetAwaiter().GetResult();
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
