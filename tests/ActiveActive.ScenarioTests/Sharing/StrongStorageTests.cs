using ActiveActive.Arbitration;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using Orleans.Storage;
using Orleans.Streams;

namespace ActiveActive.Tests.Sharing;

/// <summary>S15: strong state is an ordinary storage provider, and stands in for those that shared grains name.</summary>
public sealed class StrongStorageTests(SharedSites shared) : IClassFixture<SharedSites>
{
    private readonly ScriptedSites _sites = shared.Sites;
    private readonly string _key = ScriptedSites.NewKey();

    [Fact]
    public async Task States_DeclaredInEveryWay_SurviveTheOwnersSite()
    {
        await using var sites = await SharedSites.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => IncrementAsync<Declared>(i % 2 == 0 ? sites.A : sites.B)));
        await IncrementAsync<Unnamed>(sites.B);
        await IncrementAsync<LocalPage>(sites.B);
        await sites.B.Grains.GetGrain<IInherits<int>>(_key).SwapAsync(7);
        await sites.B.Grains.Script<Paying>(_key).TransactAsync(async g =>
            (await g.AddAsync(-10), await g.Other<Paying>("+").TransactAsync(to => to.AddAsync(10))));
        var eTag = await sites.B.Grains.Script<Declared>(_key).ReadAsync(g => g.Page.Etag);

        await sites.LoseAAsync();

        Assert.Equal(eTag, await sites.B.Grains.Script<Declared>(_key).ReadAsync(g => g.Page.Etag));
        Assert.Equal("21", await IncrementAsync<Declared>(sites.B));
        Assert.Equal("2", await IncrementAsync<Unnamed>(sites.B));
        Assert.Equal("1", await IncrementAsync<LocalPage>(sites.B));
        Assert.Equal(7, await sites.B.Grains.GetGrain<IInherits<int>>(_key).SwapAsync(8));
        Assert.Equal("0", await sites.B.Grains.Script<Paying>(_key).TransactAsync(g => g.AddAsync(0)));
        Assert.Equal("20", await sites.B.Grains.Script<Paying>(_key + "+").TransactAsync(g => g.AddAsync(0)));
        Assert.Equal("1", await sites.B.Grains.Script<Declared>("new").AskAsync(g => g.IncrementAsync()));
    }

    [Fact]
    public async Task State_HoldsOrleansHandles_KeepsThem()
    {
        await KeepsAsync<Declared>();
        await KeepsAsync<Unnamed>();

        async Task KeepsAsync<TGrain>() where TGrain : Paged
        {
            var grain = _sites.B.Grains.Script<TGrain>(_key);
            var id = await grain.AskAsync(async g =>
            {
                var handle = await g.GetStreamProvider("news").GetStream<int>("n", _key).SubscribeAsync((_, _) => Task.CompletedTask);
                g.Page.State.Anything = new Subscribed { Handle = handle, Friend = g.Other<InField>().Grain };
                await g.Page.WriteStateAsync();
                return (handle.HandleId, _key);
            });
            await _sites.HandOverAsync();
            Assert.Equal(id, await grain.ReadAsync(g =>
                g.Page.State.Anything is Subscribed kept ? (kept.Handle!.HandleId, kept.Friend!.GetPrimaryKeyString()) : default));
        }
    }

    [Theory]
    [InlineData(Paged.Provider)]
    [InlineData("strong")]
    public async Task Provider_WritersInBothSitesWithOneETag_OneWins(string provider)
    {
        var (grain, last) = (GrainId.Create("made-up", _key), new GrainState<Page>(new()));
        for (var round = 0; round < 3; round++)
        {
            GrainState<Page>[] states = [.. Enumerable.Range(0, 10).Select(i => new GrainState<Page>(new() { Count = i }, last.ETag))];
            var errors = await Task.WhenAll(states.Select((state, i) => Record.ExceptionAsync(
                () => StorageOf(i % 2 == 0 ? _sites.A : _sites.B, provider).WriteStateAsync("s", grain, state)).AsTask()));

            Assert.Equal(9, errors.OfType<InconsistentStateException>().Count());
            var won = states[Array.IndexOf(errors, null)];
            await StorageOf(_sites.B, provider).ReadStateAsync("s", grain, last);
            Assert.Equal((won.State!.Count, won.ETag, true), (last.State!.Count, last.ETag, last.RecordExists));
        }

        var storage = StorageOf(_sites.A, provider);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.ClearStateAsync("s", grain, new GrainState<Page>(new(), "0-0")));
        await storage.ClearStateAsync("s", grain, last);
        Assert.Equal((0, null, false), (last.State!.Count, last.ETag, last.RecordExists));
        Assert.True((await GroupRecordsGrain.Of(_sites.B.Grains, new(0), 1).ReadAsync(StateRecord.CellOf(grain, "s"))).Bytes.IsEmpty);
    }

    [Fact]
    public async Task Write_AfterSomebodyElses_FailsAndTheGrainReadsAgain()
    {
        await IncrementAsync<Declared>(_sites.B);
        var (grain, state) = (_sites.B.Grains.Script<Declared>(_key).Grain.GetGrainId(), new GrainState<Page>(new()));
        await StorageOf(_sites.B, Paged.Provider).ReadStateAsync("page", grain, state);
        state.State!.Count += 10;
        await StorageOf(_sites.B, Paged.Provider).WriteStateAsync("page", grain, state);

        await Assert.ThrowsAsync<InconsistentStateException>(() => IncrementAsync<Declared>(_sites.B));

        Assert.Equal("12", await IncrementAsync<Declared>(_sites.B));
    }

    [Fact]
    public async Task Workers_InBothSites_HaveOneState()
    {
        await IncrementAsync<PageWorker>(_sites.A);

        Assert.Equal("2", await IncrementAsync<PageWorker>(_sites.B));
        await Assert.ThrowsAsync<InconsistentStateException>(() => IncrementAsync<PageWorker>(_sites.A));
    }

    [Fact]
    public async Task Provider_IsKept_GetsTheWrites()
    {
        await using var sites = await SharedSites.StartAsync(("Sharing:KeepProviders:0", Paged.Provider));
        var state = new GrainState<Page>(new());

        await IncrementAsync<Declared>(sites.A);
        await IncrementAsync<Declared>(sites.B);

        await Assert.IsType<MemoryGrainStorage>(StorageOf(sites.A, Paged.Provider))
            .ReadStateAsync("page", sites.A.Grains.Script<Declared>(_key).Grain.GetGrainId(), state);
        Assert.Equal(2, state.State!.Count);
    }

    [Fact]
    public async Task State_OfOneNameInTwoProviders_IsRefused() => Assert.Contains(
        "in both 'pages' and 'strong'",
        (await Assert.ThrowsAsync<StateUnreadableException>(() => _sites.B.Grains.Script<Declared>(_key).DoAsync(g =>
            g.Services.GetRequiredKeyedService<IGrainStorage>("strong")
                .ReadStateAsync("page", g.GetGrainId(), new GrainState<Page>())))).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task State_CopiedToAnotherProviderFromOutside_IsRefused()
    {
        var (grain, state) = (GrainId.Create("made-up", _key), new GrainState<Page>(new()));
        await StorageOf(_sites.B, Paged.Provider).WriteStateAsync("s", grain, state);

        await Assert.ThrowsAsync<StateUnreadableException>(() => StorageOf(_sites.B, "strong").WriteStateAsync("s", grain, state));
    }

    /// <summary>A silo with the former setting would import it again.</summary>
    [Fact]
    public async Task Clear_ImportIsOffButTheDatabaseIsThere_LeavesAMark()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => silo.Services.AddKeyedSingleton<IGrainStorage, Untouched>(Paged.Provider), ("Sharing:Import", "None"));
        var grain = sites.B.Grains.Script<Declared>(_key);

        await grain.DoAsync(g => g.Page.ClearStateAsync());

        var record = await GroupRecordsGrain.Of(sites.B.Grains, new(0), 1).ReadAsync(StateRecord.CellOf(grain.Grain.GetGrainId(), "page"));
        Assert.Equal(StorageForms.Cleared, record.Bytes.ToArray());
    }

    /// <summary>Orleans carries states along with a migration, and skips their read.</summary>
    [Fact]
    public async Task State_GrainsRelayMigratesToTheHolder_IsRead()
    {
        await using var sites = await ScriptedSites.StartAsync(silo => silo.AddMemoryGrainStorage(Paged.Provider), silos: 2);
        var grain = sites.A.Grains.Script<HalfMerging>(_key);
        await StorageOf(sites.B, Paged.Provider)
            .WriteStateAsync("page", grain.Grain.GetGrainId(), new GrainState<Page>(new() { Count = 4 }));
        var other = new[] { sites.A.ServicesOf(0), sites.A.ServicesOf(1) }
            .First(silo => silo.GetRequiredService<IGroupOwnership>().Find(new(0)) is not { IsServedHere: true });

        // As a silo does that has cached an address from before a handover.
        var locator = other.GetRequiredService(Type.GetType("Orleans.Runtime.GrainDirectory.GrainLocator, Orleans.Runtime", true)!);
        locator.GetType().GetMethod("UpdateCache", [typeof(GrainId), typeof(SiloAddress)])!
            .Invoke(locator, [grain.Grain.GetGrainId(), other.GetRequiredService<ILocalSiloDetails>().SiloAddress]);

        Assert.Equal("4", await other.GetRequiredService<IGrainFactory>().Script<HalfMerging>(_key).ReadAsync(g => g.Page.State.Count));
    }

    [Fact]
    public async Task State_CannotBeRead_FailsItsGrainByName()
    {
        var grain = _sites.B.Grains.Script<Declared>(_key).Grain.GetGrainId();
        await StorageOf(_sites.B, Paged.Provider).WriteStateAsync("page", grain, new GrainState<string>("no page"));

        await Assert.ThrowsAsync<StateUnreadableException>(() => IncrementAsync<Declared>(_sites.A));
        await Assert.ThrowsAsync<StateUnreadableException>(() => IncrementAsync<Declared>(_sites.B));
    }

    [Fact]
    public async Task State_GetsTheStrongStateAttributeLater_IsStillThere()
    {
        var grain = _sites.B.Grains.Script<MovedIn>(_key);
        var before = new GrainState<Newtonsoft.Json.Linq.JObject>(new() { ["Count"] = 4 });
        await StorageOf(_sites.B, Paged.Provider).WriteStateAsync("sheet", grain.Grain.GetGrainId(), before);

        Assert.Equal(before.ETag, await grain.ReadAsync(g => g.Sheet.Etag));
        Assert.Equal("5", await grain.AskAsync(g => g.IncrementAsync()));
    }

    private static IGrainStorage StorageOf(TestSite site, string name) => site.Services.GetRequiredKeyedService<IGrainStorage>(name);

    private Task<string> IncrementAsync<TGrain>(TestSite site) where TGrain : Paged =>
        site.Grains.Script<TGrain>(_key).AskAsync(g => g.IncrementAsync());

    public sealed class Untouched : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();
    }

    [GenerateSerializer, Alias("test.sharing.Subscribed")]
    public sealed class Subscribed
    {
        [Id(0)]
        public StreamSubscriptionHandle<int>? Handle { get; set; }

        [Id(1)]
        public IScripted? Friend { get; set; }
    }
}
