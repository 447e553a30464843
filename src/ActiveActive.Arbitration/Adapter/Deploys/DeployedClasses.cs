using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Versions.Compatibility;

namespace ActiveActive.Arbitration;

/// <summary>Which grain classes and versions each silo of each site has. They differ during a deploy (S30). Thread-safe.</summary>
internal sealed class DeployedClasses(IServiceProvider services)
{
    private readonly Lock _gate = new();
    private volatile Tuple<ClusterManifest, DeployedSilo[]>? _inSite;

    /// <summary>What <see cref="PeerClasses"/> has heard last. A site that is down keeps its entry.</summary>
    public ImmutableDictionary<SiteId, DeployedSilo[]> Elsewhere { get; private set; } = ImmutableDictionary<SiteId, DeployedSilo[]>.Empty;

    /// <summary>The active silos of this site.</summary>
    public DeployedSilo[] InSite
    {
        get
        {
            var current = Manifests.Current;
            if (_inSite is { } known && known.Item1 == current) return known.Item2;
            var oracle = services.GetRequiredService<ISiloStatusOracle>();
            DeployedSilo[] silos = [.. current.Silos.OrderByDescending(silo => silo.Key.Generation)
                .Select(silo => new DeployedSilo(oracle.TryGetSiloName(silo.Key, out var name) ? name : "", silo.Value))];
            _inSite = new(current, silos);
            return silos;
        }
    }

    // Resolved late: references are made with this class.
    private IClusterManifestProvider Manifests => field ??= services.GetRequiredService<IClusterManifestProvider>();

    private Func<GrainInterfaceType, ICompatibilityDirector> Compatibility => field ??= SiloInternals.Compatibility(services);

    private DeployedSilo Here => field ??= new("", Manifests.LocalGrainManifest);

    /// <summary>Each interface of each of the application's resident classes, in this silo's version.</summary>
    private Addressee[] Residents => field ??=
    [
        .. from type in Here.Classes.Grains
        where type.Value.ActivationsOf() == GrainActivations.Single && !type.Value.IsPlaced()
        from property in type.Value.Properties
        where property.Key.StartsWith(WellKnownGrainTypeProperties.ImplementedInterfacePrefix, StringComparison.Ordinal)
        let its = GrainInterfaceType.Create(property.Value)
        select new Addressee(GrainId.Create(type.Key, "0"), its, Here.VersionOf(its)),
    ];

    public void OnHeard(SiteId site, DeployedSilo[] silos)
    {
        lock (_gate) Elsewhere = Elsewhere.SetItem(site, silos);
    }

    public bool HasHere(GrainType type) => Here.Find(type) is not null;

    /// <summary>A class as any silo has it, this site's first; null if none is known to.</summary>
    public GrainProperties? Find(GrainType type) => Here.Find(type)
        ?? InSite.Concat(Elsewhere.Values.SelectMany(site => site)).Select(silo => silo.Find(type))
            .FirstOrDefault(found => found is not null);

    public bool RunsHere(Addressee call) => Runs(Here, call);

    public bool RunsInSite(Addressee call) => Array.Exists(InSite, silo => Runs(silo, call));

    /// <summary>Whether Orleans would let a silo run a call.</summary>
    public bool Runs(DeployedSilo silo, Addressee call) => silo.Find(call.Grain.Type) is not null
        && (call.Version is not (> 0 and var wanted) || Compatibility(call.Interface).IsCompatible(wanted, silo.VersionOf(call.Interface)));

    /// <summary>Whether a silo of this site can take over all residents that this one can run.</summary>
    public bool RunsResidents(string silo) =>
        Array.Find(InSite, one => one.Name == silo) is not { } other || Array.TrueForAll(Residents, call => Runs(other, call));
}

/// <summary>A silo, with its grain classes and interfaces.</summary>
[GenerateSerializer, Immutable, Alias("aa.DeployedSilo")]
internal sealed record DeployedSilo([property: Id(0)] string Name, [property: Id(1)] GrainManifest Classes)
{
    public GrainProperties? Find(GrainType type) =>
        Classes.Grains.GetValueOrDefault(
            GenericGrainType.TryParse(type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : type);

    public ushort VersionOf(GrainInterfaceType type) =>
        Classes.Interfaces.TryGetValue(
            GenericGrainInterfaceType.TryParse(type, out var generic) ? generic.GetGenericGrainType().Value : type, out var found)
        && ushort.TryParse(found.Properties.GetValueOrDefault(WellKnownGrainInterfaceProperties.Version), out var version)
            ? version
            : default;

    /// <summary>What another site needs: the application's classes, and the interfaces that have a version.</summary>
    public DeployedSilo ForPeers() => this with
    {
        Classes = new(
            Classes.Grains.Where(type => type.Value.ActivationsOf() is not null).ToImmutableDictionary(),
            Classes.Interfaces.Where(type => VersionOf(type.Key) > 0).ToImmutableDictionary()),
    };
}
