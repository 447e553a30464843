using ActiveActive;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Operations.Web;
using ActiveActive.Security;
using ActiveActive.Traffic;
using ActiveActive.Transactions;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets an application call the grains of both sites.</summary>
public static class ActiveActiveClient
{
    /// <summary>
    /// Gives the application an <see cref="IGrainFactory"/> whose calls are served by either site. It replaces <c>UseOrleansClient</c>:
    /// code that injects <see cref="IGrainFactory"/> or <see cref="IClusterClient"/> needs no change. <see cref="IMultiClusterClient"/> and
    /// Orleans' <see cref="ITransactionClient"/> are also registered.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configuration">The application's settings. The keys are the same as a gateway's; <c>Gateway:Site</c> and
    /// <c>Clusters</c> are required (<c>docs/reference/configuration.md</c>).</param>
    /// <param name="connect">
    /// Configures the Orleans client of a site: its streams and filters, or where its silos are listed when that is neither PostgreSQL nor
    /// SQLite. Cluster and service id are set already. Called several times for each site, and must do the same each time.
    /// </param>
    /// <returns>The services.</returns>
    /// <remarks>
    /// The settings are read when the application starts. Invalid settings fail start-up with a <see cref="ConfigurationException"/>, which
    /// lists every problem. The application accepts requests as soon as one site is up, or after 10 s at the latest. Streams that
    /// the silos share fail over too. Others belong to one cluster: <see cref="IMultiClusterClient.GetCluster"/>.
    /// </remarks>
    public static IServiceCollection AddActiveActiveClient(
        this IServiceCollection services, IConfiguration configuration, Action<SiteId, IClientBuilder>? connect = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);
        // Not read here: tests of an application change its settings later.
        IReadOnlyList<ConfigurationProblem> warnings = [];
        services.AddMultiClusterClient(options => warnings = Configure(options, services, configuration, connect));
        StartWarnings.Add(services, () => warnings);
        OperationsTelemetry.AddSources(services);
        ReusedStreams.AddTo(services);
        ApplicationHealth.AddTo(services);
        services.AddHostedService<FirstSite>();
        WebKeysHosting.AddTo(services, () => ReadWebKeys(configuration));
        FrontEndReport.AddTo(services, configuration);
        services.AddSingleton<IClusterClient>(provider => provider.GetRequiredService<MultiClusterClient>());
        services.AddSingleton<IGrainFactory>(provider => provider.GetRequiredService<IMultiClusterClient>());
        ClientTransactions.AddTo(services, configuration);
        return services;
    }

    private static WebKeysOptions ReadWebKeys(IConfiguration application)
    {
        var problems = new ConfigurationProblems();
        var options = WebKeysOptions.Read(new(application, problems), problems);
        problems.ThrowIfAny();
        return options;
    }

    /// <returns>The warnings.</returns>
    private static IReadOnlyList<ConfigurationProblem> Configure(
        MultiClusterClientOptions options, IServiceCollection services, IConfiguration application,
        Action<SiteId, IClientBuilder>? connect)
    {
        var problems = new ConfigurationProblems();
        var configuration = new SettingsView(application, problems);
        if (services.Any(service => service.ServiceType == typeof(ILocalSiloDetails)))
            problems.AddWrongKey("AddActiveActiveClient", "this application is a silo, and has an IGrainFactory: remove the call.");
        else if (services.Any(service => service.ServiceType == typeof(IGrainReferenceRuntime)))
            problems.AddWrongKey("UseOrleansClient", "AddActiveActiveClient takes its place: remove the call.");
        var gateway = OptionsSection.Bind<GatewayOptions>(configuration, "Gateway", problems);
        var tls = TlsSettings.Read(configuration, ServiceRoles.Client, problems);
        var clusters = ClusterSettings.ReadAll(configuration, gateway, tls, areListed: connect is null, problems);
        configuration.RefuseUnknownSections(problems);
        problems.ThrowIfAny();
        options.AddClusters(gateway, clusters, connect, OperationsTelemetry.AreTraced(configuration));
        options.MayWait = request => !TransactionCalls.HoldsLocks(request);
        options.TakesTimeoutFromSilos = string.IsNullOrWhiteSpace(
            configuration["Gateway:AttemptTimeout"] + configuration["Gateway:CallTimeout"]
            + configuration[ClusterSettings.ResponseTimeoutKey]);
        return problems.Warnings;
    }

    /// <summary>
    /// Delays start-up until a site is up, because the server accepts requests right afterwards and the first ones would otherwise fail.
    /// <c>UseOrleansClient</c> does the same.
    /// </summary>
    internal sealed class FirstSite(IMultiClusterClient client, IOptions<MultiClusterClientOptions> options) : IHostedService
    {
        /// <summary>A call timeout of minutes must not delay the start that long.</summary>
        private static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            try
            {
                await client.WaitForSiteAsync(
                    default, options.Value.CallTimeout < Longest ? options.Value.CallTimeout : Longest, cancellationToken);
            }
            catch (SiteUnavailableException)
            {
                // The application may have more to offer than grains, and a site may come at any time.
            }
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
