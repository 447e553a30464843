using System.Net;
using System.Net.Sockets;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>One connection to one server.</summary>
/// <remarks>It never reconnects. The client library would, but might reach another server, or one that was a replica in between, with all
/// scripts still loaded. So the socket of a second attempt is closed before it connects. Calls then fail as not sent, and the caller looks
/// for the server again.</remarks>
internal sealed class StoreLink : IAsyncDisposable
{
    private volatile bool _isMade;
    private volatile bool _isOver;

    private StoreLink()
    {
    }

    /// <summary>Whether the connection ended or the server is no longer writable.</summary>
    public bool IsOver => _isOver;

    /// <summary>Whether the server is in a cluster. The client library connects to all nodes and learns from them where keys are.</summary>
    public bool IsClustered { get; private set; }

    /// <summary>Flags for scripts: a cluster must not redirect one to an unchecked server.</summary>
    public CommandFlags Flags => IsClustered ? CommandFlags.DemandMaster | CommandFlags.NoRedirect : CommandFlags.None;

    /// <summary>Runs commands in the database that the connection string names.</summary>
    public IDatabase Database { get; private set; } = null!;

    /// <summary>The server itself.</summary>
    public IServer Server { get; private set; } = null!;

    private ConnectionMultiplexer Connection { get; set; } = null!;

    /// <summary>Connects.</summary>
    /// <exception cref="RedisConnectionException">Nothing answers there, or this user is rejected.</exception>
    public static async Task<StoreLink> ConnectAsync(ConfigurationOptions configuration, EndPoint address)
    {
        await RequireListenerAsync(configuration, address).ConfigureAwait(false);
        var link = new StoreLink();
        var own = configuration.Clone();
        own.ServiceName = null;
        own.EndPoints.Clear();
        own.EndPoints.Add(address);
        own.BeforeSocketConnect = link.OnConnecting;
        link.Connection = await ConnectionMultiplexer.ConnectAsync(own).ConfigureAwait(false);
        // Before the server is checked, so that the result holds for the only connection there will be.
        link._isMade = true;
        link.Connection.ConnectionFailed += link.OnFailed;
        var servers = link.Connection.GetServers();
        link.IsClustered = Array.Exists(servers, server => server.ServerType == ServerType.Cluster);
        link.Server = (link.IsClustered ? Array.Find(servers, server => server.IsConnected && !server.IsReplica) : null)
            ?? link.Connection.GetServer(address);
        link.Database = link.Connection.GetDatabase();
        return link;
    }

    /// <summary>Sends nothing more over it.</summary>
    public void End() => _isOver = true;

    /// <summary>Closes it; calls in flight still get their replies.</summary>
    public async ValueTask DisposeAsync()
    {
        _isOver = true;
        await Connection.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Fails fast if nothing is listening: the client library would wait for its full timeout.</summary>
    private static async Task RequireListenerAsync(ConfigurationOptions configuration, EndPoint address)
    {
        if (configuration.Tunnel is not null || address is not (IPEndPoint or DnsEndPoint)) return;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var limit = new CancellationTokenSource(configuration.ConnectTimeout);
        try
        {
            await socket.ConnectAsync(address, limit.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            throw new RedisConnectionException(
                ConnectionFailureType.UnableToConnect, CommandFlags.None,
                error is SocketException ? error.Message : "no answer in time", error);
        }
    }

    private void OnConnecting(EndPoint endpoint, ConnectionType type, Socket socket)
    {
        if (!_isMade || type != ConnectionType.Interactive || IsUnused(endpoint)) return;
        _isOver = true;
        socket.Dispose();
    }

    private void OnFailed(object? sender, ConnectionFailedEventArgs failure)
    {
        if (failure.ConnectionType == ConnectionType.Interactive && !IsUnused(failure.EndPoint)) _isOver = true;
    }

    /// <summary>
    /// Whether it is a node of the cluster to which nothing is sent: a replica, or no node at all. A node that has met no other lists
    /// itself as <c>:6379</c>, which the client library takes for the name of another host, without a port, and tries forever.
    /// </summary>
    private bool IsUnused(EndPoint? endpoint) => IsClustered && (endpoint is DnsEndPoint { Port: 0 }
        || Array.Exists(Connection.GetServers(), server => server.IsReplica && server.EndPoint.Equals(endpoint)));
}
