using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>A managed service's endpoint: whichever server is behind it, it reports one <c>run_id</c> and no replication ids.</summary>
internal sealed partial class LyingProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Lock _gate = new();
    private readonly List<TcpClient> _open = [];
    private readonly Task _accepting;
    private volatile int _port;

    public LyingProxy(StoreProcess server)
    {
        _port = server.Port;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public string ConnectionString => $"127.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port},connectTimeout=30000";

    /// <summary>Closes every connection, and leads to this server from now on.</summary>
    public void MoveTo(StoreProcess server)
    {
        lock (_gate)
        {
            _port = server.Port;
            foreach (var client in _open) client.Close();
            _open.Clear();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _accepting;
        lock (_gate)
            foreach (var client in _open) client.Close();
    }

    /// <summary>Reply by reply, so that no field is cut in two. The replacements keep the length.</summary>
    private static async Task RewriteAsync(Stream server, Stream client)
    {
        using var replies = new StreamReader(server, Encoding.Latin1, detectEncodingFromByteOrderMarks: false, leaveOpen: true);
        while (await replies.ReadLineAsync() is { } line)
        {
            var text = "";
            if (line is ['$' or '=', not '-', ..])
            {
                var content = new char[int.Parse(line[1..], CultureInfo.InvariantCulture) + 2];
                if (await replies.ReadBlockAsync(content) < content.Length) return;
                text = RunId().Replace(new string(content), $"run_id:{new string('7', 40)}")
                    .Replace("master_replid", "master_hidden", StringComparison.Ordinal);
            }

            await client.WriteAsync(Encoding.Latin1.GetBytes($"{line}\r\n{text}"));
        }
    }

    [GeneratedRegex("run_id:[0-9a-f]{40}")]
    private static partial Regex RunId();

    private async Task AcceptAsync()
    {
        try
        {
            while (true) _ = LeadAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // Disposed of.
        }
    }

    private async Task LeadAsync(TcpClient client)
    {
        using var server = new TcpClient { NoDelay = true };
        try
        {
            client.NoDelay = true;
            var port = _port;
            await server.ConnectAsync(IPAddress.Loopback, port);
            lock (_gate)
            {
                if (port != _port) throw new IOException("it moved meanwhile");
                _open.AddRange([client, server]);
            }

            await Task.WhenAny(client.GetStream().CopyToAsync(server.GetStream()), RewriteAsync(server.GetStream(), client.GetStream()));
        }
        catch (Exception error) when (error is SocketException or IOException or ObjectDisposedException or InvalidOperationException)
        {
            // One of the ends is gone, and the other follows.
        }

        client.Close();
    }
}
