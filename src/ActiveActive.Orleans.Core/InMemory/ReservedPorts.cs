using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ActiveActive.Silo.InMemory;

/// <summary>Loopback ports for servers that bind them later, and again when they restart. Thread-safe.</summary>
/// <remarks>
/// Each stays bound to a socket that never listens. Linux then picks it for no other socket of any process, but lets a server with
/// <c>SO_REUSEADDR</c> listen on it. Other systems would not, so there it is released at once.
/// </remarks>
internal sealed class ReservedPorts : IDisposable
{
    private readonly ConcurrentQueue<Socket> _held = new();

    public int Take()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _held.Enqueue(socket);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        if (!OperatingSystem.IsLinux()) socket.Dispose();
        return port;
    }

    public void Dispose()
    {
        while (_held.TryDequeue(out var socket)) socket.Dispose();
    }
}
