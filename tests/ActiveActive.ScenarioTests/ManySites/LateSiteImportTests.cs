using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using ActiveActive.Testing;
using ActiveActive.Tests.Sharing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.ManySites;

/// <summary>S15: what all sites shared is imported once, whichever sites come later.</summary>
public sealed class LateSiteImportTests
{
    private static readonly GrainType OneType = GrainType.Create("tests.visits");

    private readonly ConcurrentQueue<(string Site, bool HasState)> _imports = [];
    private Type _release = typeof(SharedVisits);

    [Fact]
    public async Task SharedState_WasImportedBeforeASiteCame_IsNotImportedAgain()
    {
        var options = Options();
        options.Settings["Sharing:Default"] = "Strong";
        // The site that sorts first is the one whose import includes the shared state.
        await using var sites = await TestSites.StartAsync(["b", "c"], later: ["a"], Configure, options, Stop);
        var (b, c) = (sites["b"], sites["c"]);
        Assert.Equal(1, await VisitAsync(b));
        _release = typeof(ReplicatedVisits);
        await RestartAsync(sites, [b, c]);
        Assert.Equal(2, await VisitAsync(b));

        await AddSiteAsync(sites);

        Assert.Equal(3, await VisitAsync(b));
        Assert.Equal([("a", false), ("b", true), ("c", false)], _imports.Distinct().Order());
    }

    [Fact]
    public async Task ReplicatedState_WasExportedBeforeASiteCame_NeverAddsUpWithACopyOfItself()
    {
        _release = typeof(ReplicatedVisits);
        await using var sites = await TestSites.StartAsync(["b", "c"], later: ["a"], Configure, Options(), Stop);
        var (a, b) = (sites["a"], sites["b"]);
        foreach (var key in (string[])["exported", "own", "older", "older"]) await VisitAsync(b, key);

        await AddSiteAsync(sites);
        foreach (var (site, key, count) in new[] { (b, "exported", 1), (b, "older", 2), (a, "exported", 1), (a, "own", 10) })
            await DatabaseOf(site).WriteStateAsync("visits", GrainId.Create(OneType, key), Row(count), Stop);
        var older = Row(1);
        await DatabaseOf(a).WriteStateAsync("visits", GrainId.Create(OneType, "older"), older, Stop);

        // So far the arbiter knows of no export, as after the restore of an earlier backup.
        Assert.Equal((2, 12), (await VisitAsync(b, "exported"), await VisitAsync(b, "own")));

        await ExportPause.SetAsync(sites.World.Arbiter, ExportStage.Draining, Stop);
        await ExportPause.SetAsync(sites.World.Arbiter, ExportStage.Over, Stop);
        await b.Services.GetRequiredService<StrongStateRuntime>().Engine.Locator.RefreshAsync();
        var refusal = await Assert.ThrowsAsync<StateUnreadableException>(() => VisitAsync(b, "older"));
        Assert.Contains("site a has another 'visits'", refusal.Message, StringComparison.Ordinal);
        await DatabaseOf(a).ClearStateAsync("visits", GrainId.Create(OneType, "older"), older, Stop);
        Assert.Equal(3, await VisitAsync(b, "older"));

        static IGrainStorage DatabaseOf(TestSite site) => site.Services.GetRequiredKeyedService<IGrainStorage>("db");

        static GrainState<VisitCount> Row(int count) => new(new() { Count = count });
    }

    [Fact]
    public async Task ReplicatedState_WasImportedBeforeASiteCame_IsServedWhileThatSiteIsLost()
    {
        _release = typeof(ReplicatedVisits);
        await using var sites = await TestSites.StartAsync(["b", "c"], later: ["a"], Configure, Options(), Stop);
        await VisitAsync(sites["b"]);
        await AddSiteAsync(sites);

        await sites["a"].KillAsync();

        Assert.Equal(2, await VisitAsync(sites["b"]));
        await Assert.ThrowsAsync<SiteUnavailableException>(() => VisitAsync(sites["b"], "new"));
        var import = sites["b"].Grains.GetGrain<IImportExtension>(GrainId.Create(OneType, "x"));
        await Assert.ThrowsAsync<SiteUnavailableException>(import.Import);
    }

    private static Task<int> VisitAsync(TestSite site, string key = "x") =>
        site.Grains.GetGrain<IVisits>(GrainId.Create(OneType, key)).AddAsync();

    private static async Task AddSiteAsync(TestSites sites)
    {
        var (a, b) = (sites["a"], sites["b"]);
        await RestartAsync(sites, sites.All);
        await a.StartAsync(Stop);
        foreach (var site in sites.All) await site.InSyncAsync("abc");
        await Until.TrueAsync("site b to list site a", () => b.Services.GetRequiredService<ISiteList>().HasIncluded(a.Id));
        await b.Grains.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
    }

    private static async Task RestartAsync(TestSites sites, IReadOnlyList<TestSite> known)
    {
        foreach (var site in known) site.Memory.Others = [.. known.Where(other => other != site).Select(other => other.Id)];
        foreach (var site in new[] { sites["b"], sites["c"] })
        {
            await site.ReplaceSiloAsync(0, $"{site.Id}-1", Stop);
            await site.InSyncAsync("bc");
        }
    }

    private void Configure(ISiloBuilder silo)
    {
        new CurrentRelease(OneType, _release).AddTo(silo.AddMemoryGrainStorage("db"));
        silo.Services.AddSingleton<IFormerStates>(services => new Watched(services.GetRequiredService<FormerStates>(), _imports));
    }

    /// <summary>Notes what each site had: a second import of the same value does not show in the merged state.</summary>
    private sealed class Watched(IFormerStates former, ConcurrentQueue<(string, bool)> imports) : IFormerStates
    {
        public IReadOnlyList<SiteId> Sites => former.Sites;

        public bool ComparesSites => former.ComparesSites;

        public bool WereExported => former.WereExported;

        public async Task<T?> ReadAsync<T>(SiteId site, IImportedState from, GrainId grain, bool withShared) where T : class
        {
            var state = await former.ReadAsync<T>(site, from, grain, withShared);
            imports.Enqueue((site.Value, state is not null));
            return state;
        }
    }
}

[Alias("tests.IVisits")]
public interface IVisits : IGrainWithStringKey
{
    [Alias("Add")]
    Task<int> AddAsync();
}

internal sealed class VisitCount
{
    [AddsUp]
    public int Count { get; set; }
}

internal abstract class Visits(IPersistentState<VisitCount> visits) : Grain, IVisits
{
    public async Task<int> AddAsync()
    {
        visits.State.Count++;
        await visits.WriteStateAsync();
        return visits.State.Count;
    }
}

internal sealed class SharedVisits([PersistentState("visits", "db")] IPersistentState<VisitCount> visits) : Visits(visits);

internal sealed class ReplicatedVisits([ReplicatedState("visits", ImportFrom = "db")] IPersistentState<VisitCount> visits) : Visits(visits);
