using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Storage;
using Orleans.Streams;
using Shop.Grains;

namespace ActiveActive.Tests.Shop;

/// <summary>
/// One in-process silo that serves the shop on a <see cref="VolatileGrainStorage"/>. Unlike with <c>TwoSites</c>, a test can fail or hold
/// a single write and fire reminders by hand. Tests share the silo and use their own keys.
/// </summary>
public sealed class ShopSilo : IAsyncLifetime
{
    private IHost _host = null!;
    private int _keys;

    public VolatileGrainStorage Storage { get; } = new();

    public VolatileReplicatedStore Replicated { get; } = new(SiteId.Parse("a"));

    public VolatileReminders Reminders { get; } = new();

    public IGrainFactory Grains => _host.Services.GetRequiredService<IGrainFactory>();

    /// <summary>A key nobody has used.</summary>
    public string NewKey(string prefix) => $"{prefix}-{Interlocked.Increment(ref _keys)}";

    public async ValueTask InitializeAsync()
    {
        var (silo, gateway) = (FreePorts.Take(), FreePorts.Take());
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(orleans =>
        {
            orleans.UseLocalhostClustering(silo, gateway);
            orleans.Configure<SiloMessagingOptions>(o => o.ResponseTimeout = LastResort.Limit);
            orleans.AddMemoryStreams("events", streams => streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly));
            orleans.Services.AddSingleton(new ShopStreams(["nowhere", "events"]));
            AddShop(orleans, SiteId.Parse("a"), Replicated, Storage);
            orleans.UseVolatileStrongState(Reminders);
        });
        _host = builder.Build();
        await _host.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }

    /// <summary>Adds the shop's grains on in-memory stand-ins. The caller adds strong state.</summary>
    internal static void AddShop(ISiloBuilder silo, SiteId site, VolatileReplicatedStore replicated, VolatileGrainStorage storage)
    {
        silo.AddShopGrains();
        silo.UseVolatileReplicatedState(replicated);
        silo.Services.AddSingleton<ISiteIdentity>(new Identity(site));
        silo.Services.AddSingleton<IGrainStorage>(storage);
        silo.Services.AddKeyedSingleton<IGrainStorage>(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, storage);
    }

    private sealed record Identity(SiteId Site) : ISiteIdentity;
}

/// <summary>The tests that share one. It runs only while they do, so that no other test waits for it or collects its heap.</summary>
[CollectionDefinition]
public sealed class OnShopSilo : ICollectionFixture<ShopSilo>;
