using Orleans.Runtime;

namespace ActiveActive.Tests.Habits;

/// <summary>S1: a grain with <c>[StrongState] IPersistentState</c> answers as it does in plain Orleans.</summary>
public sealed class TurnTests(ScriptedSites sites) : IClassFixture<ScriptedSites>
{
    private readonly string _key = ScriptedSites.NewKey();

    private Script<MovedIn> InA => sites.A.Grains.Script<MovedIn>(_key);

    private Script<MovedIn> InB => sites.B.Grains.Script<MovedIn>(_key);

    [Fact]
    public async Task Increments_FromBothSitesAtOnce_TakeTurns()
    {
        var seen = await Task.WhenAll(Enumerable.Range(0, 50).Select(n => (n % 2 == 0 ? InA : InB).AskAsync(g => g.IncrementAsync())));

        Assert.Equal(Enumerable.Range(1, 50), seen.Select(int.Parse).Order());
    }

    /// <summary>They share a call chain, so Orleans' call chain reentrancy would let them interleave.</summary>
    [Fact]
    public async Task Increments_SentAtOnceByAnotherStrongGrain_TakeTurns()
    {
        await InA.DoAsync(g => Task.WhenAll(Enumerable.Range(0, 20).Select(_ => g.Other<MovedIn>("-2").DoAsync(async other =>
        {
            var before = other.Sheet.State.Count;
            await other.Other<Bare>().ReadAsync(_ => "");
            other.Sheet.State.Count = before + 1;
        }))));

        Assert.Equal("20", await sites.A.Grains.Script<MovedIn>($"{_key}-2").ReadAsync(g => g.Sheet.State.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cycle_AllowedByTheApplication_IsAnswered(bool throughTheOtherSite)
    {
        var between = (throughTheOtherSite ? sites.B : sites.A).Grains;

        // From site b, the first call still occupies the relay when the call back arrives.
        var answer = await InB.AskAsync(async g =>
        {
            using var allowed = RequestContext.AllowCallChainReentrancy();
            return await between.Script<Bare>(_key).AskAsync(other => other.Other<MovedIn>().AskAsync(again => again.IncrementAsync()));
        });

        Assert.Equal("1", answer);
    }

    [Fact]
    public async Task Cycle_OfOneGrainManyLevelsDeep_IsAnswered()
    {
        static async Task<string> DescendAsync(MovedIn grain, int depth)
        {
            using var allowed = RequestContext.AllowCallChainReentrancy();
            return depth == 0 ? "bottom" : await grain.Other<MovedIn>().AskAsync(again => DescendAsync(again, depth - 1));
        }

        Assert.Equal("bottom", await InA.AskAsync(g => DescendAsync(g, 100)));
    }

    [Fact]
    public async Task CallBack_ThatNobodyAwaits_RunsAfterTheTurnHoweverLongThatTakes()
    {
        await using var own = await ScriptedSites.StartAsync();
        var grain = own.A.Grains.Script<MovedIn>(_key);
        var calledBack = new List<Task>();

        await grain.DoAsync(async g =>
        {
            var before = g.Sheet.State.Count;
            calledBack.Add(g.Other<MovedIn>().AskAsync(again => again.IncrementAsync()));
            await g.Other<Bare>().ReadAsync(other =>
            {
                calledBack.Add(other.Other<MovedIn>().AskAsync(again => again.IncrementAsync()));
                return "";
            });
            for (var step = 0; step < 200; step++)
            {
                await own.B.Grains.Script<MovedIn>(_key).InterleaveAsync(_ => Task.FromResult(0));
                own.A.Clock.Advance(TimeSpan.FromMilliseconds(10));
            }

            g.Sheet.State.Count = before + 1;
        });
        await Task.WhenAll(calledBack).WaitAsync(LastResort.Limit);

        Assert.Equal("3", await grain.ReadAsync(g => g.Sheet.State.Count));
    }

    [Fact]
    public async Task AlwaysInterleave_FromTheOtherSite_PassesARunningTurn()
    {
        var (running, goOn) = (new Signal(), new Signal());
        var turn = InB.DoAsync(_ =>
        {
            running.SetResult();
            return goOn.Task;
        });
        await running.WaitAsync();

        await InB.InterleaveAsync(_ => Task.FromResult(goOn.TrySetResult()));

        await turn;
    }

    [Fact]
    public async Task Etag_ChangesWithEveryWriteAndWithNothingElse()
    {
        Assert.Equal("True", await InA.ReadAsync(g => g.Sheet.Etag is null));
        var etags = new List<string>();
        for (var write = 0; write < 3; write++)
        {
            await InA.DoAsync(g => g.Sheet.WriteStateAsync());
            etags.Add(await InA.ReadAsync(g => g.Sheet.Etag));
        }

        await InA.Grain.EndActivationAsync();
        Assert.Equal(etags[^1], await InA.ReadAsync(g => g.Sheet.Etag));
        await sites.HandOverAsync();
        Assert.Equal(etags[^1], await InA.ReadAsync(g => g.Sheet.Etag));
        Assert.Distinct(etags);
    }

    [Fact]
    public async Task ClearedState_InTheNextActivation_DoesNotExist()
    {
        await InA.AskAsync(g => g.IncrementAsync());

        await InA.DoAsync(g => g.Sheet.ClearStateAsync());
        await InA.Grain.EndActivationAsync();

        Assert.Equal("(False, True, 0)", await InB.ReadAsync(g => (g.Sheet.RecordExists, g.Sheet.Etag is null, g.Sheet.State.Count)));
        await InB.DoAsync(g => g.Sheet.WriteStateAsync());
        Assert.Equal("True", await InB.ReadAsync(g => g.Sheet.RecordExists));
    }

    [Fact]
    public async Task Key_LongerThanALogEntryHolds_IsRefusedByName()
    {
        var refusal = await Assert.ThrowsAsync<InvalidRequestException>(
            () => sites.A.Grains.Script<MovedIn>(new string('k', 70_000)).AskAsync(g => g.IncrementAsync()));

        Assert.Equal("key", refusal.Field);
    }
}
