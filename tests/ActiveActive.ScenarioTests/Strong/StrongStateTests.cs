using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>Strong state in two clusters: what a caller sees while all is well.</summary>
public sealed class StrongStateTests(CalmWorld calm) : IClassFixture<CalmWorld>
{
    /// <summary>S2.</summary>
    [Fact]
    public async Task Update_BothSitesUp_IsAtBothStoresBeforeItIsAcknowledged()
    {
        await using var world = await StrongWorld.StartAsync();
        var (key, id) = (world.KeyAt("a-1"), OperationId.Parse("op-1"));

        var result = await GrainOf(world["a-1"], key).AddAsync(5, id).WaitAsync(Limit);

        Assert.Equal(5, result);
        foreach (var store in new[] { world.StoreA, world.StoreB })
            Assert.Contains(store.Log(world.GroupOf(key)).Entries, e => e.Operation == id);
    }

    /// <summary>An operator's action at the arbiter is reported with the affected group.</summary>
    [Fact]
    public async Task Ownership_GroupWasTakenOverByForce_TellsWhoDidItAndWhatMayBeLost()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var (group, silo, before) = (new GroupId(1), world["a-1"], world.Record(new GroupId(1)));
        foreach (var (epoch, by) in new[] { (900, "ann"), (1007, "kim") })
            await world.Arbiter.CommitAsync(
                ArbiterTransaction.Empty.Put(
                    OwnershipKeys.Audit(group, new(epoch)), ArbiterRevision.Absent,
                    OwnershipRecords.Encode(new ForcedTakeOverNote(by, "site b burnt down", before, DateTimeOffset.UnixEpoch))),
                TestContext.Current.CancellationToken);

        await silo.Engine.Locator.RefreshAsync().WaitAsync(Limit);

        var told = silo.Ownership.Find(group)!.TakeOver!;
        Assert.Equal((1007, "kim", before.Epoch.Value, DateTimeOffset.UnixEpoch), (told.Epoch, told.By, told.ExpectedEpoch, told.At));
        Assert.Equal(before.InSync.Select(m => m.ToString()), told.InSync);
        Assert.Null(silo.Ownership.Find(new(2))!.TakeOver);
    }

    /// <summary>S1: a grain lives at its holder, whichever silo is called.</summary>
    [Fact]
    public async Task Call_ThroughAnotherSiloOfTheCluster_ReachesTheHolder()
    {
        await using var world = await StrongWorld.StartAsync();
        foreach (var (holder, caller) in new[] { ("a-1", "a-2"), ("a-2", "a-1") })
        {
            var key = world.KeyAt(holder);
            await GrainOf(world[caller], key).AddAsync(1, default).WaitAsync(Limit);

            var token = await GrainOf(world[caller], key).TokenAsync().WaitAsync(Limit);
            Assert.Equal((world.Record(world.GroupOf(key)).Epoch.Value, world.Record(world.GroupOf(key)).Holder!.Nonce),
                (token.Epoch, token.Nonce));
        }
    }

    /// <summary>T4: the wrong site answers with a redirect that is known not applied.</summary>
    [Fact]
    public async Task Call_AtTheOtherSite_IsRedirectedToTheOwner()
    {
        await using var world = await StrongWorld.StartAsync();
        var key = world.KeyAt("a-2");
        await world.UntilAsync(
            "site b knows the owner", () => world["b-1"].Ownership.Find(world.GroupOf(key)) is { OwnerSilo: "a-2", IsOwnerLive: true });

        RequestContext.Set(StrongGroups.NotForwarded, true);
        var redirect = await Assert.ThrowsAsync<NotOwnerException>(() => GrainOf(world["b-1"], key).AddAsync(1, default).WaitAsync(Limit));

        Assert.Equal((A, "a-2", world.Record(world.GroupOf(key)).Epoch.Value, CallOutcome.NotApplied),
            (redirect.OwnerSite, redirect.OwnerSilo, redirect.Epoch, redirect.Outcome));
    }

    /// <summary>
    /// A call to the wrong site is forwarded: results, exceptions, request context and cancellation work as within a cluster.
    /// </summary>
    [Fact]
    public async Task Call_AtTheOtherSite_IsSentOnOverTheSiteLink()
    {
        await using var world = await StrongWorld.StartAsync();
        var key = world.KeyAt("a-2");
        await world.UntilAsync(
            "site b knows the owner", () => world["b-1"].Ownership.Find(world.GroupOf(key)) is { OwnerSilo: "a-2", IsOwnerLive: true });
        var grain = GrainOf(world["b-1"], key);

        Assert.Equal(3, await grain.AddAsync(3, OperationId.Parse("once")).WaitAsync(Limit));
        Assert.Equal(3, await grain.AddAsync(3, OperationId.Parse("once")).WaitAsync(Limit));
        Assert.Equal("3 left", (await Assert.ThrowsAsync<ConflictException>(() => grain.TakeAsync(4, default).WaitAsync(Limit))).Message);
        RequestContext.Set("trace", "t1");
        Assert.Equal("t1", await grain.ContextAsync("trace").WaitAsync(Limit));
        Assert.Null(await grain.ContextAsync(StrongGroups.NotForwarded).WaitAsync(Limit));

        using var giveUp = new CancellationTokenSource();
        var waiting = grain.WaitAsync(giveUp.Token);
        await TallyGrain.Waiting.Task.WaitAsync(Limit);
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(Limit));
        Assert.Equal(3, await GrainOf(world["a-1"], key).GetAsync().WaitAsync(Limit));
    }

    /// <summary>S1: uncommitted state is never visible.</summary>
    [Fact]
    public async Task Value_WhileAWriteIsUnderWay_ShowsWhatIsCommitted()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = world.KeyAt("a-1");
        var grain = GrainOf(world["a-1"], key);
        await grain.AddAsync(1, default).WaitAsync(Limit);
        using var held = new HeldBack(world.StoreB);

        var write = grain.AddAsync(1, default);
        await held.Asked.WaitAsync(Limit);
        Assert.Equal(1, await grain.GetAsync().WaitAsync(Limit));
        Assert.False(write.IsCompleted);
        held.Release();

        Assert.Equal(2, await write.WaitAsync(Limit));
        Assert.Equal(2, await grain.GetAsync().WaitAsync(Limit));
    }

    /// <summary>Operations of a hot grain that queue up while a batch is under way are the next batch: one entry of the log.</summary>
    [Fact]
    public async Task Update_ManyAtOnce_ShareEntries()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = world.KeyAt("a-1");
        var grain = GrainOf(world["a-1"], key);
        using var held = new HeldBack(world.StoreB);
        var first = grain.AddAsync(1, default);
        await held.Asked.WaitAsync(Limit);
        var rest = Enumerable.Range(0, 100).Select(_ => grain.AddAsync(1, default)).ToArray();
        // The hundred have queued once a later call, which is taken in order, has been answered.
        Assert.Equal(0, await grain.GetAsync().WaitAsync(Limit));
        held.Release();

        var results = await Task.WhenAll(rest.Prepend(first)).WaitAsync(Limit);

        Assert.Equal(Enumerable.Range(1, 101).Select(i => (long)i), results.Order());
        Assert.Equal(2, world.StoreA.Log(world.GroupOf(key)).Last);
    }

    /// <summary>
    /// An operation that throws is not applied, changes nothing, and is reported only once the state it saw is committed.
    /// </summary>
    [Fact]
    public async Task Update_OperationThrows_ChangesNothing()
    {
        var grain = GrainOf(calm.World["a-1"], "throws");
        await grain.AddAsync(3, default).WaitAsync(Limit);

        var refused = await Assert.ThrowsAsync<ConflictException>(() => grain.TakeAsync(5, OperationId.Parse("too-much")).WaitAsync(Limit));

        Assert.Equal(("3 left", CallOutcome.NotApplied), (refused.Message, refused.Outcome));
        Assert.Equal(3, await grain.GetAsync().WaitAsync(Limit));
        Assert.Equal(1, await grain.TakeAsync(2, OperationId.Parse("too-much")).WaitAsync(Limit)); // it was not applied, so its id is free
    }

    /// <summary>S5.</summary>
    [Fact]
    public async Task Update_SameOperationAgain_TakesEffectOnceAndAnswersTheSame()
    {
        var grain = GrainOf(calm.World["a-1"], "again");
        var id = OperationId.Parse("once");

        var results = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => grain.AddAsync(7, id))).WaitAsync(Limit);
        await grain.AddAsync(1, default).WaitAsync(Limit);

        Assert.All(results, result => Assert.Equal(7, result));
        Assert.Equal(7, await grain.AddAsync(7, id).WaitAsync(Limit));
        Assert.Equal(8, await grain.GetAsync().WaitAsync(Limit));
    }

    /// <summary>O1: the log is trimmed into the cells at both stores, and a reactivated grain loads from cell and log.</summary>
    [Fact]
    public async Task Log_WritesGoOn_IsTrimmedIntoTheCellsOfBothStores()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = world.KeyAt("a-1");
        var (grain, group) = (GrainOf(world["a-1"], key), world.GroupOf(key));
        for (var i = 1; i <= 20; i++) await grain.AddAsync(1, OperationId.Parse($"op-{i}")).WaitAsync(Limit);
        await world.UntilAsync("both logs are trimmed", () => world.StoreA.Log(group).Base > 10 && world.StoreB.Log(group).Base > 10);

        Assert.Single(world.StoreA.Cells(group));
        Assert.Single(world.StoreB.Cells(group));
        await grain.EndActivationAsync();
        Assert.Equal(20, await grain.GetAsync().WaitAsync(Limit));
        Assert.Equal(1, await grain.AddAsync(1, OperationId.Parse("op-1")).WaitAsync(Limit));
    }

    /// <summary>S2: a task that outlives its activation holds stale state.</summary>
    [Fact]
    public async Task Update_ByATaskOfAnActivationThatHasEnded_IsRefusedAndNothingIsOverwritten()
    {
        var world = calm.World;
        var key = world.KeyAt("a-1");
        var grain = GrainOf(world["a-1"], key);
        var (added, go) = TallyGrain.Later[key] =
            (new(TaskCreationOptions.RunContinuationsAsynchronously), new(TaskCreationOptions.RunContinuationsAsynchronously));
        await grain.AddAsync(1, default).WaitAsync(Limit);
        await grain.AddLaterAsync(100).WaitAsync(Limit);
        await grain.EndActivationAsync();
        await grain.AddAsync(1, default).WaitAsync(Limit);

        go.SetResult();

        Assert.Equal(CallOutcome.NotApplied,
            (await Assert.ThrowsAsync<OwnerUnreachableException>(() => added.Task.WaitAsync(Limit))).Outcome);
        Assert.Equal(2, await grain.GetAsync().WaitAsync(Limit));
    }

    /// <summary>A store whose answers are kept from the holder until they are released.</summary>
    private sealed class HeldBack : IDisposable
    {
        private readonly ActiveActive.Arbitration.VolatileStrongStore _store;
        private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public HeldBack(ActiveActive.Arbitration.VolatileStrongStore store)
        {
            _store = store;
            store.OnRequest = (_, request) =>
            {
                if (request.Kind != Protocol.Ownership.StoreRequestKind.Append) return ActiveActive.Arbitration.StoreFault.None;
                _asked.TrySetResult();
                return ActiveActive.Arbitration.StoreFault.Refuse;
            };
        }

        public Task Asked => _asked.Task;

        public void Release() => _store.OnRequest = null;

        public void Dispose() => Release();
    }
}
