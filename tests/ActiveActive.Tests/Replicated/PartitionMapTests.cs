using System.Net;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>Each silo of a site computes the partition assignment independently.</summary>
public sealed class PartitionMapTests
{
    private static readonly SiloAddress[] Silos =
        [.. Enumerable.Range(1, 100).Select(port => SiloAddress.New(new IPEndPoint(IPAddress.Loopback, port), 1))];

    [Theory]
    [InlineData(1, 8)]
    [InlineData(3, 8)]
    [InlineData(4, 1)]
    [InlineData(5, 6)]
    [InlineData(20, 8)]
    [InlineData(3, 200)]
    public void Silos_GetAboutAsMuchEach(int silos, int hubPartitions)
    {
        var owned = Dealt(Silos[..silos], hubPartitions).CountBy(silo => silo).ToDictionary();

        Assert.Equal(silos, owned.Count);
        Assert.InRange(owned.Values.Max(), 1, 2 * ReplicatedKeys.Partitions / silos);
    }

    /// <summary>A silo's shipments are batched into few events.</summary>
    [Fact]
    public void PartitionsOfTheHub_HaveOneSiloEach() =>
        Assert.All(Dealt(Silos[..3], 8).Select((silo, partition) => (silo, partition)).GroupBy(p => p.partition % 8),
            carried => Assert.Single(carried.Select(p => p.silo).Distinct()));

    [Fact]
    public void Silos_InAnyOrder_ComeToTheSameAnswer() => Assert.Equal(Dealt(Silos[..5], 8), Dealt([.. Silos[..5].Reverse()], 8));

    /// <summary>A partition that moves between existing silos is shipped by one that does not host its grains.</summary>
    [Fact]
    public void Silo_Joins_LittleMovesBetweenTheOthers()
    {
        var moved = from first in Enumerable.Range(0, Silos.Length - 4)
                    let before = Dealt(Silos[first..(first + 3)], 8)
                    let after = Dealt(Silos[first..(first + 4)], 8)
                    select before.Zip(after).Count(p => !p.First.Equals(p.Second) && !p.Second.Equals(Silos[first + 3]));

        Assert.InRange(moved.Average() / ReplicatedKeys.Partitions, 0, 0.15);
    }

    [Fact]
    public void Silos_MoreThanPartitions_AreNoHarm() => Assert.Equal(ReplicatedKeys.Partitions, Dealt(Silos, 8).Distinct().Count());

    private static SiloAddress[] Dealt(SiloAddress[] active, int hubPartitions)
    {
        var map = PartitionMap.Of(active, hubPartitions, _ => 1);
        return [.. Enumerable.Range(0, ReplicatedKeys.Partitions).Select(partition => map.OwnerOf(partition)!)];
    }
}
