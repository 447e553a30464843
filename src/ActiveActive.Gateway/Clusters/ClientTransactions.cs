using ActiveActive.Traffic;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Serialization;

namespace ActiveActive.Gateway.Clusters;

/// <summary>Gives an application that calls both sites Orleans' <see cref="ITransactionClient"/>.</summary>
/// <remarks>Its parts have a container of their own, as each cluster's client has: the application's gets nothing else of
/// Orleans.</remarks>
internal sealed class ClientTransactions : IClientBuilder, IDisposable
{
    private readonly ServiceProvider _provider;

    public ClientTransactions(IMultiClusterClient grains, ILoggerFactory loggers, IConfiguration configuration)
    {
        Configuration = configuration;
        Services.AddSingleton<IGrainFactory>(grains).AddSingleton(loggers).AddLogging().AddSerializer();
        StrongTransactionAgent.Install(this.UseTransactions().Services);
        _provider = Services.BuildServiceProvider();
    }

    /// <inheritdoc/>
    public IServiceCollection Services { get; } = new ServiceCollection();

    /// <inheritdoc/>
    public IConfiguration Configuration { get; }

    public static void AddTo(IServiceCollection services, IConfiguration configuration)
    {
        services.TryAddSingleton(provider => ActivatorUtilities.CreateInstance<ClientTransactions>(provider, configuration));
        services.TryAddSingleton(
            provider => provider.GetRequiredService<ClientTransactions>()._provider.GetRequiredService<ITransactionClient>());
    }

    /// <inheritdoc/>
    public void Dispose() => _provider.Dispose();
}
