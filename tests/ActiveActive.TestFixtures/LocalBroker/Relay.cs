using System.Net;
using System.Net.Sockets;

namespace ActiveActive.Tests.LocalBroker;

/// <summary>A proxy between a client and a hub, so that another hub can take over the address mid-request.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.Take());
    private readonly CancellationTokenSource _ending = new();
    private readonly Lock _gate = new();
    private readonly List<TcpClient> _open = [];
    private TaskCompletionSource? _swallowed;

    public Relay()
    {
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int Target { get; set; }

    /// <summary>Requests reach the hub, answers do not reach the client; completes when the first is held back.</summary>
    public Task SwallowAnswers()
    {
        lock (_gate) return (_swallowed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>Ends all connections; new ones reach another hub.</summary>
    public void Switch(int target)
    {
        lock (_gate)
        {
            (Target, _swallowed) = (target, null);
            foreach (var client in _open) client.Close();
            _open.Clear();
        }
    }

    public void Dispose()
    {
        _ending.Cancel();
        _listener.Stop();
        Switch(0);
        _ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var client = await _listener.AcceptTcpClientAsync(_ending.Token);
                var server = new TcpClient();
                client.NoDelay = server.NoDelay = true;
                lock (_gate) _open.AddRange([client, server]);
                try
                {
                    await server.ConnectAsync(IPAddress.Loopback, Target, _ending.Token);
                }
                catch (SocketException)
                {
                    client.Close(); // as if nobody listened here either
                    continue;
                }

                _ = CopyAsync(client, server, areAnswers: false);
                _ = CopyAsync(server, client, areAnswers: true);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The test is over.
        }
    }

    private async Task CopyAsync(TcpClient from, TcpClient to, bool areAnswers)
    {
        var buffer = new byte[64 << 10];
        try
        {
            while (await from.GetStream().ReadAsync(buffer, _ending.Token) is > 0 and var read)
            {
                TaskCompletionSource? swallowed;
                lock (_gate) swallowed = areAnswers ? _swallowed : null;
                if (swallowed is null) await to.GetStream().WriteAsync(buffer.AsMemory(0, read), _ending.Token);
                else swallowed.TrySetResult();
            }
        }
        catch (Exception error)
            when (error is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
        {
            // One side has closed; close the other.
        }

        from.Close();
        to.Close();
    }
}
