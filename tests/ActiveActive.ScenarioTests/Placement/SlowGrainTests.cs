using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;

namespace ActiveActive.Tests.Placement;

/// <summary>S12 and S33: who waits for a slow grain. It stays slow until the others have been answered.</summary>
public sealed class SlowGrainTests
{
    private static readonly GroupId Group = new(0);

    private readonly Signal _begun = new();
    private readonly Signal _released = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_WithASlowCallOrSave_ServesItsNeighboursInTheSiloThatStays(bool isInSave)
    {
        await using var sites = await GuestSites.StartAsync();
        var (slow, neighbour, left) = (sites.Grains.Script<Declared>("slow"), sites.Grains.Script<Declared>("neighbour"), new Signal());
        var grain = await sites.ActivateAsync(sites.Holder, slow);
        (await sites.ActivateAsync(sites.Holder, neighbour)).OnDeactivate = () => Task.FromResult(left.TrySetResult());
        if (isInSave) grain.OnDeactivate = () => SlowlyAsync(grain.IncrementAsync);
        var call = isInSave ? Task.CompletedTask : slow.AskAsync(g => SlowlyAsync(g.IncrementAsync));
        if (!isInSave) await _begun.WaitAsync();

        var stop = sites.Sites.A.StopSiloAsync(sites.Holder, Token);
        await Task.WhenAll(_begun.WaitAsync(), left.WaitAsync());

        Assert.Equal($"{sites.AddressOf(sites.Guest)}", await neighbour.ReadAsync(g => g.GrainContext.Address.SiloAddress));
        _released.SetResult();
        await Task.WhenAll(call, stop);
        Assert.Equal("2", await slow.AskAsync(g => g.IncrementAsync()));
    }

    [Fact]
    public async Task Stop_WithASlowResident_KeepsItsNeighboursActiveUntilThatHasEnded()
    {
        await using var sites = await GuestSites.StartAsync();
        var (slow, neighbour) = (sites.Grains.Script<Owned>("slow"), sites.Grains.Script<Owned>("neighbour"));
        var activation = await neighbour.ReadAsync(g => g.GrainContext.ActivationId);
        var group = sites.RuntimeOf(sites.Holder).Activations[Group];
        var call = slow.AskAsync(g => SlowlyAsync(() => g.IncrementAsync()));
        await _begun.WaitAsync();

        var stop = sites.Sites.A.StopSiloAsync(sites.Holder, Token);
        await WhenSeenAsSlowAsync(group);

        Assert.Equal(activation, await neighbour.ReadAsync(g => g.GrainContext.ActivationId));
        _released.SetResult();
        await Task.WhenAll(call, stop);
        Assert.Equal("2", await slow.AskAsync(g => g.IncrementAsync()));
    }

    [Fact]
    public async Task Stop_WithAResidentThatSavesSlowly_ServesTheGrainsThatAreNone()
    {
        await using var sites = await GuestSites.StartAsync();
        var (slow, neighbour) = (sites.Grains.Script<Owned>("slow"), sites.Grains.Script<Declared>("neighbour"));
        await slow.ReadAsync(g => g.OnDeactivate = () => SlowlyAsync(() => g.IncrementAsync()));

        var stop = sites.Sites.A.StopSiloAsync(sites.Holder, Token);
        await _begun.WaitAsync();

        Assert.Equal("1", await neighbour.AskAsync(g => g.IncrementAsync()));
        _released.SetResult();
        await stop;
        Assert.Equal(["2", "2"], [await slow.AskAsync(g => g.IncrementAsync()), await neighbour.AskAsync(g => g.IncrementAsync())]);
    }

    /// <summary>A departure waits longer while that count rises, and a guest has no log of its own to see its writes in.</summary>
    [Fact]
    public async Task Stop_WithAGuestThatSavesInSteps_CountsItsWritesAsProgress()
    {
        await using var sites = await GuestSites.StartAsync();
        var grain = await sites.ActivateAsync(sites.Guest, sites.Grains.Script<Declared>("slow"));
        var group = sites.RuntimeOf(sites.Guest).Placed[Group];
        grain.OnDeactivate = async () =>
        {
            await grain.IncrementAsync();
            await grain.IncrementAsync();
        };

        await sites.Sites.A.StopSiloAsync(sites.Guest, Token);

        Assert.Equal(2, group.Writes);
    }

    [Fact]
    public async Task Stop_OfASitesLastSilo_WithASlowSave_HandsTheOtherGroupsOver()
    {
        await using var sites = await ScriptedSites.StartAsync(silos: 1, ("Strong:Groups", "4"), ("Strong:HomeSite", "a"));
        var ownership = sites.A.Services.GetRequiredService<IGroupOwnership>();
        var scripts = Enumerable.Range(0, 100).Select(key => sites.B.Grains.Script<MovedIn>($"{key}"))
            .DistinctBy(script => ownership.GroupOf(script.Grain.GetGrainId())).ToArray();
        await scripts[0].ReadAsync(g => g.OnDeactivate = () => SlowlyAsync(g.IncrementAsync));
        await scripts[1].ReadAsync(g => g.OnDeactivate = g.IncrementAsync);
        var other = ownership.GroupOf(scripts[1].Grain.GetGrainId());

        var stop = sites.A.StopAsync(Token);
        await _begun.WaitAsync();

        var seen = sites.B.Services.GetRequiredService<IGroupOwnership>();
        await Until.TrueAsync("the other group to arrive", () => seen.Find(other) is { IsServedHere: true });
        Assert.Equal("2", await scripts[1].AskAsync(g => g.IncrementAsync()));
        _released.SetResult();
        await stop;
        Assert.Equal("1", await scripts[0].ReadAsync(g => g.Sheet.State.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Move_ThatACallHoldsUp_NamesItsGrainAndDeactivatesNoOther(bool isAtGuest)
    {
        using var log = new TestLog();
        await using var sites = await GuestSites.StartAsync(silo => silo.Services.AddSingleton(log.Of("silo")));
        var (slow, bystander) = (sites.Grains.Script<Declared>("slow"), sites.Grains.Script<Declared>("bystander"));
        var silo = isAtGuest ? sites.Guest : sites.Holder;
        await sites.ActivateAsync(silo, slow);
        var activation = (await sites.ActivateAsync(silo, bystander)).GrainContext.ActivationId;
        await slow.SendAsync(g => SlowlyAsync(g.IncrementAsync));
        await _begun.WaitAsync();
        // The call reaches the lull's patience of 45 s long before the move does, at which the holder would stop waiting for its guest.
        sites.Sites.A.Clock.Advance(TimeSpan.FromSeconds(30));

        var move = sites.RuntimeOf(sites.Holder).HandOvers.TryMoveAsync(Group, [new(sites.Sites.B.Id)]);
        await WhenSeenAsSlowAsync(sites.RuntimeOf(silo).Placed[Group]);
        sites.Sites.A.Clock.Advance(TimeSpan.FromSeconds(15));

        Assert.False(await move);
        Assert.Contains("grain test.Declared/slow has been in SendAsync for", log.ToString(), StringComparison.Ordinal);
        Assert.Equal($"{activation}", await bystander.ReadAsync(g => g.GrainContext.ActivationId));
        _released.SetResult();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Move_OfAGroupWithLongPolls_SendsTheNextPollToItsNewSite(bool isAtGuest)
    {
        await using var sites = await GuestSites.StartAsync();
        var (polled, silo) = (sites.Grains.Script<Declared>("polled"), isAtGuest ? sites.Guest : sites.Holder);
        await sites.ActivateAsync(silo, polled);
        var poll = polled.InterleaveAsync(_ => SlowlyAsync(() => Task.FromResult(0)));
        await _begun.WaitAsync();

        var move = sites.RuntimeOf(sites.Holder).HandOvers.TryMoveAsync(Group, [new(sites.Sites.B.Id)]);
        await WhenSeenAsSlowAsync(sites.RuntimeOf(silo).Placed[Group]);
        var next = polled.InterleaveAsync(g => Task.FromResult(SiteOf(g)));
        Assert.Equal("a", await polled.ReadAsync(SiteOf));
        _released.SetResult();

        Assert.Equal((true, "0", "b"), (await move, await poll, await next));
    }

    /// <summary>One-way calls stand for all that a lull never holds back, such as a shared grain's long polls.</summary>
    [Fact]
    public async Task Move_OfAGroupWhosePollsCannotBeHeldBack_StopsThemAtItsNextTry()
    {
        await using var sites = await GuestSites.StartAsync();
        var (first, next, firstEnds) = (sites.Grains.Script<Declared>("first"), sites.Grains.Script<Declared>("next"), new Signal());
        var (runtime, away) = (sites.RuntimeOf(sites.Holder), new Destination(sites.Sites.B.Id));
        var group = runtime.Placed[Group];
        await sites.ActivateAsync(sites.Holder, first);
        await sites.ActivateAsync(sites.Holder, next);
        await first.SendAsync(async g =>
        {
            await firstEnds.WaitAsync();
            return await g.IncrementAsync();
        });
        await Until.TrueAsync("the first poll to run", () => group.Find(one => one.Running > 0) is not []);
        var failed = runtime.HandOvers.TryMoveAsync(Group, [away]);
        await WhenSeenAsSlowAsync(group);
        await next.SendAsync(g => SlowlyAsync(g.IncrementAsync));
        var poll = new CallFacts(next.Grain.GetGrainId(), Caller.Router) { Method = "SendAsync" };
        await WhenLullAsync("the next poll to be seen as slow", lull => lull.HoldsBack(poll));
        firstEnds.SetResult();
        await WhenLullAsync("the first poll to be seen to end", lull => lull.IsPolled);
        sites.Sites.A.Clock.Advance(TimeSpan.FromSeconds(44.5));
        Assert.False(await failed);

        var move = runtime.HandOvers.TryMoveAsync(Group, [away]);
        await Until.TrueAsync("the group to begin to leave", () => group.IsLeaving);
        _released.SetResult();

        Assert.True(await move);
        Assert.Equal("b", await next.ReadAsync(SiteOf));

        Task WhenLullAsync(string what, Predicate<Lull> holds) => Until.TrueAsync(what, () =>
        {
            return runtime.Engine.Read(_ => holds(group.Admission.Lull!));
        });
    }

    private static string SiteOf(Scripted grain) => grain.Services.GetRequiredService<ISiteIdentity>().Site.Value;

    private static Task WhenSeenAsSlowAsync(GroupActivations group) =>
        Until.TrueAsync("the move to find the slow call", () => group.Admission.Lull?.Slowest is not null);

    private async Task<int> SlowlyAsync(Func<Task<int>> work)
    {
        _begun.SetResult();
        await _released.WaitAsync();
        return await work();
    }
}
