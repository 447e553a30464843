namespace ActiveActive.Replication;

/// <summary>
/// Which silo ships each partition and hosts its grains. Every silo computes the same answer by itself. A silo gets whole partitions of
/// the hub, so that it ships few, large events; the silos' shares differ by at most one. Immutable.
/// </summary>
/// <remarks>Uses highest random weight (Thaler, Ravishankar, "Using name-based mappings to increase hit rates", IEEE/ACM ToN 6(1), 1998)
/// among the silos with room for more, so a silo that joins or leaves moves little beyond its own share. Two silos may disagree until
/// membership spreads; then both ship, which is harmless.</remarks>
internal sealed class PartitionMap
{
    private readonly SiloAddress?[] _owners;

    private PartitionMap(SiloAddress?[] owners) => _owners = owners;

    public static PartitionMap Empty { get; } = new(new SiloAddress?[ReplicatedKeys.MostPartitions]);

    /// <summary>Assigns the partitions.</summary>
    /// <param name="active">The silos.</param>
    /// <param name="hubPartitions">Partitions of the hub that is shipped to.</param>
    /// <param name="shareOf">The fraction of its eventual share that a silo has now; the rest stays with the others.</param>
    /// <param name="partitions">How many there are.</param>
    public static PartitionMap Of(
        IReadOnlyCollection<SiloAddress> active, int hubPartitions, Func<SiloAddress, double> shareOf,
        int partitions = ReplicatedKeys.Partitions)
    {
        if (active.Count == 0) return Empty;
        var owners = Deal(active, hubPartitions, partitions);
        var settled = active.Where(silo => shareOf(silo) >= 1).ToArray();
        if (settled.Length == 0 || settled.Length == active.Count) return new PartitionMap(owners);
        var others = Deal(settled, hubPartitions, partitions);
        foreach (var silo in active.Except(settled))
        {
            var own = Enumerable.Range(0, owners.Length).Where(partition => silo.Equals(owners[partition])).ToArray();
            foreach (var partition in own.Skip((int)Math.Ceiling(own.Length * shareOf(silo)))) owners[partition] = others[partition];
        }

        return new PartitionMap(owners);
    }

    /// <summary>The silo that ships the partition; null while no silo is known.</summary>
    public SiloAddress? OwnerOf(int partition) => _owners[partition];

    /// <summary>Whether each partition has the same silo in both.</summary>
    public bool IsDealtAs(PartitionMap other) => Enumerable.SequenceEqual(_owners, other._owners);

    private static SiloAddress[] Deal(IReadOnlyCollection<SiloAddress> active, int hubPartitions, int partitions)
    {
        // With many silos, a hub partition is shared; otherwise some would get nothing.
        var hands = Math.Min(hubPartitions, partitions);
        while (hands < 2 * active.Count && 2 * hands <= partitions) hands *= 2;
        var (least, more) = Math.DivRem(hands, active.Count);
        var dealt = active.ToDictionary(silo => silo, _ => 0);
        var owners = new SiloAddress[hands];
        for (var hand = 0; hand < hands; hand++)
        {
            var owner = active.Where(silo => dealt[silo] < least || (dealt[silo] == least && more > 0))
                .MaxBy(silo => (Weight(silo, hand), silo))!;
            if (dealt[owner]++ == least) more--;
            owners[hand] = owner;
        }

        return [.. Enumerable.Range(0, partitions).Select(partition => owners[partition % hands])];
    }

    private static ulong Weight(SiloAddress silo, int partition)
    {
        var x = (((ulong)(uint)silo.GetConsistentHashCode() << 32) | (uint)partition) + 0x9E3779B97F4A7C15UL;
        x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9UL; // SplitMix64's finaliser
        x = (x ^ (x >> 27)) * 0x94D049BB133111EBUL;
        return x ^ (x >> 31);
    }
}
