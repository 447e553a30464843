using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Security;
using ActiveActive.Traffic;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Serialization;

namespace ActiveActive.Gateway.Clusters;

/// <summary>Connects to the clusters of all sites.</summary>
internal static class ClusterHosting
{
    /// <summary>Routes calls to them as configured, for a gateway or a client-only application.</summary>
    /// <param name="options">The client's.</param>
    /// <param name="gateway">Home site, service id and times.</param>
    /// <param name="clusters">The clusters by site.</param>
    /// <param name="connect">How to reach the cluster of a site; through its membership database by default.</param>
    /// <param name="areTraced">Whether traces follow the calls.</param>
    public static void AddClusters(
        this MultiClusterClientOptions options, GatewayOptions gateway, IReadOnlyDictionary<SiteId, ClusterSettings> clusters,
        Action<SiteId, IClientBuilder>? connect, bool areTraced)
    {
        options.HomeSite = SiteId.Parse(gateway.Site);
        if (gateway.AttemptTimeout != options.AttemptTimeout) options.AttemptTimeout = gateway.AttemptTimeout;
        options.CallTimeout = gateway.CallTimeout;
        options.Retell = TransactionCalls.AsOrleans;
        options.OnRejected = TransactionCalls.CountAsAnswered;
        options.BusyLimit = gateway.BusyLimit;
        options.Health.ProbeTimeout = gateway.ProbeTimeout;
        foreach (var (site, cluster) in clusters)
            options.AddCluster(site, client =>
            {
                client.Configure<Orleans.Configuration.ClusterOptions>(
                    o => (o.ServiceId, o.ClusterId) = (gateway.ServiceId, cluster.ClusterId));
                if (cluster.Membership is { } members)
                    client.UseAdoNetClustering(o => (o.Invariant, o.ConnectionString) = (members.Invariant, members.ConnectionString));
                if (cluster.Tls is { } tls)
                    client.Configure<Orleans.Configuration.ClientConnectionOptions>(
                        o => o.ConfigureConnection(connection => connection.UseClientTls(OrleansTls.With(tls, ServiceRoles.Silo))));
                connect?.Invoke(site, client);
                if (areTraced) client.AddActivityPropagation();
                CallTraces.Restrict(client.Services);
            });
    }
}

/// <summary>Gives an application that calls both sites Orleans' <see cref="ITransactionClient"/>.</summary>
/// <remarks>Its services have their own container, like each cluster's client, so the application's gets nothing else from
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
