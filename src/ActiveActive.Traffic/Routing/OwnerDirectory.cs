using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>
/// Caches which site owns each strong state group, learned from redirects and responses. A stale entry costs the next call one redirect, so
/// nothing needs to be queried or refreshed.
/// </summary>
/// <remarks>The cluster manifests say which grains have strong state and how many groups there are. Safe for concurrent use.</remarks>
internal sealed class OwnerDirectory
{
    /// <summary>What <see cref="GroupOf"/> returns for a grain without strong state.</summary>
    public const int NoGroup = -1;

    private readonly ConcurrentDictionary<GrainType, (int Groups, AffinityRule Rule)> _groups = new();
    private readonly ConcurrentDictionary<GrainType, bool> _awaiting = new();
    private readonly ConcurrentDictionary<int, Owner> _owners = new();

    /// <summary>The ownership group of a grain, or <see cref="NoGroup"/>.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="clusters">Whom to ask when a grain of this type is called for the first time.</param>
    public int GroupOf(GrainId grain, ClusterConnection[] clusters)
    {
        if (!_groups.TryGetValue(grain.Type, out var known)) known = Learn(grain.Type, clusters);
        return known.Groups == 0 ? NoGroup : known.Rule.GroupOf(grain, known.Groups).Value;
    }

    /// <summary>Reads the manifests again: a client may outlive a restore that has changed the affinity rule.</summary>
    public void ForgetGroups() => _groups.Clear();

    /// <summary>Whether a cluster is that of a far site, and may answer reads of a grain from its copy.</summary>
    public static bool ReadsFar(GrainId grain, ClusterConnection cluster) => cluster.Current is { } connected
        && connected.Client.ServiceProvider.GetRequiredService<GrainPropertiesResolver>().TryGetGrainProperties(grain.Type, out var type)
        && type.Properties.ContainsKey(FarReadsAttribute.GrainProperty);

    /// <summary>Whether calls to a grain wait for its next owner. Known after <see cref="GroupOf"/>.</summary>
    public bool AwaitsOwner(GrainId grain) => _awaiting.ContainsKey(grain.Type);

    /// <summary>Index of the site that owns a group, as far as is known; otherwise -1.</summary>
    public int SiteOf(int group) => group != NoGroup && _owners.TryGetValue(group, out var owner) ? owner.Site : -1;

    /// <summary>Accepts a redirect, unless a newer one is known.</summary>
    public void Redirected(int group, int site, long epoch) =>
        _owners.AddOrUpdate(
            group, static (_, now) => now, static (_, known, now) => now.Epoch >= known.Epoch ? now : known, new Owner(site, epoch));

    /// <summary>The site that answers is the owner.</summary>
    public void Answered(int group, int site)
    {
        if (group == NoGroup || (_owners.TryGetValue(group, out var known) && known.Site == site)) return;
        _owners[group] = new Owner(site, known.Epoch);
    }

    /// <summary>A type found in no manifest is looked up again on the next call.</summary>
    private (int Groups, AffinityRule Rule) Learn(GrainType type, ClusterConnection[] clusters)
    {
        foreach (var cluster in clusters)
        {
            if (cluster.Current is not { } connected) continue;
            var resolver = connected.Client.ServiceProvider.GetRequiredService<GrainPropertiesResolver>();
            if (!resolver.TryGetGrainProperties(type, out var properties)) continue;
            var groups = properties.Properties.TryGetValue(StrongGroups.GrainProperty, out var text) && int.TryParse(text, out var number)
                && number is >= 1 and <= StrongGroups.Max ? number : 0;
            if (properties.Properties.ContainsKey(StrongGroups.AwaitsOwnerProperty)) _awaiting[type] = true;
            return _groups[type] = (groups, AffinityRule.Of(properties));
        }

        return (0, AffinityRule.None);
    }

    private readonly record struct Owner(int Site, long Epoch);
}
