using System.Collections.Immutable;
using ActiveActive.Arbitration;
using Orleans.Metadata;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// The manifest in which Orleans' streams look for implicit subscribers: this site's, and the classes that only another site has yet.
/// So their events wait for them (S30). Thread-safe.
/// </summary>
internal sealed partial class PeerSubscribers(
    IClusterManifestProvider site, DeployedClasses classes, IServiceProvider services, ILogger<PeerSubscribers> logger)
        : IClusterManifestProvider
{
    private readonly Lock _gate = new();
    private volatile Union? _known;

    public ClusterManifest Current
    {
        get
        {
            if (_known is { } known && known.Own == site.Current && known.Others == classes.Elsewhere) return known.All;
            lock (_gate) return (_known = Unite(site.Current, classes.Elsewhere)).All;
        }
    }

    public IAsyncEnumerable<ClusterManifest> Updates => site.Updates;

    public GrainManifest LocalGrainManifest => site.LocalGrainManifest;

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<PeerSubscribers>()
            .AddSingleton(silo => new GrainBindingsResolver(silo.GetRequiredService<PeerSubscribers>()));

    private static IEnumerable<string> ValuesOf(GrainProperties type, string key) => type.Properties
        .Where(one => one.Key.Split('.', 3) is [WellKnownGrainTypeProperties.BindingPrefix, _, var last] && last == key)
            .Select(one => one.Value);

    private Union Unite(ClusterManifest own, ImmutableDictionary<SiteId, DeployedSilo[]> others)
    {
        var absent = others.Values.SelectMany(silos => silos).SelectMany(silo => silo.Classes.Grains).DistinctBy(type => type.Key)
            .Where(type => !own.AllGrainManifests.Any(silo => silo.Grains.ContainsKey(type.Key)) && IsUnderstood(type.Key, type.Value))
            .ToImmutableDictionary(type => type.Key, type => WithoutChannels(type.Value));
        var added = new GrainManifest(absent, LocalGrainManifest.Interfaces.Clear());
        return new(own, others, new(new(0, _known?.All.Version.Minor + 1 ?? 1), own.Silos, [.. own.AllGrainManifests, added]));
    }

    /// <summary>A broadcast is not kept, so it cannot wait.</summary>
    private static GrainProperties WithoutChannels(GrainProperties type) => new(type.Properties.RemoveRange(
        type.Properties.Where(one => one.Value == WellKnownGrainTypeProperties.BroadcastChannelBindingTypeValue).Select(one => one.Key)));

    /// <summary>Orleans would fail all streams for one predicate whose class it cannot load.</summary>
    private bool IsUnderstood(GrainType name, GrainProperties type)
    {
        try
        {
            var predicates = services.GetServices<IStreamNamespacePredicateProvider>();
            if (ValuesOf(type, WellKnownGrainTypeProperties.StreamBindingPatternKey)
                .All(pattern => predicates.Any(one => one.TryGetPredicate(pattern, out _)))
                && ValuesOf(type, WellKnownGrainTypeProperties.StreamIdMapperKey)
                    .All(mapper => string.IsNullOrWhiteSpace(mapper) || services.GetKeyedService<IStreamIdMapper>(mapper) is not null))
                return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // As if no provider knew it.
        }

        LogNotUnderstood(logger, name);
        return false;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "grain class {Type} of another site subscribes by a predicate or mapper that this silo lacks, and misses events until "
            + "it has them")]
    private static partial void LogNotUnderstood(ILogger logger, GrainType type);

    private sealed record Union(ClusterManifest Own, ImmutableDictionary<SiteId, DeployedSilo[]> Others, ClusterManifest All);
}
