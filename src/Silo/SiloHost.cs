using ActiveActive.Operations;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Shop.Grains;

namespace ActiveActive.Silo;

/// <summary>One silo with its operations listener.</summary>
/// <remarks>Lifecycle: <see cref="Build"/> reads and validates the configuration and touches only the key file; <see cref="StartAsync"/>
/// prepares the membership database, joins the cluster and opens the operations listener; disposal stops what still runs.</remarks>
public sealed class SiloHost : IAsyncDisposable
{
    private readonly StandaloneSilo _silo;

    private SiloHost(StandaloneSilo silo) => _silo = silo;

    /// <summary>The host.</summary>
    public WebApplication App => _silo.App;

    /// <summary>Builds a silo from <c>appsettings.json</c>, environment and command line.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="time">The clock; the machine's by default.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static SiloHost Build(string[] args, TimeProvider? time = null) => Build(args, static _ => { }, time);

    /// <summary>Builds a silo for grains that need services of their application.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="configure">Registers them, as in any application; it may also add storage, streams and filters to Orleans
    /// (<c>builder.UseOrleans(…)</c>). Called last.</param>
    /// <param name="time">The clock; the machine's by default.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    /// <remarks>Endpoints mapped on <see cref="App"/> are served on the operations listener, and need its key unless they opt out. An
    /// application with its own addresses uses <c>builder.AddActiveActiveSilo()</c> instead.</remarks>
    public static SiloHost Build(string[] args, Action<WebApplicationBuilder> configure, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return new SiloHost(StandaloneSilo.Build(args, AddShop, time));

        void AddShop(WebApplicationBuilder builder, SiloSettings settings)
        {
            // First, so that Silo:ServiceId replaces it.
            builder.Services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<ClusterOptions>>(
                new ConfigureOptions<ClusterOptions>(cluster => cluster.ServiceId = "shop")));
            builder.Services.AddSingleton(new ShopStreams(settings.StreamProviders));
            builder.UseOrleans(silo => silo.AddShopGrains());
            configure(builder);
        }
    }

    /// <inheritdoc cref="StandaloneSilo.RunAsync"/>
    public Task RunAsync(CancellationToken cancellationToken) => _silo.RunAsync(cancellationToken);

    /// <inheritdoc cref="StandaloneSilo.StartAsync"/>
    public Task StartAsync(CancellationToken cancellationToken) => _silo.StartAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _silo.DisposeAsync();
}
