using ActiveActive.Arbitration;
using ActiveActive.Operations;
using Orleans.Metadata;

namespace ActiveActive.Silo;

/// <summary>Finds grain types that have one activation across the sites for this silo, but not for another silo of its site.</summary>
internal sealed class SharingConcerns(IClusterManifestProvider manifests) : IConcernSource
{
    /// <inheritdoc/>
    public IEnumerable<Concern> Read() => Of(manifests.LocalGrainManifest, manifests.Current.Silos.Values);

    /// <summary>A type that the other silo lacks is no difference: updates add classes.</summary>
    public static IEnumerable<Concern> Of(GrainManifest own, IEnumerable<GrainManifest> others)
    {
        var differing = own.Grains.Where(type => type.Value.HasStrongState()
            && others.Any(other => other.Grains.TryGetValue(type.Key, out var theirs) && !theirs.HasStrongState()));
        if (differing.Select(type => type.Key.ToString()).Min(StringComparer.Ordinal) is { } first)
            yield return new(
                "SharingDiffers", "", $"shares grains that another silo of its site does not, such as '{first}', so they can exist twice",
                "stop both sites, and start all silos with the same grain classes and section Sharing", IsCurrent: true, TimeSpan.Zero);
    }
}
