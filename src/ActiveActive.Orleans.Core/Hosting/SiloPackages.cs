using ActiveActive.Operations;
using Orleans.Metadata;

namespace ActiveActive.Silo;

/// <summary>Adds the optional packages that the application has, and refuses by name what needs another.</summary>
internal sealed class SiloPackages(IServiceCollection services) : IConfigurationValidator, IGrainPropertiesProvider
{
    private const string Kind = "Package";

    private static readonly string[] Present = [.. NamedProviders.NamesOf(Kind)];

    /// <summary>Orleans' providers that would silently behave otherwise than with the bundle.</summary>
    private static readonly (string Assembly, string Package, string Why)[] Companions =
    [
        ("Orleans.Persistence.Redis", Packages.Redis, "reads what earlier releases have stored there"),
        ("Orleans.Streaming.EventHubs", Packages.AzureEventHubs, "shares these streams between the sites"),
    ];

    /// <summary>Call before Orleans is added, which looks for grains in the assemblies that are loaded by then.</summary>
    /// <remarks>Kafka's package only brings a library, so it has nothing to add to a silo.</remarks>
    public static ISiloPackage[] Load() =>
        [.. Present.Where(name => name != Packages.Kafka).Select(name => NamedProviders.Create<ISiloPackage>(Kind, name)!)];

    public static bool Has(string package) => Present.Contains(package);

    public static void AddTo(ISiloBuilder silo, SiloSettings settings, ISiloPackage[] packages)
    {
        foreach (var package in packages) package.AddTo(silo, settings);
        var check = new SiloPackages(silo.Services);
        silo.Services.AddSingleton<IConfigurationValidator>(check).AddSingleton<IGrainPropertiesProvider>(check);
        if (!Has(Packages.Dashboard))
            silo.Services.AddSingleton(new OperatorsPage(pages => pages.MapGet("/dashboard/{**page}", () =>
                ProblemMap.Of(ErrorSlugs.NotFound, $"This silo has no dashboard: {Packages.Remedy(Packages.Dashboard)}.").ToResult())));
    }

    /// <summary>Checks that the hubs can be reached as they are configured.</summary>
    public static void Validate(ReplicationSection replication, StreamsSection streams, ConfigurationProblems problems)
    {
        problems.Require(streams.Hub.Length == 0 || Has(Packages.AzureEventHubs), "Streams:Hub", streams.Hub,
            $"{Packages.Remedy(Packages.AzureEventHubs)}, or leave this out.");
        foreach (var (site, _) in replication.Hubs.Where(hub => hub.Value is { IsAmqp: false, IsRedis: false, Kind: "" }))
            problems.Require(!replication.Enabled || Has(Packages.Kafka), $"Replication:Hubs:{site}:Protocol", "Kafka",
                $"{Packages.Remedy(Packages.Kafka)}, or reach Azure Event Hubs with Amqp.");
    }

    public void ValidateConfiguration()
    {
        foreach (var (assembly, package, why) in Companions)
            if (!Has(package) && services.SelectMany(service => service.ServiceType.GenericTypeArguments)
                .Any(options => options.Assembly.GetName().Name == assembly))
                throw new OrleansConfigurationException($"the application uses {assembly}: {Packages.Remedy(package)}, which {why}.");
    }

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass != typeof(CheckupGrain)) return;
        foreach (var package in new[] { Packages.Dashboard, Packages.Drills }.Except(Present))
            properties[Packages.LackOf(package)] = "true";
    }
}

/// <summary>What one of <see cref="Packages"/> adds to every silo that has it.</summary>
internal interface ISiloPackage
{
    void AddTo(ISiloBuilder silo, SiloSettings settings);
}
