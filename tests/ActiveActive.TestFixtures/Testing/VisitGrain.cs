using System.Collections.Concurrent;
using Orleans.Streams;
using Orleans.TestingHost;

namespace ActiveActive.Tests.Testing;

[Alias("test.IVisitGrain")]
public interface IVisitGrain : IGrainWithStringKey
{
    /// <summary>Counts a visit in stored state, and publishes the count.</summary>
    [Alias("Visit")]
    Task<Visit> VisitAsync();
}

[GenerateSerializer, Alias("test.Visit")]
public sealed record Visit(
    [property: Id(0)] int Count, [property: Id(1)] string Site, [property: Id(2)] Guid Activation, [property: Id(3)] string Greeting);

[GenerateSerializer, Alias("test.VisitCount")]
public sealed class VisitCount
{
    [Id(0)]
    public int Count { get; set; }
}

/// <summary>A grain of an application whose tests run on a test cluster.</summary>
[GrainType($"test.{nameof(VisitGrain)}")]
public sealed class VisitGrain([PersistentState("page")] IPersistentState<VisitCount> page) : Grain, IVisitGrain
{
    private readonly Guid _activation = Guid.NewGuid();

    public static ConcurrentDictionary<Guid, bool> Deactivated { get; } = new();

    public static IAsyncStream<int> StreamOf(IStreamProvider provider, string key) => provider.GetStream<int>("test.visits", key);

    public async Task<Visit> VisitAsync()
    {
        page.State.Count++;
        await page.WriteStateAsync();
        await StreamOf(this.GetStreamProvider("news"), this.GetPrimaryKeyString()).OnNextAsync(page.State.Count);
        var site = ServiceProvider.GetService<ISiteIdentity>()?.Site.Value ?? "";
        return new(page.State.Count, site, _activation, ServiceProvider.GetService<IConfiguration>()?["Greeting"] ?? "");
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        Deactivated[_activation] = true;
        return Task.CompletedTask;
    }
}

[Alias("test.IVisitWorker")]
public interface IVisitWorker : IGrainWithIntegerKey
{
    [Alias("Visit")]
    Task<Visit> VisitAsync(string key);
}

/// <summary>A stateless worker of such an application.</summary>
[GrainType($"test.{nameof(VisitWorker)}"), Orleans.Concurrency.StatelessWorker]
public sealed class VisitWorker : Grain, IVisitWorker
{
    public Task<Visit> VisitAsync(string key) => GrainFactory.GetGrain<IVisitGrain>(key).VisitAsync();
}

/// <summary>The configurators of such an application's tests: for silo, host and client.</summary>
public sealed class VisitConfigurator : ISiloConfigurator, IHostConfigurator, IClientBuilderConfigurator
{
    private static readonly Dictionary<string, string?> Settings = new() { ["Greeting"] = "hello" };

    public static TestClusterBuilder Classic(short silos = 2)
    {
        var builder = new TestClusterBuilder(silos) { Options = { ConfigureFileLogging = false } };
        return builder.AddSiloBuilderConfigurator<VisitConfigurator>().AddClientBuilderConfigurator<VisitConfigurator>();
    }

    public static InProcessTestClusterBuilder InProcess(short silos = 2) =>
        new InProcessTestClusterBuilder(silos) { Options = { ConfigureFileLogging = false } }
            .ConfigureHost(host => host.Configuration.AddInMemoryCollection(Settings))
            .ConfigureSilo((_, silo) => new VisitConfigurator().Configure(silo))
            .ConfigureClient(Configure);

    public void Configure(ISiloBuilder siloBuilder) => siloBuilder.ConfigureLogging(logs => logs.ClearProviders())
        .AddMemoryGrainStorageAsDefault().AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news");

    public void Configure(IHostBuilder hostBuilder) => hostBuilder.ConfigureAppConfiguration(app => app.AddInMemoryCollection(Settings));

    public void Configure(IConfiguration configuration, IClientBuilder clientBuilder) => Configure(clientBuilder);

    private static void Configure(IClientBuilder client) =>
        client.AddMemoryStreams("news").Services.AddLogging(logs => logs.ClearProviders());
}
