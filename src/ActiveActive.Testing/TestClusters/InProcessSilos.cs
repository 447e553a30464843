using ActiveActive.Silo;
using Microsoft.Extensions.Hosting;
using Orleans.TestingHost;

namespace ActiveActive.Testing;

/// <summary>The first configuration of an <see cref="InProcessTestCluster"/>'s silos.</summary>
internal sealed class InProcessSilos(InProcessTestClusterOptions cluster, ClusterSites sites)
{
    public static void AddTo(InProcessTestClusterOptions cluster, TwoSiteClusterOptions options)
    {
        var delegates = cluster.SiloHostConfigurationDelegates;
        if (delegates.Exists(configure => configure.Target is InProcessSilos)) throw TwoSiteTestCluster.CalledTwice();
        delegates.Insert(0, new InProcessSilos(cluster, new(options)).Configure);
        cluster.ClientHostConfigurationDelegates.Add(client => BuildWatch.Add(client, () => ClientRedirects.AddTo(client.Services)));
    }

    private void Configure(InProcessTestSiloSpecificOptions silo, IHostApplicationBuilder builder) =>
        sites.AddSiteA(SiloHostBuilder.Of(builder), Describe(silo), BuildSiteB);

    private ClusterSilo Describe(InProcessTestSiloSpecificOptions silo) => new(cluster.ServiceId, cluster.ClusterId, silo.SiloName);

    /// <summary>As the cluster builds its own.</summary>
    private IHost BuildSiteB(string name)
    {
        var silo = new InProcessTestSiloSpecificOptions { SiloName = name };
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings
        {
            ApplicationName = silo.SiloName,
            EnvironmentName = Environments.Development,
            DisableDefaults = true,
        });
        sites.AddSiteB(SiloHostBuilder.Of(builder), Describe(silo));
        foreach (var configure in cluster.SiloHostConfigurationDelegates.Where(configure => configure.Target != this))
            configure(silo, builder);
        return builder.Build();
    }
}
