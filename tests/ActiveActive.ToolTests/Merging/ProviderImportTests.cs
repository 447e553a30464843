using ActiveActive.Testing;
using ActiveActive.Tests.Silo;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Providers;
using Orleans.Persistence;
using Orleans.Storage;
using StackExchange.Redis;

namespace ActiveActive.Tests.Merging;

/// <summary>What a plain Orleans silo has stored is read with its own provider, in both forms that Orleans writes.</summary>
public sealed class ProviderImportTests(PrivateRedis redis) : IClassFixture<PrivateRedis>
{
    [Theory, InlineData(typeof(JsonGrainStorageSerializer)), InlineData(typeof(OrleansGrainStorageSerializer))]
    public async Task State_OfAPlainSilo_IsThere(Type form)
    {
        var key = form.Name;
        using (var old = PlainSilo(form))
        {
            await old.StartAsync(TestContext.Current.CancellationToken);
            var grains = old.Services.GetRequiredService<IGrainFactory>();
            await grains.GetGrain<IFormerSeatsGrain>(key).Write(7);
            var storage = old.Services.GetRequiredKeyedService<IGrainStorage>("former");
            await storage.WriteStateAsync(
                "Cart", grains.GetGrain<IMovedGrain>(key).GetGrainId(),
                new GrainState<Parcel>(new Parcel { Weight = 1.50m, Names = { ["a"] = "x" } }));
            await old.StopAsync(TestContext.Current.CancellationToken);
        }

        await using var sites = await TwoSites.StartAsync(
            silo => silo.AddRedisGrainStorage("former", options => options.ConfigurationOptions = Server()),
            cancellationToken: TestContext.Current.CancellationToken);
        var former = sites.B.Services.GetRequiredKeyedService<IGrainStorage>("former");
        var (parcel, seats) = (new GrainState<Parcel>(), new GrainState<Seats>());
        await former.ReadStateAsync("Cart", sites.B.Grains.GetGrain<IMovedGrain>(key).GetGrainId(), parcel);
        await former.ReadStateAsync("state", sites.B.Grains.GetGrain<IFormerSeatsGrain>(key).GetGrainId(), seats);

        Assert.Equal((1.50m, "x"), (parcel.State!.Weight, parcel.State.Names["a"]));
        Assert.Equal(7, seats.State!.Free);
    }

    private ConfigurationOptions Server() => ConfigurationOptions.Parse(redis.ConnectionString());

    private IHost PlainSilo(Type form)
    {
        var ports = FreePorts.Take(2);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(ports[0], ports[1], serviceId: "default", clusterId: "old");
            silo.AddRedisGrainStorage("former", options => options.Configure<IServiceProvider>((redis, services) =>
            {
                redis.ConfigurationOptions = Server();
                redis.GrainStorageSerializer = (IGrainStorageSerializer)ActivatorUtilities.CreateInstance(services, form);
            }));
        });
        return builder.Build();
    }
}

/// <summary>A state as plain Orleans wants it.</summary>
[GenerateSerializer, Alias("test.Parcel")]
public sealed class Parcel
{
    [Id(0)]
    public decimal Weight { get; set; }

    [Id(1)]
    public Dictionary<string, string> Names { get; set; } = [];
}

[Alias("test.IFormerSeats")]
public interface IFormerSeatsGrain : IGrainWithStringKey
{
    [Alias("Write")]
    Task Write(int free);
}

[StorageProvider(ProviderName = "former"), SiteLocal]
internal sealed class FormerSeatsGrain : Grain<Seats>, IFormerSeatsGrain
{
    public Task Write(int free)
    {
        State = new Seats { Free = free };
        return WriteStateAsync();
    }
}
