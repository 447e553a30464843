using Orleans.Metadata;

namespace ActiveActive.Traffic;

/// <summary>The connection to the silo of each partition and group, as far as silos have told. Immutable.</summary>
internal sealed class SiloConnections(IReadOnlyList<(object? Connection, SiloShare Share)> silos)
{
    private readonly object?[] _partitions = Deal(silos, share => share.Partitions);
    private readonly object?[] _groups = Deal(silos, share => share.Groups);

    public static SiloConnections None { get; } = new([]);

    public static PlacedBy PlacementOf(GrainProperties type) =>
        type.Properties.ContainsKey(StrongGroups.GrainProperty) ? PlacedBy.Group
        : type.Properties.GetValueOrDefault(WellKnownGrainTypeProperties.PlacementStrategy) == ReplicatedPartitions.Placement
            ? PlacedBy.Partition : PlacedBy.Orleans;

    /// <returns>Null if no silo has claimed the grain.</returns>
    public object? To(GrainId grain, PlacedBy placement, AffinityRule affinity) => placement switch
    {
        PlacedBy.Partition when _partitions.Length > 0 => _partitions[ReplicatedPartitions.Of(grain.ToString(), _partitions.Length)],
        PlacedBy.Group when _groups.Length > 0 => _groups[affinity.GroupOf(grain, _groups.Length).Value],
        _ => null,
    };

    private static object?[] Deal(IReadOnlyList<(object? Connection, SiloShare Share)> silos, Func<SiloShare, bool[]> claims) =>
    [
        .. Enumerable.Range(0, silos.Select(silo => claims(silo.Share).Length).DefaultIfEmpty().Max())
            .Select(number => silos.FirstOrDefault(silo => claims(silo.Share).ElementAtOrDefault(number)).Connection),
    ];
}

/// <summary>What decides on the silo of a grain.</summary>
internal enum PlacedBy
{
    Orleans = 0,
    Partition = 1,
    Group = 2,
}
