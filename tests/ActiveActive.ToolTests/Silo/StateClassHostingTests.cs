using ActiveActive.Silo;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace ActiveActive.Tests.Silo;

/// <summary>G9 in a silo with the site's store.</summary>
public sealed class StateClassHostingTests(PrivateRedis redis) : IClassFixture<PrivateRedis>
{
    [Fact]
    public async Task GrainState_GrainIsActivatedAnew_HoldsWhatWasAcknowledged()
    {
        var options = new StoreOptions { ConnectionString = redis.ConnectionString(), CommandTimeout = TimeSpan.FromMinutes(1) };
        var ports = FreePorts.Take(2);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(
            silo => silo.UseLocalhostClustering(ports[0], ports[1], serviceId: "test", clusterId: "test").AddSiteStore(options)
            .AddStateClasses(options).ConfigureServices(services => RedisPackage.AddTo(services, options)));
        await using var app = builder.Build();
        await ((IHost)app).StartAsync(TestContext.Current.CancellationToken).WaitAsync(LastResort.Limit);
        var grains = app.Services.GetRequiredService<IGrainFactory>();
        var (parcel, note) = (grains.GetGrain<IParcelGrain>("p1"), grains.GetGrain<INoteGrain>("n1"));
        await note.Write(7).WaitAsync(LastResort.Limit);

        await parcel.Pack("tea", 1.5, note).WaitAsync(LastResort.Limit);
        // Orleans wraps what storage says.
        var refusal = (await Assert.ThrowsAsync<OrleansException>(
            () => parcel.Pack("nothing", double.NaN, note).WaitAsync(LastResort.Limit))).GetBaseException();
        await parcel.EndActivationAsync();
        await note.EndActivationAsync();

        Assert.Contains(
            "ParcelState.Weight cannot be stored", Assert.IsType<StateNotKeptException>(refusal).Message, StringComparison.Ordinal);
        Assert.Equal("tea 1.5 7", await parcel.Describe().WaitAsync(LastResort.Limit));
    }
}

[Alias("test.IParcelGrain")]
public interface IParcelGrain : IGrainWithStringKey
{
    [Alias("Pack")]
    Task Pack(string item, double weight, INoteGrain note);

    /// <summary>Items, weight, and what the note says.</summary>
    [Alias("Describe")]
    Task<string> Describe();
}

public sealed class ParcelGrain([PersistentState("parcel")] IPersistentState<ParcelState> state) : Grain, IParcelGrain
{
    public async Task Pack(string item, double weight, INoteGrain note)
    {
        state.State.Pack(item, weight, note);
        await state.WriteStateAsync();
    }

    public async Task<string> Describe() => $"{string.Join(',', state.State.Items)} {state.State.Weight} {await state.State.Note!.Read()}";
}

public sealed class ParcelState
{
    public List<string> Items { get; } = [];

    public double Weight { get; private set; }

    public INoteGrain? Note { get; private set; }

    public void Pack(string item, double weight, INoteGrain note)
    {
        Items.Add(item);
        (Weight, Note) = (weight, note);
    }
}
