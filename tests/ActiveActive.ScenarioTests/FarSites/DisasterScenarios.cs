using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Silo.Import;
using ActiveActive.Simulation.Sites;
using ActiveActive.Tests.Habits;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using static ActiveActive.Tests.FarSites.FarFixture;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.FarSites;

/// <summary>S24, S25, S29.</summary>
public sealed class DisasterScenarios
{
    [Fact]
    public async Task FarSite_CutOffFromTheOwnersSiteAlone_FollowsThroughTheOther()
    {
        await using var sites = await StartFarAsync();
        sites.Cut("a", "c");
        await sites["a"].Purse("ann").AddAsync(5);
        await sites.FollowedAsync();
        await sites.LoseCityAsync();
        await sites.PromoteAsync();

        Assert.Equal(5, await sites["c"].AmountAsync("ann"));
    }

    [Fact]
    public async Task FarArbiter_IsNewerThanTheCitysLastReturn_PromotesAboveIt()
    {
        await using var sites = await StartFarAsync();
        await sites["c"].StopAsync(Stop);
        await FarRecords.TryCopyToAsync(sites.World.Arbiter, new(4, AuthorityState.City));
        await sites["c"].StartAsync(Stop);

        await Until.AnswerAsync(
            "the far arbiter to count on", () => new FarRecords(sites.World.FarArbiter).ReadAsync(Stop), state =>
                state.Authority.Generation == 4);
    }

    [Fact]
    public async Task FarRead_OfAGrainThatFiltersItsCalls_PassesItsFilterWithItsOwnMethod()
    {
        await using var sites = await StartFarAsync();
        var file = sites["c"].Grains.GetGrain<IGuardedFile>("ann");

        RequestContext.Set(FarReadsAttribute.Bound, TimeSpan.FromHours(1));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(file.ReadAsync);

        Assert.Equal($"{nameof(GuardedFile)} refuses in site c", refusal.Message);
    }

    [Theory]
    [InlineData("memory streams")]
    [InlineData("a broadcast channel")]
    public async Task FarRead_InASiloWithFiltersForEvents_IsAnsweredFromTheCopy(string events)
    {
        await using var sites = await StartFarAsync(configure: silo => _ = events == "memory streams"
            ? silo.AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news")
            : silo.AddBroadcastChannel("news"));
        await sites["a"].Purse("ann").AddAsync(5);
        await sites.FollowedAsync();

        RequestContext.Set(FarReadsAttribute.Bound, TimeSpan.FromHours(1));

        Assert.Equal((5, "c"), await sites["c"].Purse("ann").ReadAsync());
    }

    [Fact]
    public async Task City_FarSiteIsCutOff_ImportsWithoutIt()
    {
        var old = new Merging.FormerStorage();
        await using var sites = await StartFarAsync(
            configure: silo =>
                silo.Services.AddKeyedSingleton<Orleans.Storage.IGrainStorage>("old", old), settings: ("Sharing:Default", "Strong"));
        sites.CutOffFarSite();

        Assert.Null(
            await sites["a"].Services.GetRequiredService<SharedImports>().ReadAsync<string>("old", "s", GrainId.Create("made-up", "1")));
        Assert.Equal(2, old.Reads);
    }
}

[Alias("tests.IGuardedFile")]
public interface IGuardedFile : IGrainWithStringKey
{
    [ReadOnly, Alias("Read")]
    Task<long> ReadAsync();
}

[GrainType("tests.guarded-file"), FarReads]
internal sealed class GuardedFile([StrongState("file")] IStrongState<Coins> file, ISiteIdentity site) : Grain, IGuardedFile,
IIncomingGrainCallFilter
{
    public Task<long> ReadAsync() => Task.FromResult(file.Value.Amount);

    public Task Invoke(IIncomingGrainCallContext context) =>
        throw new InvalidOperationException($"{context.ImplementationMethod.DeclaringType!.Name} refuses in site {site.Site}");
}
