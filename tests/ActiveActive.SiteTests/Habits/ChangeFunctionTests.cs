using ActiveActive.Replication;

namespace ActiveActive.Tests.Habits;

/// <summary>G9: whatever a change function does to its argument, the state shows what is stored.</summary>
public sealed class ChangeFunctionTests(ScriptedSites sites) : IClassFixture<ScriptedSites>
{
    private readonly string _key = ScriptedSites.NewKey();

    private Script<Owned> Strong => sites.A.Grains.Script<Owned>(_key);

    [Fact]
    public async Task Function_MutatesItsArgument_IsStored()
    {
        await Strong.DoAsync(g => g.Sheet.ChangeAsync(now => Add(now, "returned")));
        await Strong.AskAsync(g => g.Sheet.ChangeAsync(now => (Add(now, "with an id"), 1), OperationId.Parse("once")));
        await Strong.DoAsync(g => g.Sheet.ChangeAsync(now => now.Lines.Add("in place")));

        await AssertShownAndStoredAsync("returned,with an id,in place");
    }

    [Fact]
    public async Task Function_ThrowsHalfwayAmongOthers_LeavesNothingBehind()
    {
        await Strong.DoAsync(async g =>
        {
            var first = g.Sheet.ChangeAsync(now => Add(now, "first"));
            var second = g.Sheet.ChangeAsync(now => Add(now, "second"));
            var failing = g.Sheet.ChangeAsync(now => Add(now, "half").Count == 0 ? throw new InvalidOperationException() : now);
            await Task.WhenAll(first, second, g.Sheet.ChangeAsync(now => Add(now, "last")));
            await Assert.ThrowsAsync<InvalidOperationException>(() => failing);
        });

        await AssertShownAndStoredAsync("first,second,last");
    }

    [Fact]
    public async Task Objects_ThatAFunctionTookOrGave_AreNotTheState()
    {
        await Strong.DoAsync(async g =>
        {
            var given = new Sheet { Lines = ["given"] };
            await g.Sheet.ChangeAsync(_ => given);
            given.Lines.Add("afterwards");
            var taken = g.Sheet.ChangeAsync(now => (now, now.Lines));
            await g.Sheet.ChangeAsync(now => Add(now, "next"));
            Assert.Equal(["given"], await taken);
            (await taken).Clear();
        });

        await AssertShownAndStoredAsync("given,next");
    }

    [Fact]
    public async Task Function_ReturnsNull_IsRefused() =>
        await Assert.ThrowsAsync<StateNotKeptException>(() => Strong.DoAsync(g => g.Sheet.ChangeAsync(_ => (Sheet)null!)));

    /// <summary>X3: the first change starts the write, and the others queue behind it.</summary>
    [Fact]
    public async Task Functions_OfSeveralCallersInOneWrite_SeeTheirOwnCaller()
    {
        string[] callers = ["ann", "bob", "cy"];
        var replicated = sites.A.Grains.Script<Merging>(_key);

        await Strong.DoAsync(g => AsEachAsync(callers, () => g.Sheet.ChangeAsync(now => Add(now, CallerContext.Subject!))));
        await replicated.DoAsync(g => AsEachAsync(callers, () => g.Sheet.ChangeAsync(now => { now.Lines.Add(CallerContext.Subject!); })));

        await AssertShownAndStoredAsync("ann,bob,cy");
        Assert.Equal("ann,bob,cy", await replicated.ReadAsync(g => string.Join(',', g.Sheet.Value.Lines.Order())));
    }

    /// <summary>S5: expired results make room, even if every write has an id.</summary>
    [Fact]
    public async Task State_FullOfResultsThatHaveExpired_TakesOperationsAgain()
    {
        await using var own = await ScriptedSites.StartAsync(settings: ("Strong:MaxResultsPerState", "100"));
        var grain = own.A.Grains.Script<Owned>(_key);
        Task<string> PassAsync(string day) => grain.DoAsync(
            g => Task.WhenAll(Enumerable.Range(0, 100).Select(n => g.IncrementAsync(OperationId.Parse($"{day}-{n}")))));
        await PassAsync("monday");
        await Assert.ThrowsAsync<OverloadedException>(() => PassAsync("tuesday"));
        Assert.Equal($"{grain.Grain.GetGrainId()}|sheet", (await own.A.Grains.GetGrain<IStrongGroupGrain>(0).GetAsync()).FullState);

        own.A.Clock.Skew = TimeSpan.FromDays(2);
        await PassAsync("wednesday");

        Assert.Equal("200", await grain.ReadAsync(g => g.Sheet.Value.Count));
    }

    private static Sheet Add(Sheet sheet, string line)
    {
        sheet.Lines.Add(line);
        return sheet;
    }

    private static Task AsEachAsync(string[] callers, Func<Task> change) => Task.WhenAll(callers.Select(async caller =>
    {
        CallerContext.Subject = caller;
        await change();
    }));

    private async Task AssertShownAndStoredAsync(string lines)
    {
        Assert.Equal(lines, await Strong.ReadAsync(g => string.Join(',', g.Sheet.Value.Lines)));
        await Strong.Grain.EndActivationAsync();
        Assert.Equal(lines, await Strong.ReadAsync(g => string.Join(',', g.Sheet.Value.Lines)));
    }
}
