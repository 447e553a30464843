using System.Net;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>A silo that joins a busy site gets its share of grains gradually, because its first calls wait for the JIT.</summary>
public sealed class SlowStartTests
{
    private static readonly TimeSpan Lasts = TimeSpan.FromSeconds(15);
    private static readonly SiloAddress Old = Silo(1), Older = Silo(2), New = Silo(3);

    [Fact]
    public void Silo_JoinsOthers_GetsItsPartInSteps()
    {
        var starts = Seen(by: Old, [Older, Old], [Older, Old, New]);
        var all = Owned(PartitionMap.Of([Older, Old, New], 8, _ => 1), New);

        var (none, few, some, rest) = (OwnedAt(starts, 0), OwnedAt(starts, 5), OwnedAt(starts, 10), OwnedAt(starts, 15));

        Assert.Empty(none);
        Assert.InRange(few.Length, 1, all.Length / 8);
        Assert.InRange(some.Length, all.Length / 4, all.Length / 2);
        Assert.Equal(all, rest);
        // It keeps the share it has.
        Assert.Subset(some.ToHashSet(), few.ToHashSet());
    }

    [Fact]
    public void Silo_ThatJoins_SeesItselfAsTheOthersDo()
    {
        var (own, others) = (Seen(by: New, [Older, Old, New]), Seen(by: Old, [Older, Old], [Older, Old, New]));

        Assert.All([0, 5, 10, 15], second => Assert.Equal(OwnedAt(others, second), OwnedAt(own, second)));
    }

    [Fact]
    public void Steps_AreWaitedFor_UntilTheLast()
    {
        var starts = Seen(by: Old, [Old], [Old, New]);

        Assert.Equal(
            [TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5), null],
            new[] { 0, 4, 5, 15 }.Select(second => starts.UntilNextStep(TimeSpan.FromSeconds(second))));
        Assert.Null(Seen(by: Old, [Old]).UntilNextStep(TimeSpan.Zero));
    }

    /// <summary>Every partition needs a shipper: a site's first silo takes all at once, as does one whose predecessors are gone.</summary>
    [Fact]
    public void Silo_Alone_GetsAllAtOnce()
    {
        Assert.Equal(ReplicatedKeys.Partitions, OwnedAt(Seen(by: New, [New]), 0, New).Length);
        Assert.Equal(ReplicatedKeys.Partitions, OwnedAt(Seen(by: New, [Old, New], [New]), 0, New).Length);
    }

    [Fact]
    public void Silo_ComesBack_BeginsAnew()
    {
        var starts = Seen(by: Old, [Old, New], [Old], [Old, New]);

        Assert.Empty(OwnedAt(starts, 0, Old, New));
    }

    private static SlowStart Seen(SiloAddress by, params SiloAddress[][] memberships)
    {
        var starts = new SlowStart(by, Lasts);
        foreach (var active in memberships) starts.Follow(active, TimeSpan.Zero);
        return starts;
    }

    private static int[] OwnedAt(SlowStart starts, int second) => OwnedAt(starts, second, Older, Old, New);

    private static int[] OwnedAt(SlowStart starts, int second, params SiloAddress[] active) =>
        Owned(PartitionMap.Of(active, 8, silo => starts.ShareOf(silo, TimeSpan.FromSeconds(second))), New);

    private static int[] Owned(PartitionMap map, SiloAddress silo) =>
        [.. Enumerable.Range(0, ReplicatedKeys.Partitions).Where(partition => silo.Equals(map.OwnerOf(partition)))];

    private static SiloAddress Silo(int port) => SiloAddress.New(new IPEndPoint(IPAddress.Loopback, port), 1);
}
