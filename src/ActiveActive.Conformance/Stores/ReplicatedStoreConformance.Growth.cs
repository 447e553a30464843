using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using StackExchange.Redis;

namespace ActiveActive.Conformance;

/// <summary>S5 for a grain with more operations than its ring holds, and G1 for a state that is stored as patches.</summary>
public abstract partial class ReplicatedStoreConformance
{
    [Fact]
    public async Task Operations_ManyMoreThanTheRingHolds_AreAllKnownToTheNextActivation()
    {
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "busy");
        Assert.Equal(1_000, await grain.CountAsync(0, 1_000));
        Assert.Equal((0, 0L), (grain.LookUps, await ArchivedAsync(store, grain)));
        for (var id = 1_000; id < 1_120; id++) await grain.CountAsync(id, 1);
        await grain.CountAsync(1_120, 1_380);

        var next = new StoredGrain(store, "busy", activation: 2) { Now = grain.Now + OperationMemory.Retention };

        Assert.Equal((0, 0), (await grain.CountAsync(0, 2_500), await next.CountAsync(0, 2_500)));
        await Assert.ThrowsAsync<ConflictException>(() => next.CountAsync(3, 1, fingerprint: 8));
        Assert.Equal(2_500, next.Count);
        Assert.Equal(1_200, await new StoredGrain(store, NeighbourOf("busy")).CountAsync(0, 1_200));
    }

    /// <summary>S5: a relay finds by the count that there are operations to send, and by their time which.</summary>
    [Fact]
    public async Task Operations_FromATimeOn_AreCountedWithWhatIsPendingAndListed()
    {
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "sent");
        await grain.CountAsync(0, 300);
        grain.Now += TimeSpan.FromSeconds(1);
        await grain.CountAsync(300, 1_200);
        var record = await store.ReadAsync(grain.Key);
        var since = grain.Now.ToUnixTimeMilliseconds();

        var archived = await store.Operations.ListAsync(grain.Partition, grain.Key, record.Archived, since, default).ToListAsync();

        Assert.Equal(1_500, (await store.ReadPendingAsync(grain.Key)).OperationCount);
        Assert.Equal(1_200, SentOperations.Among([.. archived, .. record.Operations], record, since).DistinctBy(o => o.Operation).Count());
    }

    [Fact]
    public async Task Operation_RepeatedFarBehindInOneQueue_IsAppliedOnce()
    {
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "queue");
        await grain.CountAsync(0, 1_100);

        await grain.CountAsync([.. Enumerable.Range(1_100, 2_000), 1_100, 500]);

        Assert.Equal(3_100, grain.Count);
    }

    /// <summary>F5.</summary>
    [Fact]
    public async Task Operation_ArchivedByAnotherActivationAfterItWasLookedUp_IsAppliedOnce()
    {
        await using var store = await ConnectAsync();
        var (one, other) = (new StoredGrain(store, "twice"), new StoredGrain(store, "twice", activation: 2));
        await one.CountAsync(0, 1_100);
        one.BeforeWrite = _ => other.CountAsync(1_100, 1_300);

        Assert.Equal(0, await one.CountAsync(1_100, 1));

        Assert.Equal(2_400, one.Count);
    }

    /// <summary>An earlier release neither archives nor moves the mark.</summary>
    [Fact]
    public async Task Operations_InARingThatAnEarlierReleaseWrote_AreArchivedInTime()
    {
        await using var store = await ConnectAsync();
        await new StoredGrain(store, "mixed").CountAsync(0, 1_050);
        await new StoredGrain(store, "mixed", activation: 2, archives: false).CountAsync(1_050, 1_234);
        var grain = new StoredGrain(store, "mixed", activation: 3);

        await grain.CountAsync(2_284, 1_500);

        Assert.Equal((0, 0), (await grain.CountAsync(0, 50), await grain.CountAsync(1_284, 2_500)));
    }

    [Fact]
    public async Task Operations_Expired_LeaveTheStoreAndNoOthersDo()
    {
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "expiring");
        await grain.CountAsync(0, 1_500);
        grain.Now += OperationMemory.Retention + TimeSpan.FromMilliseconds(1);
        Assert.Equal(600, await grain.CountAsync(0, 600));

        await ExpireAsync(store, grain, grain.Now);
        Assert.Equal((600, 0L), ((await store.ReadAsync(grain.Key)).Operations.Count, await ArchivedAsync(store, grain)));
        Assert.Equal(0, await new StoredGrain(store, "expiring", activation: 2) { Now = grain.Now }.CountAsync(0, 600));
        await ExpireAsync(store, grain, grain.Now.AddMilliseconds(1));

        Assert.True(await store.ReadAsync(grain.Key) is { Operations: [], OperationCount: 0, Archived.Count: 0 });
        if (Server.IsRedis) Assert.DoesNotContain(await FieldsAsync(grain), field => field[0] == 'o');
        if (Server.IsRedis) Assert.False(await AskAsync(db => db.KeyExistsAsync(Keys.ArchivePages(grain.Partition))));
        grain.Now += 2 * OperationMemory.Retention;
        Assert.Equal(1_500, await grain.CountAsync(0, 1_500));
        Assert.Equal(0, await new StoredGrain(store, "expiring", activation: 3) { Now = grain.Now }.CountAsync(0, 1_500));
    }

    [Fact]
    public async Task Operation_ArchivedAgainAfterItHadExpired_OutlivesItsFirstPage()
    {
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "again");
        await grain.CountAsync(0, 1_200);
        grain.Now += 2 * OperationMemory.Retention;
        await grain.CountAsync(0, 1_200);

        await ExpireAsync(store, grain, grain.Now);

        Assert.Equal(0, await grain.CountAsync(0, 1_200));
    }

    [Fact]
    public async Task State_OfMegabytes_IsPatchedAndReadBackWholeByEveryRead()
    {
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "large");
        await grain.AddAsync(new string('x', 4_000_000));

        for (var i = 0; i < 3; i++) await grain.AddAsync($"word {i}");

        Assert.InRange(grain.LastWrite!.Size, 1, 200);
        var expected = grain.Replica.State.Encode();
        foreach (var record in new[] { await store.ReadAsync(grain.Key), await store.ReadStateAsync(grain.Key) })
            Assert.True(record.Schema == 3 && record.State.Span.SequenceEqual(expected) && GrainHash.IsSound(grain.Key, record));
        Assert.Equal(3, (await store.ReadPendingAsync(grain.Key)).Schema);
        if (!Server.IsRedis) return;
        // What an earlier release reads as the schema: newer than any, so that it leaves the grain alone.
        Assert.Equal($"{int.MaxValue}", (await AskAsync(db => db.HashGetAsync(grain.Key, "v"))).ToString().Split(' ')[2]);
    }

    [Fact]
    public async Task State_PatchedWhileAllOfItIsPending_ShipsWhole()
    {
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "pending");
        await grain.AddAsync(new string('x', 10_000), isShipped: false);

        await grain.AddAsync("word", isShipped: false);

        Assert.InRange(grain.LastWrite!.Size, 1, 200);
        Assert.Equal(grain.Replica.State.Encode(), (await store.ReadPendingAsync(grain.Key)).Delta.ToArray());
    }

    [Fact]
    public async Task Patches_ThatHaveCostAsMuchAsTheState_AreReplacedByIt()
    {
        await using var store = await ConnectAsync();
        StoredGrain[] grains = [new(store, "long"), new(store, "long", activation: 2)];
        await grains[0].AddAsync(new string('x', 110_000));

        var writes = 0;
        do await grains[writes / 50 % 2].AddAsync($"{writes++}");
        while (grains[(writes - 1) / 50 % 2].LastWrite!.Patch is not null);

        Assert.InRange(writes, 201, 250);
        Assert.Equal(0, (await store.ReadAsync(grains[0].Key)).Patches.Count);
        if (Server.IsRedis) Assert.Equal(["s"], (await FieldsAsync(grains[0])).Where(field => field[0] == 's'));
        Assert.Equal(grains[(writes - 1) / 50 % 2].Replica.State.Encode(), (await store.ReadAsync(grains[0].Key)).State.ToArray());
    }

    private static string NeighbourOf(string grain) => Enumerable.Range(0, int.MaxValue).Select(i => $"other/{i}")
        .First(other => ReplicatedKeys.PartitionOf(other) == ReplicatedKeys.PartitionOf(grain));

    private static async Task ExpireAsync(ReplicatedStore store, StoredGrain grain, DateTimeOffset before)
    {
        await store.Operations.ExpireArchiveAsync(grain.Partition, before.ToUnixTimeMilliseconds());
        await store.Operations.ExpireRingsAsync(grain.Partition, (0, ReplicatedKeys.Buckets), before.ToUnixTimeMilliseconds());
    }

    private async Task<long> ArchivedAsync(ReplicatedStore store, StoredGrain grain) =>
        Server.IsRedis ? await AskAsync(db => db.HashLengthAsync(Keys.Archive(grain.Partition)))
        : await store.Data.Operations
            .ListAsync(grain.Partition, new Dictionary<UInt128, long> { [ArchivePage.DigestOf(grain.Key)] = long.MaxValue }, 0, default)
            .Select(page => page.Operations.LongLength).SumAsync();

    private protected async Task<string[]> FieldsAsync(StoredGrain grain) =>
        Array.ConvertAll(await AskAsync(db => db.HashKeysAsync(grain.Key)), field => field.ToString());

    private protected async Task<T> AskAsync<T>(Func<IDatabase, Task<T>> ask)
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        return await ask(connection.GetDatabase());
    }
}

/// <summary>Adds what only a store needs that may die within a commit.</summary>
public abstract class ScriptedReplicatedConformance : ReplicatedStoreConformance
{
    private protected ScriptedReplicatedConformance(TestStore server) : base(server)
    {
    }

    /// <summary>What a store leaves that dies after a whole write's HSET.</summary>
    [Fact]
    public async Task Patches_LeftBehindByAWholeWrite_DoNotCountAndAreRemoved()
    {
        await using var store = await ConnectAsync();
        var grain = new StoredGrain(store, "torn");
        await grain.AddAsync(new string('x', 10_000));
        await AskAsync(db => db.HashSetAsync(grain.Key, "sn", ""));
        await AskAsync(db => db.HashSetAsync(grain.Key, "s2", "stale"));
        var next = new StoredGrain(store, "torn", activation: 2);

        await next.AddAsync("word");

        Assert.Equal(2, next.Replica.State.Value.Second.Items.Count);
        Assert.Equal(["s"], (await FieldsAsync(grain)).Where(field => field[0] == 's'));
    }
}
