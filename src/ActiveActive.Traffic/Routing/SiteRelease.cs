using System.Collections.Concurrent;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>Which calls a site's silos are new enough for, by their manifests. Thread-safe.</summary>
internal sealed class SiteRelease(IClusterManifestProvider manifests)
{
    private readonly ConcurrentDictionary<(GrainType, GrainInterfaceType), (ClusterManifest Of, bool Takes)> _known = [];

    /// <summary>One silo needs the class. All need the interface, since any of them may have to read the call.</summary>
    public bool Takes(GrainReference called)
    {
        var (key, current) = ((called.GrainId.Type, called.InterfaceType), manifests.Current);
        return _known.TryGetValue(key, out var known) && known.Of == current
            ? known.Takes : (_known[key] = (current, Takes(current, called))).Takes;
    }

    private static bool Takes(ClusterManifest site, GrainReference called)
    {
        var (type, used) = (called.GrainId.Type, called.InterfaceType);
        if (GenericGrainType.TryParse(type, out var generic)) type = generic.GetUnconstructedGrainType().GrainType;
        if (GenericGrainInterfaceType.TryParse(used, out var constructed)) used = constructed.GetGenericGrainType().Value;
        return site.Silos.Values.Any(silo => silo.Grains.ContainsKey(type))
            && site.Silos.Values.All(silo => silo.Interfaces.TryGetValue(used, out var its) && VersionOf(its) >= called.InterfaceVersion);
    }

    private static int VersionOf(GrainInterfaceProperties type) =>
        ushort.TryParse(type.Properties.GetValueOrDefault(WellKnownGrainInterfaceProperties.Version), out var version) ? version : 0;
}
