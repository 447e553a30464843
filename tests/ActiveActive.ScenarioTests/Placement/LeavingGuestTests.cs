using ActiveActive.Arbitration;
using ActiveActive.Conformance;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Outbox;
using ActiveActive.Tests.Sharing;

namespace ActiveActive.Tests.Placement;

/// <summary>S12, S14 and S30: how the activations end that do not run at their holder.</summary>
public sealed class LeavingGuestTests
{
    [Fact]
    public async Task HandOver_ToTheOtherSite_LetsGuestsSave()
    {
        await using var sites = await GuestSites.StartAsync();
        var (script, other) = (sites.Grains.Script<Declared>("guest"), sites.Grains.Script<Declared>("guest's other"));
        var grain = await sites.ActivateAsync(sites.Guest, script);
        grain.OnDeactivate = () =>
            Task.WhenAll(grain.IncrementAsync(), grain.Other<Declared>("'s other").AskAsync(g => g.IncrementAsync()));

        await sites.Sites.HandOverAsync();

        Assert.Equal(["2", "2"], [await script.AskAsync(g => g.IncrementAsync()), await other.AskAsync(g => g.IncrementAsync())]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stop_OfOneSilo_EndsOnlyItsOwnActivations(bool isHolder)
    {
        // Orleans' default directory ends the activations whose entries the stopping silo had.
#pragma warning disable ORLEANSEXP003
        await using var sites = await GuestSites.StartAsync(silo => silo.AddDistributedGrainDirectory());
#pragma warning restore ORLEANSEXP003
        var stopping = isHolder ? sites.Holder : sites.Guest;
        var (staying, leaving) = (sites.Grains.Script<Declared>("stays"), sites.Grains.Script<Declared>("leaves"));
        await sites.ActivateAsync(1 - stopping, staying);
        await staying.ReadAsync(g => g.Page.State.Count = 7);
        var grain = await sites.ActivateAsync(stopping, leaving);
        grain.OnDeactivate = grain.IncrementAsync;

        await sites.Sites.A.StopSiloAsync(stopping, TestContext.Current.CancellationToken);

        Assert.Equal(["8", "2"], [await staying.AskAsync(g => g.IncrementAsync()), await leaving.AskAsync(g => g.IncrementAsync())]);
    }

    [Fact]
    public async Task Guest_FallsSilentDuringACall_IsFencedAndCannotWrite()
    {
        var isCut = false;
        await using var sites = await GuestSites.StartAsync(silo => silo.AddOutgoingFault(
            call => Volatile.Read(ref isCut) && call.Grain is IGuestService ? throw new TimeoutException() : call.Invoke()));
        var (script, begun, woken) = (sites.Grains.Script<Declared>("paused"), new Signal(), new Signal());
        var (grain, bystander) = (await sites.ActivateAsync(sites.Guest, script), sites.Grains.Script<InField>("bystander"));
        (await sites.ActivateAsync(sites.Holder, bystander)).Count = 7;
        var (token, lost, late) = (grain.GetFencingToken(), grain.GetOwnershipLost(), new TaskCompletionSource<Exception?>());
        await script.SendAsync(async g =>
        {
            begun.SetResult();
            await woken.WaitAsync();
            return late.TrySetResult(await Record.ExceptionAsync(g.IncrementAsync));
        });
        await begun.WaitAsync();

        Volatile.Write(ref isCut, true);
        var holder = sites.RuntimeOf(sites.Holder);
        await Until.TrueAsync("a new epoch", () =>
        {
            var isLost = lost.IsCancellationRequested && holder.Find(new(0))?.Epoch > token.Epoch;
            if (!isLost && holder.Engine.LeaseRemaining > TimeSpan.FromMinutes(2)) sites.Sites.A.Clock.Advance(TimeSpan.FromSeconds(1));
            return isLost && holder.Find(new(0)) is { IsServedHere: true };
        });
        Volatile.Write(ref isCut, false);
        var write = new RecordRequest(RecordVerb.Write, StateRecord.CellOf(grain.GetGrainId(), "page")) { ETag = StateRecord.AnyETag };
        var delayed = new GuestRequest(new(0), new(grain.GetGrainId(), grain.GrainContext.ActivationId), Resumes: false, write);
        await Assert.ThrowsAsync<OwnerUnreachableException>(() => holder.Guests.RunAsync(delayed));
        woken.SetResult();

        var refusal = Assert.IsAssignableFrom<ActiveActiveException>((await late.Task.WaitAsync(LastResort.Limit))?.GetBaseException());
        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        Assert.Equal("1 True", await script.AskAsync(async g => $"{await g.IncrementAsync()} {g.GetFencingToken().Epoch > token.Epoch}"));
        Assert.Equal("7", await bystander.ReadAsync(g => g.Count));
    }

    [Fact]
    public async Task Write_OfAGuest_LosesItsAnswer_IsUnknownAndTheGrainReadsAgain()
    {
        var drops = 1;
        await using var sites = await GuestSites.StartAsync(silo => silo.AddOutgoingFault(async call =>
        {
            var isWrite = call.Grain is IGuestService && call.Request.GetArgument(0) is GuestRequest { Request.Writes: true };
            await call.Invoke();
            if (isWrite && drops-- > 0) throw new TimeoutException();
        }));
        var script = sites.Grains.Script<Declared>("x");
        await sites.ActivateAsync(sites.Guest, script);

        var error = await Assert.ThrowsAnyAsync<Exception>(() => script.AskAsync(g => g.IncrementAsync()));

        Assert.IsType<OutcomeUnknownException>(error.GetBaseException());
        Assert.Equal("2", await script.AskAsync(g => g.IncrementAsync()));
    }

    [Fact]
    public async Task Stop_WhileTheDirectoryHasEndedActivationsThere_FailsNoCall()
    {
        var (asked, called) = (new Signal(), new Signal());
        await using var sites = await GuestSites.StartAsync(silo => silo.AddIncomingFault(async call =>
        {
            if (call.MethodName == nameof(IDeploymentService.CountCallsAsync))
            {
                asked.TrySetResult();
                await called.WaitAsync();
            }

            await call.Invoke();
        }).Configure<StrongStateOptions>(o => o.HandOverTimeout = TimeSpan.FromMinutes(3)));
        var (grains, stopping) = (sites.Get<IGrainFactory>(sites.Holder), sites.AddressOf(sites.Guest));
        var directory = SiloInternals.LocatorsOf(sites.Sites.A.ServicesOf(sites.Holder));
        // So many that each silo keeps some of their entries.
        var scripts = Enumerable.Range(0, 20).Select(key => grains.Script<Declared>($"{key}")).ToArray();
        foreach (var id in scripts.Select(script => script.Grain.GetGrainId()))
            await directory(id.Type).Register(new() { GrainId = id, SiloAddress = stopping, ActivationId = ActivationId.NewId() }, null);
        var stop = sites.Sites.A.StopSiloAsync(sites.Guest, TestContext.Current.CancellationToken);
        await asked.WaitAsync();

        var heard = new Signal();
        await scripts[0].SendAsync(_ => Task.FromResult(heard.TrySetResult()));
        var answers = await Task.WhenAll(scripts[1..].Select(script => script.AskAsync(g => g.IncrementAsync())));
        await heard.WaitAsync();
        called.SetResult();

        Assert.All(answers, answer => Assert.Equal("1", answer));
        await stop;
    }

    [Fact]
    public async Task Stop_OfASiloThatHasPassedACallOn_WaitsForItsAnswer()
    {
        var (asked, begun, counted) = (new Signal(), new Signal(), new Signal());
        await using var sites = await GuestSites.StartAsync(silo => silo.AddIncomingFault(async call =>
        {
            var isCount = call.MethodName == nameof(IDeploymentService.CountCallsAsync);
            if (isCount && asked.TrySetResult()) await begun.WaitAsync();
            await call.Invoke();
            if (isCount && call.Result is > 0) counted.TrySetResult();
        }));
        var (script, stale) = (sites.Get<IGrainFactory>(sites.Holder).Script<Declared>("x"), sites.AddressOf(sites.Guest));
        var stop = sites.Sites.A.StopSiloAsync(sites.Guest, TestContext.Current.CancellationToken);
        await asked.WaitAsync();
        foreach (var cache in StopInternals.AddressCaches(sites.Sites.A.Services)
            .Cast<Orleans.Runtime.GrainDirectory.IGrainDirectoryCache>())
            cache.AddOrUpdate(new() { GrainId = script.Grain.GetGrainId(), SiloAddress = stale }, 0);

        var answer = await script.AskAsync(async g =>
        {
            begun.SetResult();
            await Task.WhenAny(counted.WaitAsync(), stop);
            return $"{await g.IncrementAsync()} {stop.IsCompleted}";
        });

        Assert.Equal("1 False", answer);
        await stop;
    }

    [Fact]
    public async Task Call_OfASiloWhoseSuccessorHasLeftToo_ReachesTheOtherSite()
    {
        await using var sites = await GuestSites.StartAsync();
        var (hasLeft, hasCalled) = (new Signal(), new Signal());
        var script = sites.Get<IGrainFactory>(sites.Holder).Script<Declared>("x");
        await script.AskAsync(g => g.IncrementAsync());
        sites.Get<SiloStop>(sites.Holder).On(StopPhase.QueuedCalls, (_, _) =>
        {
            hasLeft.SetResult();
            return hasCalled.WaitAsync();
        });
        var stop = sites.Sites.A.StopSiloAsync(sites.Holder, TestContext.Current.CancellationToken);
        await hasLeft.WaitAsync();
        await Until.TrueAsync("the successor to serve", () => sites.RuntimeOf(sites.Guest).Find(new(0)) is { IsServedHere: true });
        await sites.Sites.A.StopSiloAsync(sites.Guest, TestContext.Current.CancellationToken);

        var answer = script.AskAsync(g => g.IncrementAsync());
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        hasCalled.SetResult();

        Assert.Equal("2", await answer);
        await stop;
    }
}
