using System.Reflection;
using ActiveActive.Arbitration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>S1, S4: strong state is usable from the first line of grain code, which runs only at the owner.</summary>
public sealed class StrongActivationTests
{
    [Theory]
    [InlineData("a-1")]
    [InlineData("b-1")]
    public async Task Activation_CalledInEitherSite_ReadsAndWritesItsState(string silo)
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = $"warm-{Guid.NewGuid():N}";

        Assert.Equal(
            "cached 0, written 10, ticked 110, now 111", await world[silo].Grains.GetGrain<IWarmGrain>(key).GetAsync().WaitAsync(Limit));

        Assert.Equal([A], SitesOf(key));
    }

    [Fact]
    public async Task Activation_GroupMovesToTheOtherSite_IsMadeThereAndKnowsItsState()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = $"warm-{Guid.NewGuid():N}";
        await world["b-1"].Grains.GetGrain<IWarmGrain>(key).GetAsync().WaitAsync(Limit);

        await world["a-1"].Grains.GetGrain<IStrongGroupGrain>(world.GroupOf<IWarmGrain>(key).Value).HandOverAsync(B).WaitAsync(Limit);
        var atB = await Retry.UntilOwnedAsync(world["b-1"].Grains.GetGrain<IWarmGrain>(key).GetAsync);
        var atA = await Retry.UntilOwnedAsync(world["a-1"].Grains.GetGrain<IWarmGrain>(key).GetAsync);

        Assert.Equal("cached 111, written 121, ticked 221, now 222", atB);
        Assert.Equal("cached 111, written 121, ticked 221, now 223", atA);
        Assert.Equal([A, B], SitesOf(key));
    }

    /// <summary>Calls made during activation are distinct from the call that triggered it.</summary>
    [Fact]
    public async Task Activation_ByACallThatIsNotSentOn_ReachesGrainsOwnedElsewhere()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = Enumerable.Range(0, 1000).Select(i => $"warm{i}-far").First(k => world.GroupOf<IWarmGrain>(k) != world.GroupOf(k));
        await world["a-1"].Grains.GetGrain<IStrongGroupGrain>(world.GroupOf(key).Value).HandOverAsync(B).WaitAsync(Limit);
        await world.UntilAsync("site b serves the other grain", () => world.ServerOf(world.GroupOf(key))?.Site == B);

        await world["b-1"].Grains.GetGrain<IWarmGrain>(key).GetAsync().WaitAsync(Limit);

        Assert.Equal(1, await GrainOf(world["b-1"], key).GetAsync().WaitAsync(Limit));
    }

    /// <summary>The caller learns at once that nothing happened, and why. The grain works once the store is back.</summary>
    [Fact]
    public async Task Activation_StoreIsAway_IsRefusedAsNotApplied()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = $"warm-{Guid.NewGuid():N}";
        world.StoreA.IsDown = true;

        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(
            () => world["b-1"].Grains.GetGrain<IWarmGrain>(key).GetAsync().WaitAsync(Limit));
        world.StoreA.IsDown = false;

        Assert.Equal((CallOutcome.NotApplied, "the store is down"), (refusal.Outcome, refusal.Message));
        Assert.Empty(SitesOf(key));
        var answer = await Retry.UntilOwnedAsync(world["b-1"].Grains.GetGrain<IWarmGrain>(key).GetAsync);
        Assert.StartsWith("cached 0, written 10", answer, StringComparison.Ordinal);
    }

    /// <summary>Relays in silos that do not hold the group deactivate, so that calls reach the holder.</summary>
    [Theory]
    [InlineData("a-1")]
    [InlineData("a-2")]
    public async Task Relays_GroupComesToTheirCluster_AreToldInEverySilo(string silo)
    {
        await using var world = await StrongWorld.StartAsync();
        var group = world.GroupOf(world.KeyAt("a-2"));
        await world["a-1"].Grains.GetGrain<IStrongGroupGrain>(group.Value).HandOverAsync(B).WaitAsync(Limit);
        await world.UntilAsync("site b serves it", () => world.ServerOf(group)?.Site == B);
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = world[silo].Engine.Locator.ArrivalUnless(group, _ => false)!.Value.Register(told.SetResult);

        await world["b-1"].Grains.GetGrain<IStrongGroupGrain>(group.Value).HandOverAsync(A).WaitAsync(Limit);

        await told.Task.WaitAsync(Limit);
    }

    /// <summary>On a busy machine, a call may arrive before the ownership update.</summary>
    [Fact]
    public async Task Relay_GroupIsHeldInItsOwnSilo_LeavesWithTheFirstCall()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = world.KeyAt("a-1");
        await GrainOf(world["b-1"], key).AddAsync(5, default).WaitAsync(Limit);
        using var late = new ManualResetEventSlim();
        // Whoever asks last is told first.
        await using var registration = world["b-1"].Engine.Locator.ArrivalUnless(world.GroupOf(key), _ => false)!.Value
            .Register(late.Wait);
        try
        {
            await world["a-1"].Grains.GetGrain<IStrongGroupGrain>(world.GroupOf(key).Value).HandOverAsync(B).WaitAsync(Limit);
            await world.UntilAsync("site b serves it", () => world.ServerOf(world.GroupOf(key))?.Site == B);

            Assert.Equal(5, await GrainOf(world["b-1"], key).GetAsync().WaitAsync(Limit));
        }
        finally
        {
            late.Set();
        }
    }

    /// <summary>S3: refusing a tick before it runs would stop the timer.</summary>
    [Fact]
    public async Task TimerTick_StateCannotBeHadNow_RunsAndIsRefusedByTheState()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var grain = GrainOf(world["b-1"], "k").GetGrainId();
        var tick = Tick.Of(grain);
        var filter = ActivatorUtilities.CreateInstance<StrongIncomingFilter>(world["b-1"].Services);
        world["b-1"].Services.GetRequiredService<StrongActivations>().Add(grain.Type);

        await filter.Invoke((IIncomingGrainCallContext)(object)tick);

        Assert.True(tick.HasRun);
    }

    private static IEnumerable<SiteId> SitesOf(string key) => WarmGrain.Activated.Where(a => a.Key == key).Select(a => a.Site);

    /// <summary>The call of a timer's tick, and the activation it is for, as far as the filter looks at them.</summary>
    public class Tick : DispatchProxy
    {
        private GrainId _grain;

        public bool HasRun { get; private set; }

        public static Tick Of(GrainId grain)
        {
            var tick = (Tick)(object)Create<IIncomingGrainCallContext, Tick>();
            tick._grain = grain;
            return tick;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.Name == "get_Request") return Create<IInvokable, Tick>();
            if (targetMethod.Name == "get_TargetId") return _grain;
            if (targetMethod.Name == "get_TargetContext") return Activation.Of(_grain);
            Assert.Equal(nameof(IIncomingGrainCallContext.Invoke), targetMethod.Name);
            HasRun = true;
            return Task.CompletedTask;
        }
    }

    public class Activation : DispatchProxy
    {
        private GrainId _grain;

        public static IGrainContext Of(GrainId grain)
        {
            var context = Create<IGrainContext, Activation>();
            ((Activation)(object)context)._grain = grain;
            return context;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == "get_GrainId" ? _grain
            : new StrongActivation((IGrainContext)this, group: null!) { IsRelay = true };
    }
}
