using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>Strong state in two clusters: silos die, are cut off, stop and hand over; stores and the link fail.</summary>
public sealed class OwnershipChangeTests
{
    /// <summary>
    /// S1, S2, S5: the holder dies among writes; its site takes over, nothing acknowledged is lost, and a retry takes effect once.
    /// </summary>
    [Fact]
    public async Task HolderDies_AmongWrites_ItsSiteTakesOverWithEverythingAcknowledged()
    {
        await using var world = await StrongWorld.StartAsync(timings: ShortLease);
        var key = world.KeyAt("a-2");
        var group = world.GroupOf(key);
        var before = world.Record(group);
        var writer = new TallyWriter(world, key, "a-1");
        await writer.WriteAsync(10);

        await world.KillAsync("a-2");
        await world.UntilAsync("another silo of site a serves the group", () => world.ServerOf(group)?.Name == "a-1");
        await writer.WriteAsync(10);

        Assert.Equal(20, await GrainOf(world["a-1"], key).GetAsync().WaitAsync(Limit));
        var after = world.Record(group);
        Assert.True(after.Epoch > before.Epoch);
        Assert.Equal(2, after.InSync.Count); // within the site nothing leaves the set
    }

    /// <summary>F23: a whole site dies; the other takes over after the lease, alone in the set.</summary>
    [Fact]
    public async Task SiteDies_AmongWrites_TheOtherSiteTakesOverWithEverythingAcknowledged()
    {
        await using var world = await StrongWorld.StartAsync(timings: ShortGrace);
        var key = world.KeyAt("a-2");
        var group = world.GroupOf(key);
        var writer = new TallyWriter(world, key, "a-1");
        await writer.WriteAsync(10);

        await world.KillAsync("a-2");
        await world.KillAsync("a-1");
        await world.UntilAsync("site b serves the group", () => world.ServerOf(group)?.Site == B);
        writer.MoveTo("b-1");
        await writer.RetryAllAsync(); // each of the ten again, under its id
        await writer.WriteAsync(10);

        Assert.Equal(20, await GrainOf(world["b-1"], key).GetAsync().WaitAsync(Limit));
        Assert.Equal([B], world.Record(group).InSync.Select(m => m.Site));
    }

    /// <summary>
    /// F8, S4, S6: a holder with neither the arbiter nor heartbeats reads and writes until the end of its lease and not a moment longer.
    /// </summary>
    [Fact]
    public async Task HolderIsCutFromTheArbiter_AfterItsLease_RefusesWhileAnotherServes()
    {
        await using var world = await StrongWorld.StartAsync(timings: ShortLease, configure: WithoutHeartbeats);
        var key = world.KeyAt("a-2");
        var group = world.GroupOf(key);
        var grain = GrainOf(world["a-2"], key);
        await grain.AddAsync(1, default).WaitAsync(Limit);
        var held = world["a-2"].Engine.FindHeld(group)!;
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var telling = held.OwnershipLost.Register(told.SetResult);

        world["a-2"].Arbiter.IsCut = true;
        await world.UntilAsync(
            "another silo serves the group",
            () => world.Silos.Any(s => s.Name != "a-2" && s.Ownership.Find(group) is { IsServedHere: true }));

        Assert.False(world["a-2"].Engine.Serves(held));
        var writer = new CellWriter(world["a-2"].Engine, held, StoredCell.None("x"));
        Assert.Null(await writer.CommitAsync(OperationId.Parse("late"), new("x", [], [], default)));
        await told.Task.WaitAsync(Limit); // the refusals are the clock's; the notice follows from a store's fence
        // S3: anything it had still sent would have been fenced.
        var late = new StoreRequest(
            1, StoreRequestKind.Append, new Epoch(held.Token.Epoch), held.Token.Nonce)
        {
            StoreIncarnation = held.Source.Incarnation,
            After = 1
        };
        Assert.Equal(LogStatus.LowerEpoch, (await world.StoreA.ExecuteAsync(group, late, CancellationToken.None)).Status);
    }

    /// <summary>S5: a call that has written and then loses ownership does not claim that nothing was applied.</summary>
    [Fact]
    public async Task OwnershipIsLost_InACallThatHasWritten_TheOutcomeIsUnknown()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, timings: ShortLease, configure: WithoutHeartbeats);
        var key = world.KeyAt("a-1");
        var (added, go) =
            (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
                new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        Assert.True(TallyGrain.Gate.TryAdd(key, (added, go)));
        var call = GrainOf(world["a-1"], key).AddWaitReadAsync(1);
        await added.Task.WaitAsync(Limit);
        var held = world["a-1"].Engine.FindHeld(world.GroupOf(key))!;

        world["a-1"].Arbiter.IsCut = true;
        await world.UntilAsync("the hold is over", () => held.IsClosed);
        go.SetResult();

        var failure = await Assert.ThrowsAsync<OutcomeUnknownException>(() => call.WaitAsync(Limit));
        Assert.IsAssignableFrom<ActiveActiveException>(failure.InnerException);
        TallyGrain.Gate.TryRemove(key, out _);
    }

    /// <summary>
    /// F22, S5: the wall clock jumps a day ahead: ownership does not notice, results that are a day old by it are forgotten at every store.
    /// </summary>
    [Fact]
    public async Task WallClock_JumpsADay_OnlyOldResultsAreForgotten()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = world.KeyAt("a-1");
        var (grain, group, id) = (GrainOf(world["a-1"], key), world.GroupOf(key), OperationId.Parse("old"));
        await grain.AddAsync(1, id).WaitAsync(Limit);
        Assert.Equal(1, await grain.AddAsync(1, id).WaitAsync(Limit));
        var epoch = world.Record(group).Epoch;

        world.Clock.Ahead = TimeSpan.FromHours(25);
        await grain.AddAsync(1, OperationId.Parse("new")).WaitAsync(Limit); // carries what is to be forgotten

        Assert.Equal(3, await grain.AddAsync(1, id).WaitAsync(Limit));
        Assert.Equal(2, await grain.AddAsync(1, OperationId.Parse("new")).WaitAsync(Limit));
        Assert.Equal((epoch, "a-1"), (world.Record(group).Epoch, world.ServerOf(group)?.Name));
        await world["a-1"].Grains.GetGrain<IStrongGroupGrain>(group.Value).HandOverAsync(B).WaitAsync(Limit);
        Assert.Equal(3, await Retry.UntilOwnedAsync(() => GrainOf(world["b-1"], key).AddAsync(1, id)));
    }

    /// <summary>F10: without an arbiter nobody serves after the lease, and says so.</summary>
    [Fact]
    public async Task ArbiterAndLinkAreGone_AfterTheLease_CallsAreRefusedAsKnownNotApplied()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, timings: ShortGrace);
        var key = world.KeyAt("a-1");
        var grain = GrainOf(world["a-1"], key);
        await grain.AddAsync(1, default).WaitAsync(Limit);

        world.Arbiter.OnCall = _ => ArbiterFault.Refuse;
        world.CutLink();
        await Until.TrueAsync("nobody to serve", () => world.ServerOf(world.GroupOf(key)) is null);
        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => grain.AddAsync(1, default).WaitAsync(Limit));
        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);

        world.HealLink();
        world.Arbiter.OnCall = null;
        await world.UntilAsync("somebody serves again", () => world.ServerOf(world.GroupOf(key)) is not null);
        Assert.Equal(1, await Retry.UntilOwnedAsync(() => GrainOf(world[world.ServerOf(world.GroupOf(key))!.Name], key).GetAsync()));
    }

    /// <summary>S12, T2: a hand-over fails no caller in any silo, and takes far less than a lease.</summary>
    [Fact]
    public async Task HandOver_UnderWrites_LosesNothingAndDoesNotWaitForALease()
    {
        await using var world = await StrongWorld.StartAsync();
        var key = world.KeyAt("a-2");
        var group = world.GroupOf(key);
        var writer = new TallyWriter(world, key, "a-2");
        await writer.WriteAsync(5);
        var (epoch, written, isOver) = (world.Record(group).Epoch, 5, false);
        // No ids and no retries: a failed call fails the test, and a repeated one is counted twice.
        var writing = Task.WhenAll(world.Silos.Select(async silo =>
        {
            for (; !Volatile.Read(ref isOver); Interlocked.Increment(ref written)) await GrainOf(silo, key).AddAsync(1, default);
        }));
        await Until.TrueAsync("writes before the handover", () => writing.IsCompleted || Volatile.Read(ref written) > 20);

        var moved = await world["a-1"].Grains.GetGrain<IStrongGroupGrain>(group.Value).HandOverAsync(B).WaitAsync(Limit);
        var atHandOver = Volatile.Read(ref written);
        await Until.TrueAsync("writes after the handover", () => writing.IsCompleted || Volatile.Read(ref written) > atHandOver + 20);
        Volatile.Write(ref isOver, true);
        await writing.WaitAsync(Limit);

        Assert.Equal((B, epoch.Value + 1), (moved.OwnerSite, moved.Epoch)); // one change of holder: nobody had to take anything over
        Assert.Equal(written, await GrainOf(world["b-1"], key).GetAsync().WaitAsync(Limit));
        Assert.Equal(2, world.Record(group).InSync.Count);
        RequestContext.Set(StrongGroups.NotForwarded, true);
        var redirect = await Assert.ThrowsAsync<NotOwnerException>(() => GrainOf(world["a-1"], key).GetAsync().WaitAsync(Limit));
        Assert.Equal((B, "b-1"), (redirect.OwnerSite, redirect.OwnerSilo));
    }

    /// <summary>A graceful stop hands the silo's groups to others in its site: the epoch advances, and no lease is waited out.</summary>
    [Fact]
    public async Task SiloStops_InGoodOrder_ItsGroupsAreHandedOver()
    {
        await using var world = await StrongWorld.StartAsync(timings: OutlastingLease);
        var held = world.Groups.Where(g => world.ServerOf(g)?.Name == "a-2").ToDictionary(g => g, g => world.Record(g).Epoch);
        Assert.NotEmpty(held);

        await world.StopAsync("a-2");
        await world.UntilAsync("site a serves everything", () => world.Groups.All(g => world.ServerOf(g)?.Name == "a-1"));

        // A group that was moving to a-2 as it stopped has gone there and back.
        foreach (var (group, epoch) in held) Assert.InRange(world.Record(group).Epoch.Value, epoch.Next.Value, epoch.Next.Value + 2);
    }

    /// <summary>
    /// F6, S2, S7: the link is cut: the owner stays, its store alone in the set; healed, the other store gets everything and comes back.
    /// </summary>
    [Fact]
    public async Task LinkIsCut_AndHealed_TheSetShrinksBeforeAnswersAndIsWholeAgain()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, timings: ShortSilence);
        var key = world.KeyAt("a-1");
        var group = world.GroupOf(key);
        var writer = new TallyWriter(world, key, "a-1");
        await writer.WriteAsync(20);
        await world.UntilAsync("the log is trimmed", () => world.StoreA.Log(group).Base > 5);
        var epoch = world.Record(group).Epoch;

        world.CutLink();
        await writer.WriteAsync(5); // answered, so the set has been reduced before
        Assert.Equal([A], world.Record(group).InSync.Select(m => m.Site));
        await world.UntilAsync(
            "the log is trimmed behind the other store", () => world.StoreA.Log(group).Base > world.StoreB.Log(group).Last);
        world.HealLink();
        await world.UntilAsync("both stores are in the set", () => world.Record(group).InSync.Count == 2);
        await writer.WriteAsync(5);

        Assert.Equal(epoch, world.Record(group).Epoch);
        // The link may have been slow once more, and its store left the set again for a moment.
        await world.UntilAsync("site b serves the group", () =>
        {
            if (world.ServerOf(group) is { Name: "a-1" } server) server.Engine.HandOver(group, B);
            return world.ServerOf(group)?.Name == "b-1";
        });
        writer.MoveTo("b-1");
        await writer.RetryAllAsync();
        Assert.Equal(30, await GrainOf(world["b-1"], key).GetAsync().WaitAsync(Limit));
    }

    /// <summary>
    /// F12: a wiped store is a new incarnation: it leaves the set even without writes, and rejoins only with a full copy.
    /// </summary>
    [Fact]
    public async Task OtherStore_LosesItsDataWhileNothingIsWritten_ComesBackAsAnotherLifeWithACopy()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, timings: ShortGrace);
        var key = world.KeyAt("a-1");
        var group = world.GroupOf(key);
        var writer = new TallyWriter(world, key, "a-1");
        await writer.WriteAsync(20);

        world.StoreB.LoseData();
        await world.UntilAsync(
            "the new life is in the set", () => world.Record(group).InSync.Any(m => m is { Site.Value: "b", StoreIncarnation: "b-1" }));
        await world.KillAsync("a-1");
        await world.UntilAsync("site b serves the group", () => world.ServerOf(group)?.Name == "b-1");
        writer.MoveTo("b-1");
        await writer.RetryAllAsync();

        Assert.Equal(20, await Retry.UntilOwnedAsync(() => GrainOf(world["b-1"], key).GetAsync()));
    }

    private static void WithoutHeartbeats(StrongStateOptions options) => options.Format = 1;
}
