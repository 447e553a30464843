using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Shards;

/// <summary>G10, S20: a site's data moves between its stores while callers work.</summary>
public abstract class ShardConformance
{
    private const int Keys = 48;

    [Fact]
    public async Task Shares_MovedAwayAndBackWhileCallersWrite_FailNoCallAndCountEachOnce()
    {
        await using var sites = await StartAsync(silos: 2);
        // More than a ring holds, and than one write of a copy takes.
        await AddToOneAsync();
        var moving = MoveAwayAndBackAsync();

        var rounds = 0;
        while (!moving.IsCompleted) await AddAsync(sites.A, ++rounds);
        await moving;
        await AddAsync(sites.A, round: 1);
        await AddToOneAsync();

        await sites.SettledAsync();
        foreach (var site in new[] { sites.A, sites.B })
        {
            Assert.All(await Task.WhenAll(CountsOf(site).Select(count => count.ReadAsync())), sum => Assert.Equal(rounds, sum));
            Assert.Equal(1_500, await CountOf<ReplicatedCount>(site, Keys).ReadAsync());
        }

        async Task AddToOneAsync()
        {
            for (var i = 0; i < 1_500; i++) await CountOf<ReplicatedCount>(sites.A, Keys).AddAsync(OperationId.Parse($"{i}"));
        }

        async Task MoveAwayAndBackAsync()
        {
            foreach (var to in new[] { 1, 0 })
            {
                await SpreadAsync(sites.A, from: 1 - to, to, over: [to]);
                var left = await StoreOf(sites.A).Stores[1 - to].Data.Grains.CountAsync([.. Enumerable.Range(0, 128)]);
                Assert.Equal(0, left.Sum(partition => partition.Grains));
            }
        }
    }

    private protected static ReplicatedStore StoreOf(TestSite site) => site.Services.GetRequiredService<StoreConnection>().Store;

    private protected static ICount CountOf<T>(TestSite site, int key) => site.Grains.GetGrain<ICount>(key, typeof(T).FullName);

    private protected static ICount[] CountsOf(TestSite site) =>
        [.. Enumerable.Range(0, Keys).Select(key => key % 4 == 0 ? CountOf<StrongCount>(site, key) : CountOf<ReplicatedCount>(site, key))];

    private protected static Task AddAsync(TestSite site, int round) =>
        Task.WhenAll(CountsOf(site).Select(count => count.AddAsync(OperationId.Parse($"{round}"))));

    /// <summary>All partitions go in one move, since each takes seconds. The groups follow as the silos decide.</summary>
    private protected static async Task SpreadAsync(TestSite site, int from, int to, int[] over)
    {
        var layout = site.Services.GetRequiredService<SiteLayout>();
        int[] partitions = [.. Spreading.First(128, 1, over).Partitions.Index().Where(p => p.Item == to).Select(p => p.Index)];
        await layout.ChangeAsync(now => Spreading.Begin(Spreading.Aim(now, over), new(from, to, partitions, MovePhase.Leaving)));
        await Until.HoldsAsync("the site is spread", async () => await layout.RefreshAsync() is var now && Spreading.IsDone(now)
            ? null : $"{now.Move}, {now.Move?.Phase}: {now.Trouble}");
    }

    /// <summary>Site a is restarted with a second store.</summary>
    private protected async Task<TwoSites> StartAsync(int silos = 1)
    {
        var options = new TwoSitesOptions
        {
            Silos = silos,
            Settings = { ["Strong:Groups"] = "2", ["Replication:Partitions"] = "128", ["Replication:SlowStart"] = "00:00:00" },
        };
        var second = await ChooseStoresAsync(options);
        var sites = await TwoSites.StartAsync(silo => silo.OnlyWarn(), options);
        await sites.A.StopAsync();
        sites.A.Settings["Store:Shards:1:ConnectionString"] = second;
        await sites.A.StartAsync();
        await Until.TrueAsync("all groups are in both sites", () => sites.A.Services.GetRequiredService<IGroupOwnership>().Snapshot()
            .Groups.Count(group => group is { IsOwnerLive: true, InSync.Count: 2 }) == 2);
        return sites;
    }

    /// <returns>The connection string of site a's store 1.</returns>
    protected abstract Task<string> ChooseStoresAsync(TwoSitesOptions options);
}
