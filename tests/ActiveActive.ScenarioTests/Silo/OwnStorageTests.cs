using ActiveActive.Testing;
using Orleans.Runtime.Hosting;
using Orleans.Storage;

namespace ActiveActive.Tests.Silo;

/// <summary>
/// An application's default storage provider is used, and what earlier releases kept in the site's store in its place is not lost. A silo
/// without the provider stands for such a release: it reads and writes the same records.
/// </summary>
public sealed class OwnStorageTests
{
    private readonly Database _theirs = new();
    private bool _isUsed;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("named before")]
    [InlineData("unnamed before")]
    [InlineData("in the callback")]
    [InlineData("named after")]
    public async Task Provider_HoweverItIsRegistered_IsUsed(string how)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0", "--Silo:OperationsUrl=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        if (how == "named before") Add(builder.Services);
        if (how == "unnamed before") builder.Services.AddSingleton<IGrainStorage>(_theirs);
        builder.AddActiveActiveSilo(how == "in the callback" ? silo => Add(silo.Services) : null);
        if (how == "named after") Add(builder.Services);
        await using var app = builder.Build();
        await app.StartAsync(Stop);
        _theirs.Records["x"] = (41, "old");

        var unnamed = await NextAsync(app.Services.GetRequiredService<IGrainStorage>(), "x");
        var named = await NextAsync(app.Services.GetRequiredKeyedService<IGrainStorage>("Default"), "x");

        await app.StopAsync(Stop);
        Assert.Equal((42, 43, 43), (unnamed, named, _theirs.Records["x"].Count));
    }

    [Fact]
    public async Task State_ThatAnEarlierReleaseKeptInTheSitesStore_IsReadAndMovesWithTheNextChange()
    {
        await using var sites = await StartAsync(silos: 1);
        (_theirs.Records["older"], _theirs.Records["cleared"], _theirs.Records["to clear"]) = ((41, "old"), (41, "old"), (41, "old"));
        foreach (var key in (string[])["older", "none", "cleared", "to clear"]) await NextAsync(Storage(sites, 0), key);
        await ClearAsync(Storage(sites, 0), "cleared");
        await UpdateAsync(sites, 0);
        var storage = Storage(sites, 0);

        await ClearAsync(storage, "to clear");

        Assert.False((await ReadAsync(storage, "to clear")).RecordExists);
        Assert.Equal((2, 2, 1), (await NextAsync(storage, "older"), await NextAsync(storage, "none"), await NextAsync(storage, "cleared")));
        Assert.Equal(["cleared 1", "none 2", "older 2"], _theirs.Records.Select(r => $"{r.Key} {r.Value.Count}").Order());
        _theirs.Records["older"] = (100, "edited");
        Assert.Equal(101, await NextAsync(storage, "older"));
    }

    [Fact]
    public async Task State_MovingBetweenAnEarlierAndAnUpdatedSilo_LosesNoWriteAndNoClear()
    {
        await using var sites = await StartAsync(silos: 2);
        await UpdateAsync(sites, 1);
        var (earlier, updated) = (Storage(sites, 0), Storage(sites, 1));

        int[] counts =
            [await NextAsync(updated, "x"), await NextAsync(earlier, "x"), await NextAsync(updated, "x"), await NextAsync(earlier, "x")];
        var stale = await ReadAsync(updated, "x");
        await NextAsync(earlier, "x");

        Assert.Equal([1, 2, 3, 4], counts);
        Assert.Equal(3, _theirs.Records["x"].Count);
        await Assert.ThrowsAsync<InconsistentStateException>(() => updated.WriteStateAsync("drawn", Id("x"), stale));
        await ClearAsync(updated, "x");
        Assert.False((await ReadAsync(earlier, "x")).RecordExists);
    }

    private static GrainId Id(string key) => GrainId.Create("tickets", key);

    private static IGrainStorage Storage(TwoSites sites, int silo) => sites.A.ServicesOf(silo).GetRequiredService<IGrainStorage>();

    private static async Task<GrainState<Drawn>> ReadAsync(IGrainStorage storage, string key)
    {
        var state = new GrainState<Drawn>(new Drawn());
        await storage.ReadStateAsync("drawn", Id(key), state);
        return state;
    }

    private static async Task<int> NextAsync(IGrainStorage storage, string key)
    {
        var state = await ReadAsync(storage, key);
        state.State!.Count++;
        await storage.WriteStateAsync("drawn", Id(key), state);
        // Again, with the ETag that the first write left.
        await storage.WriteStateAsync("drawn", Id(key), state);
        return state.State.Count;
    }

    private static async Task ClearAsync(IGrainStorage storage, string key) =>
        await storage.ClearStateAsync("drawn", Id(key), await ReadAsync(storage, key));

    private void Add(IServiceCollection services) => services.AddGrainStorage("Default", (_, _) => _theirs);

    private Task<TwoSites> StartAsync(int silos) => TwoSites.StartAsync(
        silo =>
        {
            if (_isUsed) Add(silo.Services);
        },
        new TwoSitesOptions { Silos = silos }, Stop);

    private async Task UpdateAsync(TwoSites sites, int silo)
    {
        await sites.A.EndSiloAsync(silo, isInOrder: true, Stop);
        _isUsed = true;
        await sites.A.StartSiloAsync(silo, Stop);
    }

    public sealed class Drawn
    {
        public int Count { get; set; }
    }

    /// <summary>Like most providers, it checks ETags and takes part in the silo's lifecycle.</summary>
    private sealed class Database : IGrainStorage, ILifecycleParticipant<ISiloLifecycle>
    {
        private bool _isOpen;

        public Dictionary<string, (int Count, string ETag)> Records { get; } = [];

        public void Participate(ISiloLifecycle lifecycle) => _isOpen = true;

        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            grainState.RecordExists = Records.TryGetValue($"{grainId.Key}", out var record);
            (grainState.State, grainState.ETag) = ((T)(object)new Drawn { Count = record.Count }, record.ETag);
            return Task.CompletedTask;
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            Assert.Equal(Records.GetValueOrDefault($"{grainId.Key}").ETag, grainState.ETag);
            (grainState.ETag, grainState.RecordExists) = ($"{Guid.NewGuid()}", true);
            Records[$"{grainId.Key}"] = (((Drawn)(object)grainState.State!).Count, grainState.ETag);
            return Task.CompletedTask;
        }

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            Assert.True(_isOpen);
            Assert.Equal(Records.GetValueOrDefault($"{grainId.Key}").ETag, grainState.ETag);
            Records.Remove($"{grainId.Key}");
            return ReadStateAsync(stateName, grainId, grainState);
        }
    }
}
