using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace ActiveActive.Tests;

/// <summary>
/// Ports for servers that bind them a moment later. They lie below the ephemeral range, where another socket could take one between choice
/// and use. Each of the two test projects has its own range, below those of local worlds.
/// </summary>
internal static class FreePorts
{
    private const int RangeSize = 5_000;
    private static readonly int First = typeof(FreePorts).Assembly.GetName().Name == "ActiveActive.WorldTests" ? 15_000 : 10_000;
    private static readonly HashSet<int> Given = [];

    /// <summary>Takes one. None is given twice in this process.</summary>
    public static int Take()
    {
        while (true)
        {
            var port = First + RandomNumberGenerator.GetInt32(RangeSize);
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
            }
            catch (SocketException)
            {
                continue;
            }

            lock (Given)
                if (Given.Add(port)) return port;
        }
    }

    /// <summary>Takes several.</summary>
    public static int[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => Take())];
}
