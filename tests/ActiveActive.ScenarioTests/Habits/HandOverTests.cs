using ActiveActive.Arbitration;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Habits;

/// <summary>S12: to grains and callers, a planned handover is a deactivation and nothing more.</summary>
public sealed class HandOverTests(ScriptedSites sites) : IClassFixture<ScriptedSites>
{
    /// <summary>Writes wait that long for the store of a site that has stopped. It is longer than a call waits in one activation.</summary>
    private static readonly (string, string) ShortSilence = ("Strong:PeerSilence", "00:00:08");

    private readonly string _key = ScriptedSites.NewKey();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OnDeactivate_WritesAndCallsItsOwnGroup_IsSaved(bool isStopped)
    {
        await using var own = await ScriptedSites.StartAsync(settings: ShortSilence);
        var keys = Enumerable.Range(0, 20).Select(n => $"{_key}-{n}").ToArray();
        foreach (var key in keys)
            await own.A.Grains.Script<MovedIn>(key).ReadAsync(g => g.OnDeactivate = async () =>
            {
                await g.Grains.Script<Owned>(_key).AskAsync(total => total.IncrementAsync());
                await g.IncrementAsync();
            });

        await (isStopped ? own.A.StopAsync() : own.HandOverAsync());

        foreach (var key in keys) Assert.Equal("1", await own.B.Grains.Script<MovedIn>(key).ReadAsync(g => g.Sheet.State.Count));
        Assert.Equal("20", await own.B.Grains.Script<Owned>(_key).ReadAsync(g => g.Sheet.Value.Count));
    }

    [Fact]
    public async Task OnDeactivate_OfAStoppingSilo_ReachesGroupsThatHadNoActiveGrain()
    {
        await using var own = await ScriptedSites.StartAsync(settings: [ShortSilence, ("Strong:Groups", "8")]);
        await own.A.Grains.Script<MovedIn>(_key).ReadAsync(g => g.OnDeactivate = async () =>
        {
            for (var other = 0; other < 20; other++) await g.Other<Owned>($"-{other}").AskAsync(called => called.IncrementAsync());
            await g.IncrementAsync();
        });

        await own.A.StopAsync();

        Assert.Equal("1", await own.B.Grains.Script<MovedIn>(_key).ReadAsync(g => g.Sheet.State.Count));
    }

    [Fact]
    public async Task OnDeactivate_OfTheVeryLastSilo_IsSaved()
    {
        await using var own = await ScriptedSites.StartAsync(settings: ShortSilence);
        await own.A.Grains.Script<MovedIn>(_key).ReadAsync(g => g.OnDeactivate = g.IncrementAsync);

        await own.B.StopAsync();
        await own.A.StopAsync();
        await Task.WhenAll(own.A.StartAsync(), own.B.StartAsync());
        await own.OwnerAsync();

        Assert.Equal("1", await own.A.Grains.Script<MovedIn>(_key).ReadAsync(g => g.Sheet.State.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OnDeactivate_IsSlowButWithinOrleansTimeout_IsSavedByDefault(bool stops)
    {
        await using var own = await ScriptedSites.StartAsync(settings: [("Strong:DeactivationTimeout", null!), ShortSilence]);
        var (begun, goOn) = (new Signal(), new Signal());
        await own.A.Grains.Script<MovedIn>(_key).ReadAsync(g => g.OnDeactivate = async () =>
        {
            begun.SetResult();
            await goOn.Task;
            await g.IncrementAsync();
        });
        var admission = own.A.Services.GetRequiredService<StrongStateRuntime>().Activations[new(0)].Admission;
        var move = stops ? own.A.StopAsync(TestContext.Current.CancellationToken) : own.HandOverAsync();
        await begun.WaitAsync();

        own.A.Clock.Advance(TimeSpan.FromSeconds(6));
        await Until.TrueAsync("the move to see how late it is", () => admission.Departure is null or { IsHeldUp: true });
        goOn.SetResult();
        await move;

        Assert.Equal("1", await own.B.Grains.Script<MovedIn>(_key).ReadAsync(g => g.Sheet.State.Count));
    }

    [Fact]
    public async Task OnDeactivate_NeverEnds_TheGroupMovesWithoutIt()
    {
        await using var own = await ScriptedSites.StartAsync(settings: ("Strong:DeactivationTimeout", "00:00:00.2"));
        await own.A.Grains.Script<MovedIn>(_key).ReadAsync(g => g.OnDeactivate = () => new Signal().Task);

        await own.HandOverAsync();

        Assert.Equal("1", await own.A.Grains.Script<MovedIn>(_key).AskAsync(g => g.IncrementAsync()));
    }

    /// <summary>The later call would wait for the new owner, and the handover for the grain that the later call keeps busy.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OnDeactivate_CallsAGrainThatWaitsForTheLeavingGroup_IsSaved(bool isCalledActive)
    {
        var (owner, busy, begun) = (await sites.OwnerAsync(), new Signal(), new Signal());
        await owner.Grains.Script<MovedIn>(_key).ReadAsync(g => g.OnDeactivate = async () =>
        {
            begun.SetResult();
            await g.Other<Bare>().ReadAsync(_ => "");
            await g.IncrementAsync();
        });
        var served = new Signal();
        var running = isCalledActive ? owner.Grains.Script<Owned>(_key).DoAsync(_ => served.Task) : Task.CompletedTask;
        var later = owner.Grains.Script<Bare>(_key).DoAsync(async g =>
        {
            busy.SetResult();
            await begun.Task;
            await g.Other<Owned>().AskAsync(called => called.IncrementAsync());
            served.SetResult();
        });
        await busy.WaitAsync();

        await Task.WhenAll(sites.WithoutLullAsync(sites.HandOverAsync), later, running);

        Assert.Equal("1", await owner.Grains.Script<MovedIn>(_key).ReadAsync(g => g.Sheet.State.Count));
        Assert.Equal("1", await owner.Grains.Script<Owned>(_key).ReadAsync(g => g.Sheet.Value.Count));
    }

    [Fact]
    public async Task ReentrantGrain_WaitsForAGrainThatCallsItLater_ServesThatCall()
    {
        var (owner, busy, waiting) = (await sites.OwnerAsync(), new Signal(), new Signal());
        var group = owner.Services.GetRequiredService<ActiveActive.Arbitration.StrongStateRuntime>().Activations[new(0)];
        var later = owner.Grains.Script<Bare>(_key).AskAsync(async g =>
        {
            busy.SetResult();
            await Until.TrueAsync("the handover to begin", () => group.IsLeaving);
            return await g.Other<Owned>().AskAsync(called => called.IncrementAsync());
        });
        await busy.WaitAsync();
        var leaving = owner.Grains.Script<Owned>(_key).AskAsync(async g =>
        {
            waiting.SetResult();
            await g.Other<Bare>().ReadAsync(_ => "");
            return await g.IncrementAsync();
        });
        await waiting.WaitAsync();

        await sites.WithoutLullAsync(sites.HandOverAsync);

        Assert.Equal(["1", "2"], await Task.WhenAll(later, leaving));
    }

    [Fact]
    public async Task RunningCall_CallsItsGroupAndItselfAfterTheHandOverBegan_Finishes()
    {
        var goOn = new Signal();
        var (call, handOver) = await BeginHandOverDuringAsync(wait => sites.B.Grains.Script<MovedIn>(_key).AskAsync(async g =>
        {
            await wait();
            using var allowed = RequestContext.AllowCallChainReentrancy();
            await g.Other<Owned>().DoAsync(other => other.Other<MovedIn>().AskAsync(again => again.IncrementAsync()));
            return await g.IncrementAsync();
        }), goOn);
        var later = sites.A.Grains.Script<Owned>(_key).AskAsync(g => g.IncrementAsync());

        goOn.SetResult();

        Assert.Equal(["2", "1"], await Task.WhenAll(call, later));
        await handOver;
    }

    [Fact]
    public async Task LongPoll_EndedByACallThatAlwaysInterleaves_LetsTheHandOverGoOn()
    {
        var (grain, goOn) = (sites.B.Grains.Script<MovedIn>(_key), new Signal());
        var (poll, handOver) = await BeginHandOverDuringAsync(wait => grain.AskAsync(async g =>
        {
            await wait();
            return await g.IncrementAsync();
        }), goOn);

        await grain.InterleaveAsync(_ => Task.FromResult(goOn.TrySetResult()));

        Assert.Equal("1", await poll);
        await handOver;
    }

    /// <summary>It is started by an attribute, so nothing would run it again.</summary>
    [Fact]
    public async Task Transaction_HoldsALockWhenTheHandOverBegins_Commits()
    {
        var goOn = new Signal();
        var (call, handOver) = await BeginHandOverDuringAsync(wait => sites.B.Grains.Script<Bare>(_key).TransactAsync(async g =>
        {
            await g.Other<Owned>().TransactAsync(first => first.IncrementAsync());
            await wait();
            return await g.Other<Owned>("-2").TransactAsync(second => second.IncrementAsync());
        }), goOn);

        goOn.SetResult();

        await Task.WhenAll(call, handOver);
        foreach (var key in new[] { _key, $"{_key}-2" })
            Assert.Equal("1", await sites.A.Grains.Script<Owned>(key).ReadAsync(g => g.Sheet.Value.Count));
    }

    [Fact]
    public async Task Callers_OfEveryKindInBothSites_NoneFailsAndEachCountsOnce()
    {
        await using var own = await ScriptedSites.StartAsync(silos: 2);
        await using var load = new Load(_key, own.A, own.B);

        for (var round = 0; round < 6; round++)
        {
            await load.GoOnAsync();
            await own.HandOverAsync();
        }

        await load.VerifyAsync(own.B);
    }

    [Fact]
    public async Task Callers_InTheOtherSiteWhileTheOwnerStops_NoneFailsAndEachCountsOnce()
    {
        await using var own = await ScriptedSites.StartAsync(settings: ShortSilence);
        await using var load = new Load(_key, own.B);
        await load.GoOnAsync();

        await own.A.StopAsync();

        await load.VerifyAsync(own.B);
    }

    /// <summary>Starts a call, and a handover once the call waits. Returns when that has deactivated an idle grain.</summary>
    private async Task<(Task<string> Call, Task HandOver)> BeginHandOverDuringAsync(Func<Func<Task>, Task<string>> start, Signal goOn)
    {
        var (waits, begun) = (new Signal(), new Signal());
        await sites.A.Grains.Script<Owned>($"{_key}-idle").ReadAsync(g => g.OnDeactivate = () => Task.FromResult(begun.TrySetResult()));
        var call = start(() =>
        {
            waits.SetResult();
            return goOn.Task;
        });
        await waits.WaitAsync();
        var handOver = sites.WithoutLullAsync(sites.HandOverAsync);
        await begun.WaitAsync();
        return (call, handOver);
    }

    /// <summary>Callers that never retry. Each has grains of its own, so that no transaction loses a lock to another.</summary>
    private sealed class Load : IAsyncDisposable
    {
        private readonly (string Key, Func<IGrainFactory, Task<string>> Read, int[] Calls)[] _callers;
        private readonly List<Task> _running = [];
        private volatile bool _isOver;

        public Load(string key, params TestSite[] sites) => _callers = [.. sites.SelectMany(site => Start(site, $"{key}-{site.Id}"))];

        /// <summary>Waits until every caller has made more calls.</summary>
        public Task GoOnAsync()
        {
            var before = Array.ConvertAll(_callers, caller => caller.Calls[0]);
            return Until.TrueAsync(
                "further calls",
                () => _running.Exists(caller => caller.IsCompleted) || _callers.Zip(before).All(c => c.First.Calls[0] > c.Second + 2));
        }

        public async Task VerifyAsync(TestSite site)
        {
            await GoOnAsync();
            await DisposeAsync();
            foreach (var (key, read, calls) in _callers)
                await Until.AnswerAsync($"{calls[0]} calls of {key}", () => read(site.Grains), count => count == $"{calls[0]}");
        }

        public async ValueTask DisposeAsync()
        {
            _isOver = true;
            await Task.WhenAll(_running).WaitAsync(LastResort.Limit);
        }

        private IEnumerable<(string, Func<IGrainFactory, Task<string>>, int[])> Start(TestSite site, string key)
        {
            var (grains, transactions) = (site.Grains, site.Services.GetRequiredService<IStrongTransactions>());
            yield return Run($"{key}-write", own => grains.Script<Owned>(own).AskAsync(g => g.IncrementAsync()));
            yield return Run(
                $"{key}-nested",
                own => grains.Script<MovedIn>(own).DoAsync(async g =>
                {
                    await g.Other<Bare>().DoAsync(other => other.Other<Owned>().AskAsync(last => last.IncrementAsync()));
                    await g.IncrementAsync();
                }));
            yield return Run($"{key}-attribute", own => grains.Script<Owned>(own).TransactAsync(g => g.IncrementAsync()));
            yield return Run(
                $"{key}-named",
                own => transactions.RunAsync(
                    () => grains.Script<Owned>(own).TransactAsync(g => g.IncrementAsync()), OperationId.Parse(ScriptedSites.NewKey())));
            yield return Run($"{key}-one-way", async own =>
            {
                var arrived = new Signal();
                await grains.Script<Owned>(own).SendAsync(async g => await g.IncrementAsync() > 0 && arrived.TrySetResult());
                await arrived.WaitAsync();
            });
        }

        private (string, Func<IGrainFactory, Task<string>>, int[]) Run(string key, Func<string, Task> call)
        {
            int[] calls = [0];
            _running.Add(Task.Run(async () =>
            {
                for (; !_isOver; Interlocked.Increment(ref calls[0])) await call(key);
            }));
            return (key, grains => grains.Script<Owned>(key).AskAsync(g => g.Sheet.ReadAsync(now => now.Count)), calls);
        }
    }
}
