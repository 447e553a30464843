using System.Net;
using System.Net.Sockets;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;

namespace ActiveActive.Tests.Silo;

/// <summary>A port that was chosen for a server goes to nobody else, before that server starts or while it restarts.</summary>
public sealed class ReservedPortsTests
{
    [Fact]
    public void Ports_OfServersThatHaveStopped_AreGivenToNoOtherSocket()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux lets a server listen on a reserved port.");
        using var ports = new ReservedPorts();
        var reserved = Enumerable.Range(0, 200).Select(_ => ports.Take()).ToHashSet();
        foreach (var port in reserved) ListenPort.RequireFree("port", IPAddress.Loopback, port);

        Assert.Equal(200, reserved.Count);
        // Without the reservation, dozens of these would hit one.
        for (var i = 0; i < 5_000; i++)
        {
            using var other = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            other.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            Assert.DoesNotContain(((IPEndPoint)other.LocalEndPoint!).Port, reserved);
        }
    }
}
