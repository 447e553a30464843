using ActiveActive.Arbitration;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>Whatever works with a plain Orleans grain works with a strong one, even from the site that does not own it.</summary>
public sealed class OrleansHabitsTests(CalmWorld calm) : IClassFixture<CalmWorld>
{
    /// <summary>The call has completed, and its error is reported as between two silos of one cluster.</summary>
    [Fact]
    public async Task Call_EndsWithWhatHasNoCodec_IsToldAsWithinACluster()
    {
        await using var world = await StrongWorld.StartAsync();
        var key = KeyAt(world, "a-2");
        foreach (var call in new Func<IHabitGrain, Task>[] { g => g.FailAsync(), g => g.UncodedAsync() })
        {
            var (within, across) = (await FailureAsync("a-1"), await FailureAsync("b-1"));
            Assert.Equal((within.GetType(), within.Message), (across.GetType(), across.Message));
            Assert.IsNotAssignableFrom<ActiveActiveException>(across);

            async Task<Exception> FailureAsync(string silo) =>
                await Assert.ThrowsAnyAsync<Exception>(() => call(world[silo].Grains.GetGrain<IHabitGrain>(key)).WaitAsync(Limit));
        }
    }

    [Theory]
    [InlineData("a-1")]
    [InlineData("b-1")]
    public async Task OneWayCall_FromEitherSite_IsCarriedOut(string silo)
    {
        var world = calm.World;
        var key = $"fired-{Guid.NewGuid():N}";
        var fired = HabitGrain.Fired[key] = new(TaskCreationOptions.RunContinuationsAsynchronously);

        await world[silo].Grains.GetGrain<IHabitGrain>(key).FireAsync();

        Assert.Equal(1, await fired.Task.WaitAsync(Limit));
    }

    [Theory]
    [InlineData("a-1")]
    [InlineData("b-1")]
    public async Task Extension_ThatTheGrainInstalls_AnswersInEitherSite(string silo)
    {
        var world = calm.World;
        var grain = world[silo].Grains.GetGrain<IHabitGrain>($"extended-{silo}");
        await grain.SayAsync("hello").WaitAsync(Limit);

        Assert.Equal("a", await grain.AsReference<IHabitExtension>().SiteAsync().WaitAsync(Limit));
    }

    /// <summary>Dashboards list grains by the names of their classes.</summary>
    [Fact]
    public void Relay_OfAGrainClass_HasItsNameAndInterfaces()
    {
        var relay = StrongRelay.Of(typeof(HabitGrain), new(new ServiceCollection()));

        Assert.Equal(typeof(HabitGrain).FullName, relay.GetType().FullName);
        Assert.IsAssignableFrom<IHabitGrain>(relay);
        Assert.IsAssignableFrom<StrongRelay>(relay);
    }

    [Theory]
    [InlineData("a-1")]
    [InlineData("b-1")]
    public async Task Enumeration_FromEitherSite_ComesFromTheOwner(string silo)
    {
        var world = calm.World;
        var all = new List<string>();

        await foreach (var item in world[silo].Grains.GetGrain<IHabitGrain>($"feed-{silo}").FeedAsync(250)) all.Add(item);

        Assert.Equal(Enumerable.Range(0, 250).Select(i => $"{i}@a"), all);
    }

    /// <summary>The subscriber is notified, whichever site owns the subject.</summary>
    [Theory]
    [InlineData("a-1")]
    [InlineData("b-1")]
    public async Task Observer_OfEitherSite_HearsTheOwner(string silo)
    {
        await using var world = await StrongWorld.StartAsync(silosAtB: 2);
        var (grains, ear, key) = (world[silo].Grains, new Ear(), KeyAt(world, "a-2"));
        var subject = grains.GetGrain<IHabitGrain>(key);
        await subject.JoinAsync(grains.CreateObjectReference<IHearing>(ear)).WaitAsync(Limit);
        await grains.GetGrain<IOrdinaryGrain>(key).SubscribeAsync(key).WaitAsync(Limit);

        await subject.SayAsync("hello").WaitAsync(Limit);

        Assert.Equal("hello", await ear.Heard.Task.WaitAsync(Limit));
        Assert.Equal("hello", await grains.GetGrain<IOrdinaryGrain>(key).HeardAsync().WaitAsync(Limit));
    }

    /// <summary>An observer may be handed on: by a grain of the other site back to one of its own.</summary>
    [Fact]
    public void Observer_HandedOnToItsOwnSite_IsItselfAgain()
    {
        var world = calm.World;
        var observer = (GrainReference)(object)world["a-1"].Grains.CreateObjectReference<IHearing>(new Ear());

        var atB = world["b-1"].Services.GetRequiredService<ObserverIds>().Translate(observer, A);
        var back = world["a-1"].Services.GetRequiredService<ObserverIds>().Translate(atB, B);

        Assert.NotEqual(observer.GrainId, atB.GrainId);
        Assert.Equal(observer.GrainId, back.GrainId);
    }

    /// <summary>The older way to cancel, which grains of earlier versions have.</summary>
    [Theory]
    [InlineData("a-1")]
    [InlineData("b-1")]
    public async Task GrainCancellationToken_FromEitherSite_CancelsTheCall(string silo)
    {
        var world = calm.World;
        var (begun, _) = HabitGrain.Gates[silo] = (
            new(TaskCreationOptions.RunContinuationsAsynchronously), new(TaskCreationOptions.RunContinuationsAsynchronously));
        using var source = new GrainCancellationTokenSource();
        var call = world[silo].Grains.GetGrain<IHabitGrain>($"cancelled-{silo}").WaitAsync(silo, source.Token);
        await begun.Task.WaitAsync(Limit);

        await source.Cancel().WaitAsync(Limit);

        Assert.Equal("cancelled", await call.WaitAsync(Limit));
    }

    /// <summary>A cross-site call has the same timeout as a local one, but a dead site is noticed sooner.</summary>
    [Fact]
    public async Task Call_OtherSiteFallsSilentMeanwhile_IsUnknownLongBeforeItsLimit()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var (begun, go) = HabitGrain.Gates["cut"] = (
            new(TaskCreationOptions.RunContinuationsAsynchronously), new(TaskCreationOptions.RunContinuationsAsynchronously));
        var call = world["b-1"].Grains.GetGrain<IHabitGrain>("cut").SlowAsync("cut");
        await begun.Task.WaitAsync(Limit);

        world.CutLink();

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => call.WaitAsync(Limit));
        go.SetResult();
    }

    /// <summary>S5, O1: results may be as large as states, and their total size is bounded.</summary>
    [Fact]
    public async Task Result_OfManyKilobytes_IsRememberedAndCountsForItsSize()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, configure: o => o.MaxResultsPerState = 100);
        var grain = world["b-1"].Grains.GetGrain<IHabitGrain>("text");
        Task<string> TextAsync(string id) => grain.TextAsync(60_000, OperationId.Parse(id)).WaitAsync(Limit);
        var first = await TextAsync("1");
        await TextAsync("2");

        var full = await Assert.ThrowsAsync<OverloadedException>(() => TextAsync("3"));

        Assert.Contains("Strong:MaxResultsPerState", full.Message, StringComparison.Ordinal);
        Assert.Equal(new string('a', 60_000), first);
        Assert.Equal(first, await TextAsync("1"));
    }

    /// <summary>Everything that the factory of plain Orleans does.</summary>
    [Fact]
    public async Task GrainFactory_InASiloWithStrongState_MakesReferencesOfEveryKind()
    {
        var world = calm.World;
        var grains = world["a-1"].Grains;
        var (ear, grain) = (new Ear(), grains.GetGrain<IHabitGrain>("factory"));
        var observer = grains.CreateObjectReference<IHearing>(ear);

        await grain.JoinAsync(observer).WaitAsync(Limit);
        await grain.SayAsync("hello").WaitAsync(Limit);
        Assert.Equal("hello", await ear.Heard.Task.WaitAsync(Limit));
        grains.DeleteObjectReference<IHearing>(observer);

        Assert.Equal(0, await grains.GetGrain(GrainOf(world["a-1"], "k").GetGrainId()).Cast<ITallyGrain>().GetAsync().WaitAsync(Limit));
        Assert.Equal(0, await grains.GetGrain<ITallyGrain>(GrainOf(world["a-1"], "k").GetGrainId()).GetAsync().WaitAsync(Limit));
        Assert.Equal(
            0, await grains.GetGrain<IOrdinaryGrain>("k").AsReference<IGrainWithStringKey>().AsReference<IOrdinaryGrain>().GetAsync()
            .WaitAsync(Limit));
        var client = world["a-1"].Services.GetRequiredService<IClusterClient>();
        Assert.Equal(0, await client.GetGrain<ITallyGrain>("k").GetAsync().WaitAsync(Limit));
    }

    private static string KeyAt(StrongWorld world, string silo) =>
        Enumerable.Range(0, 10_000).Select(i => $"habit{i}").First(k => world.ServerOf(world.GroupOf<IHabitGrain>(k))?.Name == silo);

    private sealed class Ear : IHearing
    {
        public TaskCompletionSource<string> Heard { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task HearAsync(string text)
        {
            Heard.TrySetResult(text);
            return Task.CompletedTask;
        }
    }
}
