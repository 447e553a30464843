using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Merging;
using Orleans.Storage;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Sharing;

/// <summary>S15: a shared grain starts from what its provider had, in whichever site.</summary>
public sealed class SharedImportTests
{
    private readonly FormerStorage _a = new();
    private readonly FormerStorage _b = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task States_InEitherSitesDatabase_AreImportedOnce()
    {
        await using var sites = await StartAsync();
        var generic = sites.B.Grains.GetGrain<IInherits<int>>("x");
        _a["page", Id<Declared>("both")] = new Page { Count = 5 };
        _b["page", Id<Declared>("both")] = _b["page", Id<Declared>("x")] = _b["page", Id<PageWorker>("x")] = new Page { Count = 5 };
        _b["state", generic.GetGrainId()] = 7;
        _b["loose", Id<MakesLoose>("x")] = new Loose { Anything = "kept" };
        _b["purse", Id<Paying>("x")] =
            new TransactionalStateRecord<Pouch> { CommittedState = new() { Coins = 3 }, CommittedSequenceId = 1 };

        Assert.Equal("6", await IncrementAsync<Declared>(sites.B, "both"));
        Assert.Equal("6", await IncrementAsync<Declared>(sites.B, "x"));
        Assert.Equal("6", await IncrementAsync<PageWorker>(sites.A, "x"));
        Assert.Equal(7, await generic.SwapAsync(8));
        Assert.Equal("kept", await sites.B.Grains.Script<MakesLoose>("x").ReadAsync(g => g.Loose.State.Anything));
        Assert.Equal("4", await sites.B.Grains.Script<Paying>("x").TransactAsync(g => g.AddAsync(1)));
        await sites.B.Grains.Script<Declared>("x").DoAsync(g => g.Page.ClearStateAsync());
        await sites.LoseAAsync();

        Assert.Equal("1", await IncrementAsync<Declared>(sites.B, "x"));
        Assert.Equal("kept", await sites.B.Grains.Script<MakesLoose>("x").ReadAsync(g => g.Loose.State.Anything));
        var refusal = await Assert.ThrowsAsync<SiteUnavailableException>(() => IncrementAsync<Declared>(sites.B, "new"));
        Assert.Contains("Sharing:Import", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task State_WhoseOldRowsDiffer_IsRefusedUntilOneIsCorrected()
    {
        await using var sites = await StartAsync();
        _a["page", Id<Declared>("x")] = new Page { Count = 1 };
        _b["page", Id<Declared>("x")] = new Page { Count = 5 };

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => IncrementAsync<Declared>(sites.B, "x"));
        _a["page", Id<Declared>("x")] = new Page { Count = 5 };

        Assert.Contains("the old rows of sites a and b differ in Page.<Count>", $"{refusal}", StringComparison.Ordinal);
        Assert.Equal("6", await IncrementAsync<Declared>(sites.B, "x"));
    }

    [Fact]
    public async Task State_WhoseOtherOldRowCannotBeCompared_IsRefused()
    {
        await using var sites = await StartAsync(("Sharing:ImportStatesPerSecond", "0"));
        _a["page", Id<Declared>("x")] = new Page { Count = 5 };
        _b["page", Id<Declared>("x")] = new Page { Count = 1 };
        await IncrementAsync<Declared>(sites.B, "new");
        await sites.LoseAAsync();

        var refusal = await Assert.ThrowsAsync<SiteUnavailableException>(() => IncrementAsync<Declared>(sites.B, "x"));

        Assert.Contains("set Sharing:Import to OwnSite", refusal.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("OwnSite", "6"), InlineData("None", "1")]
    public async Task Import_IsLimited_LeavesTheOtherSiteAlone(string import, string expected)
    {
        await using var sites = await StartAsync(("Sharing:Import", import));
        _a["page", Id<Declared>("x")] = new Page { Count = 5 };

        Assert.Equal(expected, await IncrementAsync<Declared>(sites.B, "x"));
        Assert.Equal("1", await IncrementAsync<Declared>(sites.B, "new"));
        Assert.Equal("10", await sites.B.Grains.Script<Paying>("new").TransactAsync(g => g.AddAsync(0)));
        Assert.Equal(0, _b.Reads);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Site_WithoutTheDatabases_ImportsFromTheOther(bool isStrong)
    {
        await using var sites = await ScriptedSites.StartSharedAsync(silo =>
        {
            if (IsA(silo)) _ = isStrong ? silo.AddStrongGrainStorage(Paged.Provider) : silo.AddMemoryGrainStorage(Paged.Provider);
            else silo.Services.AddKeyedSingleton<IGrainStorage>("inner", _b).AddKeyedSingleton<IGrainStorage, Decorating>(Paged.Provider)
                .AddKeyedSingleton<ITransactionalStateStorageFactory, Purses>(Paged.Provider);
        });
        _b["page", Id<Declared>("x")] = new Page { Count = 5 };
        _b["loose", Id<MakesLoose>("x")] = new Loose { Anything = "kept" };

        Assert.Equal("6", await IncrementAsync<Declared>(sites.A, "x"));
        Assert.Equal("kept", await sites.A.Grains.Script<MakesLoose>("x").ReadAsync(g => g.Loose.State.Anything));
        Assert.Equal("False", await sites.A.Grains.Script<MakesLoose>("new").ReadAsync(g => g.Loose.RecordExists));
        Assert.Equal("4", await sites.A.Grains.Script<Paying>("four").TransactAsync(g => g.AddAsync(0)));
    }

    [Fact]
    public async Task SiteStores_FromSiteLocalTimes_AreImportedAndOtherTypesNeedNoOtherSite()
    {
        // The background import would take 'left' too, if site a lived long enough.
        await using var sites = await ScriptedSites.StartAsync(silos: 1, ("Sharing:ImportStatesPerSecond", "0"));
        await IncrementAsync<InStore>(sites.A, "of a");
        await IncrementAsync<InStore>(sites.A, "left");
        await IncrementAsync<InStore>(sites.B, "of b");
        await IncrementAsync<MadeInStore>(sites.B, "of b");
        sites.A.Settings["Sharing:Default"] = sites.B.Settings["Sharing:Default"] = "Strong";
        await sites.DeployAsync();
        var desk = sites.A.Services.GetRequiredService<ImportDesk>();

        Assert.Equal("2", await IncrementAsync<InStore>(sites.A, "of b"));
        Assert.Contains(desk.List().States, state => state is { Class: nameof(InStore), Storage: "Default", IsHere: true });
        Assert.Equal(["left", "of a"], await desk.ListKeysAsync(nameof(InStore), Token).Select(key => key.Key).Order().ToListAsync(Token));
        Assert.True(await desk.ImportAsync(nameof(InStore), ["of a", "none"], Token) is { Taken: 1, Empty: 1 });
        Assert.True(await desk.ImportAsync(nameof(MadeInStore), ["of b", "none"], Token) is { Taken: 1, Empty: 1 });
        await sites.LoseAAsync();
        await sites.B.ReplaceSiloAsync(0, "b-2", Token);
        await Until.TrueAsync("site b to serve again", () =>
            sites.B.Services.GetRequiredService<IGroupOwnership>().Find(new(0)) is { IsServedHere: true });

        Assert.Equal("2", await IncrementAsync<InStore>(sites.B, "of a"));
        Assert.Equal("1", await IncrementAsync<MadeInStore>(sites.B, "new"));
        await Assert.ThrowsAsync<SiteUnavailableException>(() => IncrementAsync<InStore>(sites.B, "left"));
    }

    [Fact]
    public async Task SiteStore_ThatIsImportedInTheBackground_OutlivesItsSite()
    {
        await using var sites = await ScriptedSites.StartAsync();
        await IncrementAsync<InStore>(sites.A, "x");
        sites.A.Settings["Sharing:Default"] = "Strong";
        sites.B.Settings["Sharing:Default"] = "Strong";
        await sites.DeployAsync();
        var import = sites.A.Services.GetRequiredService<OwnImport>();
        await Until.TrueAsync("the import to end", () =>
        {
            sites.Sites.Advance(TimeSpan.FromSeconds(1));
            return import.Known.IsComplete(SiteProviders.Default, Id<InStore>("x").Type, "sheet");
        });

        await sites.LoseAAsync();

        Assert.Equal("2", await IncrementAsync<InStore>(sites.B, "x"));
    }

    private static GrainId Id<TGrain>(string key) => GrainId.Create($"test.{typeof(TGrain).Name}", key);

    private static bool IsA(ISiloBuilder silo) => silo.Configuration["Silo:Name"] is ['a', ..];

    private static Task<string> IncrementAsync<TGrain>(TestSite site, string key) where TGrain : Scripted =>
        site.Grains.Script<TGrain>(key).AskAsync(g => (g as Paged)?.IncrementAsync() ?? (g as Counting)!.IncrementAsync());

    private Task<ScriptedSites> StartAsync(params (string, string)[] settings) => ScriptedSites.StartSharedAsync(
        silo => silo.Services.AddKeyedSingleton<IGrainStorage>(Paged.Provider, IsA(silo) ? _a : _b), settings);

    /// <summary>Built on another provider, and never sets <c>RecordExists</c>.</summary>
    private sealed class Decorating([FromKeyedServices("inner")] IGrainStorage inner) : IGrainStorage
    {
        public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await inner.ReadStateAsync(stateName, grainId, grainState);
            grainState.RecordExists = false;
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();
    }

    /// <summary>Each purse has a coin for each letter of its key.</summary>
    private sealed class Purses : ITransactionalStateStorageFactory
    {
        public ITransactionalStateStorage<TState> Create<TState>(string stateName, IGrainContext context) where TState : class, new() =>
            (ITransactionalStateStorage<TState>)(object)new Stored(context.GrainReference.GetPrimaryKeyString().Length);

        private sealed class Stored(int coins) : ITransactionalStateStorage<Pouch>
        {
            public Task<TransactionalStorageLoadResponse<Pouch>> Load() =>
                Task.FromResult(new TransactionalStorageLoadResponse<Pouch>("1", new() { Coins = coins }, 1, new(), []));

            public Task<string> Store(
                string? expectedETag, TransactionalStateMetaData metadata, List<PendingTransactionState<Pouch>>? statesToPrepare,
                long? commitUpTo, long? abortAfter) => throw new NotSupportedException();
        }
    }
}
