using ActiveActive.Arbitration;
using ActiveActive.Testing;
using ActiveActive.Tests.FarSites;
using ActiveActive.Tests.Habits;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Strong;

/// <summary>S28.</summary>
public sealed class CopyScenarios
{
    private static readonly (string, string) NoScrub = ("Strong:ScrubStatesPerSecond", "0");

    [Fact]
    public async Task Copies_DifferAndBothCanBeRead_AreLeftUntilTheOperatorChooses()
    {
        await using var sites = await ScriptedSites.StartAsync(1, NoScrub);
        TestSite[] both = [sites.A, sites.B];
        await Task.WhenAll(sites.A.Purse("unclear").AddAsync(5), sites.A.Purse("torn").AddAsync(5));
        await Copies.CompareAsync(both);
        await sites.B.DamageAsync("unclear", bytes => [.. bytes.Select(one => one == '5' ? (byte)'7' : one)]);
        await sites.B.DamageAsync("torn", bytes => bytes[..^2]);

        var first = await Copies.CompareAsync(both, repairs: true);
        Assert.Equal(1, first.Repaired);
        Assert.Contains("unclear which copy is good", Assert.Single(first.Differences).How);
        Assert.Contains("ownership move b", Assert.Single((await Copies.CompareAsync(both, true, sites.B.Id)).Differences).How);
        await sites.HandOverAsync();
        await Copies.CompareAsync(both, repairs: true, keep: sites.B.Id);

        Assert.False((await Copies.CompareAsync(both)).HasFailed);
        Assert.Equal((7, 5), (await sites.B.AmountAsync("unclear"), await sites.B.AmountAsync("torn")));
    }

    [Fact]
    public async Task Scrub_StoreLacksAStateAndItsResult_RepairsBoth()
    {
        await using var sites = await ScriptedSites.StartAsync();
        await sites.A.Purse("ann").AddAsync(5, OperationId.Parse("1"));
        await Copies.CompareAsync([sites.A, sites.B]);
        await sites.B.DamageAsync("purse", _ => []);
        await sites.B.ChangeCellsAsync(cells =>
        {
            cells.Expire(long.MaxValue);
            return 0;
        });

        await Until.TrueAsync("the scrub to repair two records", () =>
        {
            sites.Sites.Advance(TimeSpan.FromSeconds(1));
            return new[] { sites.A, sites.B }.Sum(site => Measured.Read(site.Services, "activeactive.strong.repaired")[""]) == 2;
        });
        await sites.A.StopAsync(TestContext.Current.CancellationToken);

        Assert.Equal((5, 5), (await sites.B.AmountAsync("ann"), await sites.B.Purse("ann").AddAsync(5, OperationId.Parse("1"))));
    }

    [Fact]
    public async Task Comparison_UnderWritesClearsAndHandovers_FindsNothing()
    {
        await using var sites = await ScriptedSites.StartAsync(1, NoScrub);
        var comparing = CompareAsync();
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async seed =>
        {
            for (var (random, round) = (new Random(seed), 0); !comparing.IsCompleted; round++)
                if (sites.A.Purse($"{random.Next(200)}") is var purse)
                    await Record.ExceptionAsync(() =>
                        round % 3 == 0 ? purse.ClearAsync() : purse.AddAsync(1, OperationId.Parse($"{seed}.{round}")));
        }));
        await comparing;

        async Task CompareAsync()
        {
            for (var pass = 0; pass < 3; pass++)
            {
                var moving = sites.HandOverAsync();
                var found = await Copies.CompareAsync([sites.A, sites.B], repairs: true);
                await moving;
                Assert.Equal((false, 0), (found.HasFailed, found.Repaired));
            }
        }
    }

    [Fact]
    public async Task NewGrains_OnceTheOtherStoresNamesAreLearned_DoNotAskIt()
    {
        await using var sites = await ScriptedSites.StartAsync(1, NoScrub);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(key => sites.A.Purse($"old {key}").AddAsync(1)));
        await Copies.CompareAsync([sites.A, sites.B]);
        await sites.HandOverAsync();
        var (engine, asked) = (sites.B.Services.GetRequiredService<StrongStateRuntime>().Engine, 0);

        await Until.AnswerAsync("the names to be learned", () => sites.B.AmountAsync($"new {asked++}"), _ => MayExist("unknown") == 0);

        Assert.Equal((100, 0), (MayExist("old"), MayExist("newer")));

        int MayExist(string prefix)
        {
            var tail = engine.FindHeld(new(0))!.Tail;
            return Enumerable.Range(0, 100).Count(key => tail.MayExist($"tests.purse/{prefix} {key}|purse"));
        }
    }
}
