using Orleans.Metadata;

namespace ActiveActive.Silo;

/// <summary>What a move between stores needs to know of the site's silos. Thread-safe.</summary>
internal sealed class SiteSilos(IClusterMembershipService membership, IClusterManifestProvider manifests, ILocalSiloDetails self)
{
    /// <summary>Whether this is the youngest active silo, which has the newest settings. For a moment, two may believe so.</summary>
    public bool Leads => self.SiloAddress.Equals(
        membership.CurrentSnapshot.Members.Values.Where(member => member.Status == SiloStatus.Active).Max(member => member.SiloAddress));

    /// <exception cref="ConflictException">A silo that runs or is joining was not given the store, and would not follow a move.</exception>
    public async Task RequireStoreAsync(int store)
    {
        await membership.Refresh();
        foreach (var member in membership.CurrentSnapshot.Members.Values.Where(member => member.Status != SiloStatus.Dead))
            if (!manifests.Current.Silos.TryGetValue(member.SiloAddress, out var manifest)
                || !manifest.Grains.Values.First().Properties.ContainsKey(StoresProperty.NameOf(store)))
                throw new ConflictException(
                    $"silo {member.Name} is starting or stopping, or lacks store {store}: give every silo of the site Store:Shards, "
                    + "or spread over other stores.");
    }
}

/// <summary>Puts the numbers of a silo's stores into its manifest, on every grain type.</summary>
internal sealed class StoresProperty(int[] stores) : IGrainPropertiesProvider
{
    public static string NameOf(int store) => $"aa.store.{store}";

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        foreach (var store in stores) properties[NameOf(store)] = "";
    }
}
