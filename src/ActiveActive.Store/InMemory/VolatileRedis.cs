using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace ActiveActive.Store.InMemory;

/// <summary>
/// An in-process, in-memory store for tests and getting started. It speaks the Redis protocol on the loopback address and runs the same
/// scripts, so the code that uses it is the same as with a real redis-server.
/// </summary>
/// <remarks>Thread-safe. Commands run one at a time, as in Redis.</remarks>
internal sealed class VolatileRedis : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly HashSet<Socket> _connections = [];
    private readonly string _password = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
    private readonly VolatileCommands _commands = new();
    private readonly int _port;
    private Socket _listener;
    private bool _isRunning;

    /// <summary>Starts an empty store.</summary>
    public VolatileRedis()
    {
        _listener = Bind(0);
        _port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
        Start();
    }

    /// <summary>How clients reach it, for its whole lifetime.</summary>
    public string ConnectionString => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_port},password={_password}");

    /// <summary>Accepts connections again after <see cref="Stop"/>, with all its data, like a restarted server.</summary>
    public void Start()
    {
        lock (_gate)
        {
            if (_isRunning) return;
            _commands.BeginRun();
            _listener.Listen();
            _isRunning = true;
            _ = AcceptAsync(_listener);
        }
    }

    /// <summary>Closes all connections and accepts no more, as if killed. Acknowledged writes are kept.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            if (!_isRunning) return;
            _isRunning = false;
            foreach (var connection in _connections) connection.Dispose();
            _connections.Clear();
            // A child process being spawned has a copy of the socket, which would keep listening and hold the port.
            if (OperatingSystem.IsLinux()) _listener.Shutdown(SocketShutdown.Both);
            _listener.Dispose();
            // Keeps the port reserved while connections are refused.
            _listener = Bind(_port);
        }
    }

    /// <summary>Drops all data. Connected clients notice only if it is also stopped and started.</summary>
    public void Lose() => _commands.Clear();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Stop();
        _listener.Dispose();
        return ValueTask.CompletedTask;
    }

    private static Socket Bind(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
        return socket;
    }

    private async Task AcceptAsync(Socket listener)
    {
        while (true)
        {
            Socket connection;
            try
            {
                connection = await listener.AcceptAsync().ConfigureAwait(false);
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                return; // stopped
            }

            connection.NoDelay = true;
            lock (_gate)
                if (!_isRunning || listener != _listener || !_connections.Add(connection)) connection.Dispose();
            _ = Task.Run(() => ServeAsync(connection));
        }
    }

    private async Task ServeAsync(Socket connection)
    {
        var mayCall = false;
        try
        {
            await using var stream = new NetworkStream(connection, ownsSocket: true);
            var (reader, writer) = (PipeReader.Create(stream), PipeWriter.Create(stream));
            while (true)
            {
                var read = await reader.ReadAsync().ConfigureAwait(false);
                var received = read.Buffer;
                while (RedisProtocol.TryRead(ref received, out var request)) RedisProtocol.Write(writer, Answer(request, ref mayCall));
                reader.AdvanceTo(received.Start, received.End);
                await writer.FlushAsync().ConfigureAwait(false);
                if (read.IsCompleted) break;
            }
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException or FormatException)
        {
            // The client left, or this was stopped.
        }

        lock (_gate) _connections.Remove(connection);
    }

    private object? Answer(string[] request, ref bool mayCall)
    {
        if (request.Length > 1 && request[0].Equals("AUTH", StringComparison.OrdinalIgnoreCase))
        {
            mayCall = request[^1] == _password;
            return mayCall ? RedisStatus.Ok : new RedisFailure("WRONGPASS invalid username-password pair or user is disabled.");
        }

        return mayCall ? _commands.Run(request) : new RedisFailure("NOAUTH Authentication required.");
    }
}
