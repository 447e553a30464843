using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace ActiveActive.Replication;

/// <summary>
/// Places grains on the silo that ships their partition: their writes commit in groups, and deltas go to the hub straight from that silo's
/// memory. The other site's events for them are read there too. Only a performance hint; nothing depends on it.
/// </summary>
[GenerateSerializer, Immutable, Alias("aa.PartitionPlacement")]
internal sealed class PartitionPlacement : PlacementStrategy
{
    public static PartitionPlacement Instance { get; } = new();
}

/// <inheritdoc cref="PartitionPlacement"/>
internal sealed class PartitionPlacementDirector(StoreConnection connection, PartitionAssignment assignment) : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var compatible = context.GetCompatibleSilos(target);
        var grain = target.GrainIdentity;
        var owner = assignment.Map.OwnerOf(grain.Type == ReplicationApplierGrain.Type
            ? ReplicationApplierGrain.PartitionOf(grain) : connection.Keys.PartitionFor(grain.ToString()));
        if (owner is not null && Array.IndexOf(compatible, owner) >= 0) return Task.FromResult(owner);
        if (compatible.Length == 0) throw new SiteUnavailableException("no silo of this cluster can host the grain.");
        return Task.FromResult(compatible[(int)((uint)target.GrainIdentity.GetUniformHashCode() % (uint)compatible.Length)]);
    }
}

/// <summary>
/// Applies <see cref="PartitionPlacement"/> to every grain class that has replicated state and no explicit placement, and to the grains
/// that read the hubs.
/// </summary>
internal sealed class PartitionPlacementProperties : IGrainPropertiesProvider
{
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        var isOurs = grainClass == typeof(ReplicationApplierGrain)
            || (ReplicatedParameters.Of(grainClass).Any() && !properties.ContainsKey(WellKnownGrainTypeProperties.PlacementStrategy));
        if (isOurs) properties[WellKnownGrainTypeProperties.PlacementStrategy] = nameof(PartitionPlacement);
    }
}
