using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>
/// Tracks a store client's sockets, to close them when their server stops accepting writes: the address may now point to another server,
/// and the client library keeps open connections.
/// </summary>
internal sealed class StoreConnections
{
    private readonly ConcurrentDictionary<(EndPoint, ConnectionType), Socket> _open = new();

    public StoreConnections(ConfigurationOptions configuration) =>
        configuration.BeforeSocketConnect = (endpoint, type, socket) => _open[(endpoint, type)] = socket;

    /// <summary>Closes them all; the client library reconnects at once.</summary>
    public void Renew()
    {
        foreach (var connection in _open)
            if (_open.TryRemove(connection)) connection.Value.Dispose();
    }
}
