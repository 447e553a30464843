using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Ports;

/// <summary>
/// The ports of one world: a block below the ephemeral range, so no outgoing connection can take a port between choosing it and listening
/// on it. The listener on a block's first port (the control endpoint) owns the block: the kernel allows only one, and frees the port when
/// its owner dies.
/// </summary>
/// <remarks>Ports inside the block that another process listens on are skipped. Not thread-safe.</remarks>
internal sealed class PortBlock : IDisposable
{
    /// <summary>Ports in a block.</summary>
    public const int Size = 100;

    /// <summary>First port of the first block.</summary>
    public const int Lowest = 20000;

    private const int DefaultEphemeralStart = 32768;
    private int _next;

    private PortBlock(int first, Socket anchor)
    {
        First = first;
        Anchor = anchor;
        _next = first + 1;
    }

    /// <summary>Its first port.</summary>
    public int First { get; }

    /// <summary>The socket that listens on the first port.</summary>
    public Socket Anchor { get; }

    /// <summary>Reserves the block starting at a port or, without one, the first free block at or after the seed's.</summary>
    /// <param name="first">The port the user chose; null to choose.</param>
    /// <param name="seed">Any per-world constant, so the world keeps its addresses when possible.</param>
    /// <exception cref="WorldException">No block is available.</exception>
    public static PortBlock Reserve(int? first, string seed)
    {
        foreach (var port in first is { } chosen ? [chosen] : Candidates(seed))
            if (TryListen(port) is { } anchor) return new PortBlock(port, anchor);
        throw new WorldException(first is null
            ? $"no block of {Size} ports is free from {Lowest} up: choose a first port with --port."
            : $"port {first} is in use, or this user may not listen on it. Choose another with --port.");
    }

    /// <summary>Hands out the next port that nobody listens on.</summary>
    /// <exception cref="WorldException">The block is used up.</exception>
    public int Take() => TryTake()
        ?? throw new WorldException(
            $"too few of the ports {First} to {First + Size - 1} are free: choose another first port with --port, or fewer --silos.");

    /// <summary>The same; null if the block is used up.</summary>
    public int? TryTake()
    {
        for (; _next < First + Size && _next <= IPEndPoint.MaxPort; _next++)
            if (IsFree(_next)) return _next++;

        return null;
    }

    /// <summary>Whether a server could listen on a loopback port now.</summary>
    public static bool IsFree(int port)
    {
        using var probe = TryListen(port);
        return probe is not null;
    }

    /// <inheritdoc/>
    public void Dispose() => Anchor.Dispose();

    /// <summary>First ports of all blocks, beginning with the one that belongs to <paramref name="seed"/>.</summary>
    internal static IEnumerable<int> Candidates(string seed)
    {
        var blocks = Math.Max(1, (EphemeralStart() - Lowest) / Size);
        // FNV-1a: string.GetHashCode differs from run to run.
        var hash = seed.Aggregate(2166136261u, (h, c) => unchecked((h ^ c) * 16777619u));
        for (var i = 0; i < blocks; i++) yield return Lowest + (int)((hash + (uint)i) % (uint)blocks) * Size;
    }

    /// <summary>A socket listening on this loopback port; null if the port is unavailable.</summary>
    private static Socket? TryListen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // Two sockets may be bound to one port as long as neither listens: only listening shows whether it is free.
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    private static int EphemeralStart()
    {
        const string file = "/proc/sys/net/ipv4/ip_local_port_range";
        var first = File.Exists(file)
            ? File.ReadAllText(file).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).FirstOrDefault() : null;
        // Ignore a range that leaves no ports below it: a port taken by an outgoing connection is detected when tried.
        return int.TryParse(first, CultureInfo.InvariantCulture, out var start) && start >= Lowest + Size ? start : DefaultEphemeralStart;
    }
}
