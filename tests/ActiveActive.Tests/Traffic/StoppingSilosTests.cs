using System.Net;
using ActiveActive.Traffic;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Traffic;

/// <summary>S12: a site is passed over only while none of its silos stays.</summary>
public sealed class StoppingSilosTests
{
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(6);
    private static readonly SiloAddress[] Silos = [.. Enumerable.Range(1, 3).Select(run => SiloAddress.New(IPAddress.Loopback, 1, run))];

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Site_WhoseSilosAreReplacedInTurn_IsStillCalled()
    {
        var stopping = new StoppingSilos(Memory, _time);

        Assert.False(stopping.Add(Silos[0], Silos[..2]));
        Assert.False(stopping.Add(Silos[1], Silos[1..]));
        Assert.False(stopping.AreAll);
    }

    [Fact]
    public void Site_WhoseSilosAllStop_IsCalledAgainOnceAnotherMayHaveJoined()
    {
        var stopping = new StoppingSilos(Memory, _time);
        Action[] endings = [stopping.OnGone, () => _time.Advance(Memory), () => stopping.Add(Silos[1], Silos)];
        stopping.Add(Silos[0], Silos[..2]);

        foreach (var end in endings)
        {
            Assert.True(stopping.Add(Silos[1], Silos[..2]));
            Assert.True(stopping.AreAll);
            end();
            Assert.False(stopping.AreAll);
        }
    }
}
