using ActiveActive.Silo;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Orleans.TestingHost;

namespace ActiveActive.Testing;

/// <summary>The first configurator of a <see cref="TestCluster"/>'s silos. It finds its sites in their configuration.</summary>
internal sealed class ConfiguredSilos : IHostConfigurator
{
    /// <summary>What the cluster says about one of its own silos, which must not apply to that of the other site.</summary>
    private static readonly string[] OfSiteA = ["Orleans:Clustering", "Orleans:Endpoints", "Orleans:Name"];

    public static void AddTo(TestClusterBuilder builder, TwoSiteClusterOptions options)
    {
        var (configurators, own) = (builder.Options.SiloBuilderConfiguratorTypes, typeof(ConfiguredSilos).AssemblyQualifiedName!);
        if (configurators.Contains(own)) throw TwoSiteTestCluster.CalledTwice();
        configurators.Insert(0, own);
        builder.ConfigureBuilder(() =>
        {
            var ofClient = builder.Options.ClientBuilderConfiguratorTypes;
            var last = typeof(ClientRedirects.Configurator).AssemblyQualifiedName!;
            ofClient.Remove(last);
            ofClient.Add(last);
        });
        // It runs at each Build, so each cluster has its own sites.
        builder.ConfigureHostConfiguration(configuration => configuration.Add(new Place(new ClusterSites(options), nameInSiteB: null)));
    }

    public void Configure(IHostBuilder hostBuilder)
    {
        var configuration = (IConfigurationRoot)hostBuilder.Properties["Configuration"];
        var place = configuration.Providers.OfType<Place>().FirstOrDefault() ?? throw new InvalidOperationException(
            "UseTwoSites needs silos in the test's own process: remove StandaloneSiloHandle from CreateSiloAsync.");
        var silo = new ClusterSilo(
            configuration["Orleans:ServiceId"]!, configuration["Orleans:ClusterId"]!, place.NameInSiteB ?? configuration["Orleans:Name"]!);
        SiloHostBuilder.Defer(hostBuilder, (_, host) =>
        {
            if (place.NameInSiteB is not null) place.Sites.AddSiteB(host, silo);
            else place.Sites.AddSiteA(host, silo, name => BuildSiteB(name, configuration, place.Sites));
        });
    }

    private static IHost BuildSiteB(string name, IConfiguration ofSiteA, ClusterSites sites)
    {
        var same = ofSiteA.AsEnumerable().Where(one => !OfSiteA.Any(key => one.Key.StartsWith(key, StringComparison.OrdinalIgnoreCase)));
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(same).Add(new Place(sites, name)).Build();
        return TestClusterHostFactory.CreateSiloHost(name, configuration);
    }

    /// <summary>Orleans makes a configurator from its class alone, so only the configuration can carry an object to it.</summary>
    private sealed class Place(ClusterSites sites, string? nameInSiteB) : ConfigurationProvider, IConfigurationSource
    {
        public ClusterSites Sites => sites;

        public string? NameInSiteB => nameInSiteB;

        public IConfigurationProvider Build(IConfigurationBuilder builder) => this;
    }
}
