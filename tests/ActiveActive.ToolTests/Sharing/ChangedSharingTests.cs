using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Testing;
using ActiveActive.Tests.Formats;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Stores;
using StackExchange.Redis;

namespace ActiveActive.Tests.Sharing;

/// <summary>S15: a later change to how a state is shared shows no stale or empty data in silence.</summary>
public sealed class ChangedSharingTests : IAsyncDisposable
{
    private static readonly GrainType OneType = GrainType.Create("test.changing");

    private readonly ThrowawayRedis _old = new();
    private Type _release = typeof(AsPersistent);

    public ValueTask DisposeAsync() => _old.DisposeAsync();

    [Theory]
    [InlineData(typeof(AsPersistent), "Add ImportFrom = \"db\"")]
    [InlineData(typeof(FromFactory), "Add ImportFrom with")]
    [InlineData(typeof(FromServices), "Add ImportFrom with")]
    public async Task SharedState_BecomesReplicated_ImportsTheStrongRecordOrIsRefused(Type first, string remedy)
    {
        _release = first;
        await using var sites = await StartAsync();

        await DeployAsync<AsReplicated>(sites);
        foreach (var site in new[] { sites.A, sites.B })
            Assert.Contains(remedy, await RefusalAsync(sites, site), StringComparison.Ordinal);

        await DeployAsync<AsImportingReplicated>(sites);
        await AssertCurrentAsync(sites);

        _release = first;
        await sites.DeployAsync();
        Assert.Contains("was a [ReplicatedState] and is a shared state", await RefusalAsync(sites), StringComparison.Ordinal);
    }

    [Fact]
    public async Task FactoryState_BecomesReplicatedWhenNothingIsSharedAnyMore_ImportsTheStrongRecord()
    {
        _release = typeof(FromFactory);
        await using var sites = await StartAsync();
        sites.A.Settings["Sharing:Import"] = sites.B.Settings["Sharing:Import"] = "None";
        await sites.DeployAsync();

        await StopSharingAsync(sites, typeof(AsImportingReplicated));

        // Under that setting the shared grain would not have had the provider's state either.
        Assert.Equal(["(True, 6)", "(False, 0)"], [await ReadAsync(sites, "written"), await ReadAsync(sites, "untouched")]);
    }

    [Fact]
    public async Task SharedState_IsNoLongerSharedAndThenStrong_IsLoggedAndStillThere()
    {
        using var log = new TestLog();
        await using var sites = await StartAsync(log);

        await StopSharingAsync(sites, typeof(AsPersistent));
        Assert.Contains($"'sheet' of {typeof(AsPersistent)} was shared and no longer is", log.ToString(), StringComparison.Ordinal);

        await DeployAsync<AsImportingStrong>(sites);
        await AssertCurrentAsync(sites);
    }

    [Theory]
    [InlineData(typeof(FromFactory), typeof(AsPersistent), "'sheet' of {0} is not shared, and may be one")]
    [InlineData(typeof(FromServices), typeof(AsPersistent), "'sheet' of {0} is not shared, and may be one")]
    [InlineData(typeof(FromServices), typeof(FromServices), "'*' of {0} was shared and no longer is")]
    [InlineData(typeof(BesideStrong), typeof(BesideStrong), "'*' of {0} was shared and no longer is")]
    [InlineData(typeof(FromServices), typeof(BesideStrong), "{0} had shared states that it did not declare")]
    public async Task FactoryState_IsNoLongerShared_IsLoggedAndStillCannotBecomeReplicated(Type first, Type next, string error)
    {
        _release = first;
        using var log = new TestLog();
        await using var sites = await StartAsync(log);

        await StopSharingAsync(sites, next);
        Assert.Contains(string.Format(null, error, next), log.ToString(), StringComparison.Ordinal);

        await DeployAsync<AsReplicated>(sites);
        Assert.Contains("Add ImportFrom with", await RefusalAsync(sites), StringComparison.Ordinal);
    }

    private static Script<Counting> Grain(ScriptedSites sites, string key, TestSite? site = null) =>
        new((site ?? sites.B).Grains.GetGrain<IScripted>(GrainId.Create(OneType, key)));

    private static Task<string> ReadAsync(ScriptedSites sites, string key, TestSite? site = null) =>
        Grain(sites, key, site).ReadAsync(g => (g.Sheet.RecordExists, g.Sheet.State.Count));

    private static async Task<string> RefusalAsync(ScriptedSites sites, TestSite? site = null) =>
        (await Assert.ThrowsAsync<StateUnreadableException>(() => ReadAsync(sites, "written", site))).Message;

    private static async Task AssertCurrentAsync(ScriptedSites sites) => Assert.Equal(
        ["(True, 6)", "(False, 0)", "(True, 5)"],
        [await ReadAsync(sites, "written"), await ReadAsync(sites, "cleared"), await ReadAsync(sites, "untouched")]);

    private Task DeployAsync<TRelease>(ScriptedSites sites)
    {
        _release = typeof(TRelease);
        return sites.DeployAsync();
    }

    /// <summary>Site by site it is refused, since the grains would run twice (O8).</summary>
    private async Task StopSharingAsync(ScriptedSites sites, Type release)
    {
        foreach (var site in new[] { sites.A, sites.B }) await site.StopAsync(TestContext.Current.CancellationToken);
        (_release, sites.A.Settings["Sharing:Default"], sites.B.Settings["Sharing:Default"]) = (release, "SiteLocal", "SiteLocal");
        await Task.WhenAll(new[] { sites.A, sites.B }.Select(site => site.StartAsync(TestContext.Current.CancellationToken)));
        await sites.OwnerAsync();
    }

    /// <summary>The old database is Redis in site b, with a serializer of the application.</summary>
    private async Task<ScriptedSites> StartAsync(TestLog? log = null)
    {
        await _old.StartAsync();
        var address = $"{_old.ConnectionString},asyncTimeout=60000";
        var sites = await ScriptedSites.StartSharedAsync(silo =>
        {
            if (log is not null) silo.Services.AddSingleton(log.Of("silo"));
            new CurrentRelease(OneType, _release).AddTo(silo);
            silo.AddRedisGrainStorage("db", redis => redis.Configure<SiloSettings>((options, settings) =>
            {
                options.ConfigurationOptions = ConfigurationOptions.Parse(address);
                options.ConfigurationOptions.DefaultDatabase = settings.Site.Value == "b" ? 0 : 1;
                options.GrainStorageSerializer = new Backwards();
            }));
        }, ("Strong:PeerSilence", "00:00:03")); // the site that stops last waits this long for the other's store
        var service = sites.B.Services.GetRequiredService<SiloSettings>().Silo.ServiceId;
        await using var old = await ConnectionMultiplexer.ConnectAsync(address);
        foreach (var key in new[] { "written", "cleared", "untouched" })
            await old.GetDatabase().HashSetAsync(
                $"{service}/state/{OneType}/{key}/sheet",
                [new("etag", "1"), new("data", new Backwards().Serialize(new Sheet { Count = 5 }).ToArray())]);
        await Grain(sites, "written").AskAsync(g => g.IncrementAsync());
        await Grain(sites, "cleared").DoAsync(g => g.Sheet.ClearStateAsync());
        return sites;
    }
}

public sealed class AsPersistent([PersistentState("sheet", "db")] IPersistentState<Sheet> sheet) : Counting(sheet);

public sealed class FromFactory(IPersistentStateFactory states, IGrainContext context)
    : Counting(states.Create<Sheet>(context, new PersistentStateAttribute("sheet", "db")));

public sealed class FromServices(IServiceProvider services, IGrainContext context)
    : Counting(services.GetRequiredService<IPersistentStateFactory>().Create<Sheet>(context, new PersistentStateAttribute("sheet", "db")));

public sealed class BesideStrong([StrongState("other")] IStrongState<Sheet> other, IServiceProvider services, IGrainContext context)
    : Counting(services.GetRequiredService<IPersistentStateFactory>().Create<Sheet>(context, new PersistentStateAttribute("sheet", "db")))
{
    public IStrongState<Sheet> Other => other;
}

public sealed class AsReplicated([ReplicatedState("sheet")] IPersistentState<Sheet> sheet) : Counting(sheet);

public sealed class AsImportingReplicated([ReplicatedState("sheet", ImportFrom = "db")] IPersistentState<Sheet> sheet) : Counting(sheet);

public sealed class AsImportingStrong([StrongState("sheet", ImportFrom = "db")] IPersistentState<Sheet> sheet) : Counting(sheet);
