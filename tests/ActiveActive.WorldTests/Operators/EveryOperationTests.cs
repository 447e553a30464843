using ActiveActive.Conformance;
using ActiveActive.WorldTests.Postgres;
using ActiveActive.WorldTests.Stores;

namespace ActiveActive.WorldTests.Operators;

/// <summary>O4, O8, S29: every kind of data goes through every operation, on real servers.</summary>
public abstract class EveryOperationTests(Func<TestStore> newServer) : IAsyncDisposable
{
    private readonly List<TestStore> _servers = [];

    [Fact]
    public async Task EveryKind_RestoredRefilledMovedAndSpread_AnswersAsBefore()
    {
        await using var before = new OperatedSites(new(), ("a", await StoreAsync()), ("b", await StoreAsync()));
        await before.FillAsync("ab");
        await before.OperateAsync(["backup", "--to", $"{before.Folder}/backup", .. before.With("a")]);
        await before.StopAsync();

        await using var world = new OperatedSites(before.Application, ("a", await StoreAsync()), ("b", await StoreAsync()));
        await world.OperateAsync(["restore", "--from", $"{before.Folder}/backup", .. world.With("ba")]);
        await RunAsync(world, "ab", "a restore");

        await world["b"].StopAsync();
        world["b"].Memory.Server = await StoreAsync();
        await RunAsync(world, "ab", "a refill");

        await world["a"].StopAsync();
        await world.CheckAsync("a handover to the refilled site");
        var next = await StoreAsync();
        await world.OperateAsync(["move-store", "--site", "a", "--to", next, .. world.With("a")]);
        world["a"].Memory.Server = next;
        await RunAsync(world, "ab", "move-store");

        await world["a"].StopAsync();
        world["a"].Settings["Store:Shards:1:ConnectionString"] = await StoreAsync();
        await world.StartAsync("a");
        await world.OperateAsync(["spread", "--site", "a", "--over", "0,1", .. world.With("")]);
        await world.InSyncAsync("ab");
        await world["b"].StopAsync();
        await world.CheckAsync("spread");
    }

    /// <summary>S32. The first two rules put everything into one group, and then into the other.</summary>
    [Fact]
    public async Task EveryKind_RegroupedAgainAndAgain_AnswersAsBefore()
    {
        await using var first = new OperatedSites(new(), ("a", await StoreAsync()), ("b", await StoreAsync()));
        await first.FillAsync("ab");
        string[] rules = ["pattern:()", "pattern:(/)", "key", "key", "none"];
        Assert.Equal(2, rules[..2].Select(rule => AffinityRule.Parse(rule).GroupOf(GrainId.Parse("a/b"), 2)).Distinct().Count());
        var (file, tenants) = ($"{first.Folder}/backup", new WaitingTenants());
        await BackUpAsync(first);
        foreach (var (turn, rule) in rules.Index())
        {
            await using var world =
                new OperatedSites(first.Application, ("a", await StoreAsync()), ("b", await StoreAsync())) { Affinity = rule };
            string[] change = rules.ElementAtOrDefault(turn - 1) == rule ? [] : ["--affinity", rule];
            await world.OperateAsync(["backup", "check", file, .. change]);
            await world.OperateAsync(["restore", "--from", file, .. change, .. world.With("ab")]);
            await RunAsync(world, "ab", $"a restore under the rule {rule}");
            await (turn < rules.Length - 1 ? BackUpAsync(world) : tenants.CheckAsync(world["a"]));
        }

        async Task BackUpAsync(OperatedSites world)
        {
            await tenants.WorkAsync(world["a"]);
            await world.InSyncAsync("ab");
            await world.OperateAsync(["backup", "--to", file, "--force", .. world.With("a")]);
            await world.StopAsync();
        }
    }

    [Fact]
    public async Task EveryKind_SiteIsAddedAndAnotherRemoved_AnswersAsBefore()
    {
        await using var world = new OperatedSites(new(), ("a", await StoreAsync()), ("b", await StoreAsync()), ("c", await StoreAsync()));
        (world["a"].Memory.Others, world["b"].Memory.Others) = ([world["b"].Id], [world["a"].Id]);
        await world.FillAsync("ab");
        foreach (var site in world.Running)
        {
            await site.StopAsync();
            site.Memory.Others = [.. site.Memory.Others, world["c"].Id];
            await site.StartAsync();
            await world.InSyncAsync("ab");
        }

        await RunAsync(world, "abc", "adding a site");

        await world["b"].StopAsync();
        foreach (var site in world.Running)
            await site.Grains.GetGrain<IReplicationGrain>(0).RemoveSiteAsync(world["b"].Id, "test", "closed");
        await RunAsync(world, "ac", "removing a site");
        await world.OperateAsync(["backup", "--to", $"{world.Folder}/backup", .. world.With("a")]);
        await world.StopAsync();

        await using var restored =
            new OperatedSites(world.Application, ("a", await StoreAsync()), ("b", "gone"), ("c", await StoreAsync()));
        await restored.OperateAsync(["restore", "--from", $"{world.Folder}/backup", .. restored.With("ac")]);
        await RunAsync(restored, "ac", "a restore without the removed site");
        var known = await restored["c"].Grains.GetGrain<IReplicationGrain>(0).ListSitesAsync();
        Assert.Equal("ac", string.Concat(known.Where(site => site.IsRegistered).Select(site => site.Site)));
    }

    [Theory]
    [InlineData("none")]
    [InlineData("key")]
    public async Task EveryKind_PromotedAndReturnedTwice_AnswersAsBefore(string affinity)
    {
        await using var world =
            new OperatedSites(new(), ("a", await StoreAsync()), ("b", await StoreAsync()), ("c:far", await StoreAsync()))
            {
                Affinity = affinity,
            };
        await world.FillAsync("abc");
        foreach (var time in (string[])["first", "second"])
        {
            await world.LoseCityAsync();
            await world.OperateAsync(world.Promote());
            await RunAsync(world, "c", $"the {time} promotion");

            await world.StartAsync("ab");
            await world.OperateAsync(world.Return(time));
            await RunAsync(world, "ab", $"the {time} return");
        }
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        foreach (var server in _servers) await server.DisposeAsync();
    }

    private static async Task RunAsync(OperatedSites world, string sites, string after)
    {
        await world.StartAsync(sites);
        await world.InSyncAsync(sites);
        await world.CheckAsync(after);
        var copies = await world.CompareAsync();
        Assert.Equal((0, 0), (copies.Differing, copies.Uncompared.Count));
        Assert.All(copies.Compared, kind => Assert.True(kind.Value > 0, $"after {after}, none of the {kind.Key} was compared"));
    }

    private async Task<string> StoreAsync()
    {
        _servers.Add(newServer());
        await _servers[^1].StartAsync();
        return _servers[^1].ConnectionString;
    }
}

public sealed class EveryOperationOnRedisTests() : EveryOperationTests(() => new RedisProcess());

public sealed class EveryOperationOnPostgresTests() : EveryOperationTests(() => new PostgresProcess());
