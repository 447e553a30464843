using System.Net;

namespace ActiveActive.Security;

/// <summary>What a server's name says about the way to it.</summary>
internal static class HostNames
{
    /// <summary>Whether a host, with or without a port, is this machine's loopback or a Unix socket.</summary>
    public static bool IsLoopback(string host) =>
        IPEndPoint.TryParse(host, out var address) ? IPAddress.IsLoopback(address.Address)
        : host.StartsWith('/') || host.Split(':')[0].Equals("localhost", StringComparison.OrdinalIgnoreCase);
}
