using System.Net;
using System.Net.Sockets;

namespace ActiveActive.Tests.Store;

/// <summary>One address that moves between servers, like a DNS name or virtual IP that follows a master.</summary>
internal sealed class MovingAddress : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Lock _gate = new();
    private readonly List<TcpClient> _open = [];
    private readonly Task _accepting;
    private volatile int _port;

    public MovingAddress(int port)
    {
        _port = port;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public string ConnectionString => $"127.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port},connectTimeout=2000,connectRetry=10";

    /// <summary>Leads to another server from now on.</summary>
    /// <param name="port">Where the other one listens.</param>
    /// <param name="keepsConnections">Whether what is open stays with the server before.</param>
    public void MoveTo(int port, bool keepsConnections = false)
    {
        lock (_gate)
        {
            _port = port;
            if (keepsConnections) return;
            foreach (var client in _open) client.Close();
            _open.Clear();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _accepting;
        lock (_gate)
            foreach (var client in _open) client.Close();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            TcpClient client;
            try
            {
                client = await _listener.AcceptTcpClientAsync();
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                return;
            }

            _ = LeadAsync(client);
        }
    }

    private async Task LeadAsync(TcpClient client)
    {
        var server = new TcpClient();
        try
        {
            var port = _port;
            await server.ConnectAsync(IPAddress.Loopback, port);
            lock (_gate)
            {
                if (port != _port) throw new IOException("the address moved meanwhile");
                _open.AddRange([client, server]);
            }

            await Task.WhenAny(client.GetStream().CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(client.GetStream()));
        }
        catch (Exception error) when (error is SocketException or IOException or ObjectDisposedException or InvalidOperationException)
        {
            // One of the ends is gone, and the other follows.
        }

        client.Close();
        server.Close();
    }
}
