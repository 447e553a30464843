using System.Globalization;
using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Operator.Backup;
using ActiveActive.Operator.Stores;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.WorldTests.Stores;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Backup;

/// <summary>
/// A backup of a real store that is written to, restored to another one: from redis-server to the local world's, and back.
/// </summary>
public sealed class BackupStoreTests : IAsyncLifetime
{
    private const string Service = "shop";
    private const int Groups = 4;
    private static readonly SiteId A = SiteId.Parse("a");
    private readonly StoreProcess _redis = new RedisProcess();
    private readonly StoreProcess _garnet = new GarnetProcess();
    private readonly string _folder = TestFolder.Create();
    private int _minted;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string FileName => Path.Combine(_folder, "site.backup");

    public async ValueTask InitializeAsync()
    {
        if (_redis.Missing is null) await Task.WhenAll(_redis.StartAsync(), _garnet.StartAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _redis.DisposeAsync();
        await _garnet.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>S2, G3: what one write made because of another is never there without it, whichever groups they are of.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restore_OfABackupUnderWrites_HoldsAllThatWasAcknowledgedAndOneMoment(bool fromRedis)
    {
        if (_redis.Missing is not null) Assert.Skip(_redis.Missing);
        var (source, target) = fromRedis ? (_redis, _garnet) : (_garnet, _redis);
        var arbiter = new VolatileArbiter();
        await using var strong = Strong(source, arbiter);
        var chain = await WriteChain.BeginAsync(strong, arbiter);
        await using var replicated = await ConnectAsync(source);
        for (var grain = 0; grain < 300; grain++)
            await WriteAsync(replicated, $"cart/{grain}", $"before {grain}", operations: grain == 7 ? 900 : 1);
        await using var plain = await ConnectionMultiplexer.ConnectAsync(source.ConnectionString);
        await plain.GetDatabase().HashSetAsync($"{Service}/state/register/x/plain", [new("data", "{}"), new("etag", "1")]);

        using var stop = new CancellationTokenSource();
        await chain.WriteAsync(2_000);
        var writing = Task.Run(() => chain.WriteAsync(int.MaxValue, stop.Token));
        var acknowledged = chain.Acknowledged;
        var (header, summary, damaged) = await BackupFile.WriteAsync(
            FileName, replaces: false,
            stream => new SiteBackup(new(A, source.ConnectionString, Service), arbiter, TimeProvider.System).SaveAsync(stream, Cancelled));
        await stop.CancelAsync();
        await writing;
        var fresh = new VolatileArbiter();
        await RestoreAsync(target, fresh);

        Assert.Empty(damaged);
        Assert.Equal((Groups, 300), (header.Groups, summary.Records[BackupPart.Replicated]));
        var last = await WriteChain.RequireOneMomentAsync(Strong(target, fresh), (await RecordsAsync(fresh))[0]);
        Assert.True(last >= acknowledged, $"write {acknowledged} was acknowledged before, and the last one in the backup is {last}");
        await using var restored = await ConnectAsync(target);
        for (var grain = 0; grain < 300; grain++)
        {
            var key = restored.Keys.Grain($"cart/{grain}", "state").ToString();
            Assert.True((await restored.ReadCheckedAsync(key, Cancelled)).IsSound, key);
            var record = await restored.ReadAsync(key, Cancelled);
            Assert.Equal($"before {grain}", Encoding.UTF8.GetString(record.State.Span));
            Assert.Equal((grain == 7 ? 900 : 1, 0), (record.Operations.Count, record.Delta.Length));
        }

        await using var there = await ConnectionMultiplexer.ConnectAsync(target.ConnectionString);
        Assert.Equal("{}", (string?)await there.GetDatabase().HashGetAsync($"{Service}/state/register/x/plain", "data"));
        Assert.NotEqual(replicated.Incarnation.Value, restored.Incarnation.Value);
    }

    [Fact]
    public async Task Restore_Interrupted_KeepsSilosOutUntilItIsMadeAgain()
    {
        if (_redis.Missing is not null) Assert.Skip(_redis.Missing);
        await BackUpAFewAsync();
        var fresh = new VolatileArbiter();

        await Assert.ThrowsAsync<OperationCanceledException>(() => RestoreAsync(_garnet, fresh, most: 2));

        var refused = await Assert.ThrowsAsync<StoreException>(() => ConnectAsync(_garnet));
        Assert.Contains("is not finished: run 'activeactive restore' again", refused.Message, StringComparison.Ordinal);
        Assert.Empty(await RecordsAsync(fresh));
        await RestoreAsync(_garnet, fresh);
        await using (await ConnectAsync(_garnet)) Assert.Equal(Groups, (await RecordsAsync(fresh)).Count);
        await Assert.ThrowsAsync<ConflictException>(() => RestoreAsync(_garnet, fresh));
    }

    [Fact]
    public async Task Restore_InterruptedBetweenOpeningTwoStores_CanBeMadeAgain()
    {
        if (_redis.Missing is not null) Assert.Skip(_redis.Missing);
        await BackUpAFewAsync();
        await _redis.RenewAsync();
        var fresh = new VolatileArbiter();
        StoreSet stores = new(A, new Dictionary<int, string> { [0] = _redis.ConnectionString, [1] = _garnet.ConnectionString }, Service);
        var count = await RestoreBothAsync();
        var backup = await BackupFile.ReadAsync(FileName, (header, _, _) => Task.FromResult(header.Id), Cancelled);
        await stores[0].CloseAsync(backup, Cancelled);

        Assert.Equal(count, await RestoreBothAsync());

        // Store 1 may have been used since, so it is no part of a restore that began later.
        await _redis.RenewAsync();
        fresh = new VolatileArbiter();
        await Assert.ThrowsAsync<OperationCanceledException>(() => RestoreAsync(_redis, fresh, most: 1));
        var refusal = await Assert.ThrowsAsync<ConflictException>(RestoreBothAsync);
        Assert.Contains("a/1 belongs to installation", refusal.Message, StringComparison.Ordinal);

        Task<long> RestoreBothAsync() => BackupFile.ReadAsync(FileName, (header, _, records) =>
            new SiteRestore(A, [stores], fresh, TimeProvider.System).RunAsync(header, records(Cancelled), Cancelled), Cancelled);
    }

    [Fact]
    public async Task Restore_WithoutStrongState_CountsOnlyWhatItWrites()
    {
        if (_redis.Missing is not null) Assert.Skip(_redis.Missing);
        await BackUpAFewAsync();
        var expected = await BackupFile.ReadAsync(
            FileName,
            async (_, _, records) => await records(Cancelled).LongCountAsync(record => record.Part == BackupPart.Replicated, Cancelled),
            Cancelled);

        Assert.Equal(expected, await RestoreAsync(A, [(A, _garnet.ConnectionString)], arbiter: null));
    }

    /// <summary>O11: the application's databases still have the exported rows, which must not be imported as somebody's own.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public async Task Restore_OfABackupAfterAnExport_KnowsOfItAndIsNotPaused(bool wasExported)
    {
        if (_redis.Missing is not null) Assert.Skip(_redis.Missing);
        var (before, fresh) = (new VolatileArbiter(), new VolatileArbiter());
        if (wasExported) await ExportPause.SetAsync(before, ExportStage.Closed, Cancelled);
        await BackUpAFewAsync(before);

        await RestoreAsync(_garnet, fresh);

        Assert.Equal(wasExported ? ExportStage.Over : ExportStage.Never, (await ExportPause.ReadAsync(fresh, Cancelled)).Stage);
    }

    [Fact]
    public async Task Restore_OfABackupUnderManualFailover_HasThePolicyAndTheRuleOnTakeovers()
    {
        if (_redis.Missing is not null) Assert.Skip(_redis.Missing);
        var (before, fresh) = (new VolatileArbiter(), new VolatileArbiter());
        (string Key, byte[] Value)[] kept =
        [
            ("agreed/traffic-policy/00", "{\"rules\":"u8.ToArray()), ("agreed/traffic-policy/01", "[]}"u8.ToArray()),
            (OwnershipKeys.TakeOvers, OwnershipRecords.Encode(new TakeOverRule(IsAutomatic: false, [], 7, "gateway-a"))),
        ];
        foreach (var (key, value) in kept) await before.PutOnceAsync(key, value, Cancelled);
        await BackUpAFewAsync(before);

        await RestoreAsync(_garnet, fresh);

        foreach (var (key, value) in kept) Assert.Equal(value, (await fresh.RequireEntryAsync(key, Cancelled)).Value.ToArray());
    }

    /// <summary>Backs up a store with a little of each kind of state.</summary>
    private async Task BackUpAFewAsync(VolatileArbiter? arbiter = null)
    {
        arbiter ??= new();
        await using (var strong = Strong(_redis, arbiter)) await (await WriteChain.BeginAsync(strong, arbiter)).WriteAsync(50);
        await using (var replicated = await ConnectAsync(_redis)) await WriteAsync(replicated, "cart/1", "state", operations: 1);
        await BackupFile.WriteAsync(
            FileName, replaces: false,
            stream => new SiteBackup(new(A, _redis.ConnectionString, Service), arbiter, TimeProvider.System).SaveAsync(stream, Cancelled));
    }

    /// <summary>The first site has strong state for both; the other one brings what only it had.</summary>
    [Fact]
    public async Task Restore_OfTheOtherSiteToo_LeavesStrongStateAsItIs()
    {
        if (_redis.Missing is not null) Assert.Skip(_redis.Missing);
        await BackUpAFewAsync();
        var fresh = new VolatileArbiter();
        await RestoreAsync(_garnet, fresh);
        var b = SiteId.Parse("b");
        (SiteId, string)[] stores = [(b, _redis.ConnectionString)];

        // What a store has is never merged with a backup.
        await Assert.ThrowsAsync<ConflictException>(() => RestoreAsync(b, stores, null));
        await _redis.RenewAsync();
        await RestoreAsync(b, stores, null);

        Assert.All(await RecordsAsync(fresh), record => Assert.Equal(A, Assert.Single(record.InSync).Site));
        await using var restored = await ConnectAsync(_redis);
        Assert.Equal(1, (await restored.ReadAsync(restored.Keys.Grain("cart/1", "state").ToString(), Cancelled)).Version);
        await using var redis = await ConnectionMultiplexer.ConnectAsync(_redis.ConnectionString);
        Assert.False(await redis.GetDatabase().KeyExistsAsync(new StrongKeys(Service).Log(new(1))));
    }

    /// <summary>Restores the file, or its first records and then no more.</summary>
    private Task<long> RestoreAsync(StoreProcess target, IArbiter arbiter, int most = int.MaxValue) =>
        RestoreAsync(A, [(A, target.ConnectionString)], arbiter, most);

    private Task<long> RestoreAsync(
        SiteId site, IReadOnlyList<(SiteId, string)> stores, IArbiter? arbiter, int most = int.MaxValue) => BackupFile.ReadAsync(
        FileName,
        (header, _, records) => new SiteRestore(
            site, [.. stores.Select(store => new StoreSet(store.Item1, store.Item2, Service))], arbiter, TimeProvider.System)
            .RunAsync(header, SomeAsync(records(Cancelled), most), Cancelled),
        Cancelled);

    private static async IAsyncEnumerable<BackupRecord> SomeAsync(IAsyncEnumerable<BackupRecord> records, int most)
    {
        await foreach (var record in records)
        {
            if (most-- == 0) throw new OperationCanceledException("interrupted");
            yield return record;
        }
    }

    private static async Task<IReadOnlyList<GroupRecord>> RecordsAsync(VolatileArbiter arbiter) =>
        [.. (await arbiter.ListAsync(OwnershipKeys.Groups, Cancelled)).Entries.Select(e => OwnershipRecords.DecodeGroup(e.Value.Span))];

    private RedisStrongStore Strong(StoreProcess store, IArbiter arbiter) => new(
        new RedisStrongStoreOptions { ConnectionString = store.ConnectionString, CallTimeout = StoreProcess.Patience }, Service, A, Groups,
        arbiter, Mint, NullLogger<RedisStrongStore>.Instance);

    private Task<ReplicatedStore> ConnectAsync(StoreProcess store) => ReplicatedStore.ConnectAsync(
        new ReplicatedStoreOptions
        { ServiceId = Service, Connection = { ConnectionString = store.ConnectionString, CallTimeout = StoreProcess.Patience } },
        Mint, TimeProvider.System, NullLogger.Instance, Cancelled);

    private string Mint() => $"life-{Interlocked.Increment(ref _minted)}";

    private static async Task WriteAsync(ReplicatedStore store, string grain, string state, int operations)
    {
        await store.RegisterSiteAsync(new(A, true, default, "test", ""), isNew: true);
        var (key, bytes) = (store.Keys.Grain(grain, "state").ToString(), Encoding.UTF8.GetBytes(state));
        var digest = GrainDigest.Of(GrainDigest.KeyOf(key), bytes);
        foreach (var (version, slots) in Enumerable.Range(0, operations).Chunk(100).Index())
        {
            var commit = await store.WriteAsync(ReplicatedKeys.PartitionOf(grain), new GrainWrite
            {
                Key = key, Incarnation = store.Incarnation.Value, ExpectedVersion = version, Name = "w", Schema = 1, State = bytes,
                Life = "a/x/1", BeginsLife = version == 0, LastDot = version + 1, Digest = digest,
                DigestBefore = version == 0 ? GrainDigest.Absent : digest,
                Pending = new PendingDelta("delta"u8.ToArray(), 0, version + 1, 5),
                Operations = [.. slots.Select(slot => new OperationSlot(slot, (UInt128)slot, 1, 1))], OperationCount = slots[^1] + 1,
            });
            Assert.Equal(GrainCommitStatus.Committed, commit.Status);
        }
    }

    /// <summary>Writes of which each is made when the one before is acknowledged, to one group after the other.</summary>
    private sealed class WriteChain(RedisStrongStore store, string life)
    {
        private const int Cells = 25;
        private static readonly Epoch Epoch = new(1);
        private readonly long[] _places = new long[Groups];
        private int _next;

        public int Acknowledged => Volatile.Read(ref _next);

        public static async Task<WriteChain> BeginAsync(RedisStrongStore store, IArbiter arbiter)
        {
            var stores = new Dictionary<SiteId, Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>>
            { [A] = store.PrepareAsync };
            await new GroupCreation(arbiter, stores).RunAsync(Groups, Cancelled);
            var chain = new WriteChain(store, await store.ProbeAsync("test", Cancelled));
            for (var group = 0; group < Groups; group++) await chain.RunAsync(group, StoreRequestKind.Fence, r => r);
            return chain;
        }

        public async Task WriteAsync(int count, CancellationToken stop = default)
        {
            for (; count > 0 && !stop.IsCancellationRequested; count--)
            {
                var (group, value) = (_next % Groups, _next + 1);
                var body = new CommitBody(
                    CellOf(value), [StoredResult.Create(OperationId.Parse($"o{value}"), DateTimeOffset.UnixEpoch, "r"u8)], [],
                    Encoding.ASCII.GetBytes($"{value}"));
                var place = _places[group] + 1;
                await RunAsync(group, StoreRequestKind.Append, r => r with
                {
                    After = place - 1,
                    Committed = place - 1,
                    Trim = place - 1,
                    Entries = [new LogEntry(Epoch, place, default, body.Encode())],
                });
                _places[group] = place;
                Volatile.Write(ref _next, value);
                if (place % 50 == 0) await RunAsync(group, StoreRequestKind.Trim, r => r with { Trim = place - 5 });
            }
        }

        /// <summary>Each cell of a restored store has the last write that it got up to one of them.</summary>
        /// <returns>That one.</returns>
        public static async Task<int> RequireOneMomentAsync(RedisStrongStore restored, GroupRecord record)
        {
            await using var _ = restored;
            var found = new Dictionary<(int, string), int>();
            var holder = new StoreHolder(record.InSync.Single().StoreIncarnation, record.Epoch.Next, "next");
            for (var group = 0; group < Groups; group++)
            {
                var request = new StoreRequest(1, StoreRequestKind.Fence, holder.Epoch, holder.Nonce)
                { StoreIncarnation = holder.Incarnation };
                var fence = await restored.ExecuteAsync(new(group), request, Cancelled);
                Assert.Equal((LogStatus.Accepted, 0), (fence.Status, fence.Log!.Entries.Count));
                for (var cell = 0; cell < Cells; cell++)
                {
                    var stored = (await restored.ReadCellAsync(new(group), holder, $"cell/{cell}", Cancelled))!;
                    if (stored.State.Length > 0)
                        found[(group, stored.Name)] = int.Parse(stored.State.Span, CultureInfo.InvariantCulture);
                }
            }

            var last = found.Values.Max();
            var written = Enumerable.Range(1, last).GroupBy(value => ((value - 1) % Groups, CellOf(value)))
                .ToDictionary(writes => writes.Key, writes => writes.Last());
            Assert.Equal(written.OrderBy(w => w.Value), found.OrderBy(f => f.Value));
            return last;
        }

        private static string CellOf(int value) => $"cell/{value * 7 % Cells}";

        private async Task RunAsync(int group, StoreRequestKind kind, Func<StoreRequest, StoreRequest> with)
        {
            var reply = await store.ExecuteAsync(
                new(group), with(new StoreRequest(1, kind, Epoch, "n") { StoreIncarnation = life }), CancellationToken.None);
            Assert.Equal(LogStatus.Accepted, reply.Status);
        }
    }
}
