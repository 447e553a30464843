using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace ActiveActive.Tests.Security;

/// <summary>
/// Stands before a Redis or a PostgreSQL without passwords, and treats tokens as the managed services do. An expired one opens no
/// connection, and Redis' connections end with the token that they last showed.
/// </summary>
internal sealed partial class TokenGate : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentDictionary<TcpClient, Session> _sessions = new();
    private readonly int _server;
    private readonly bool _isPostgres;
    private volatile int _oldest;
    private volatile int _newestSeen;

    public TokenGate(int server, bool isPostgres)
    {
        _server = server;
        _isPostgres = isPostgres;
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public static string Token(int number) => $"token-{number}.";

    /// <summary>Whether a token has been shown, and for Redis by every connection that has done more than log in.</summary>
    public bool HasSeen(int token) => _newestSeen >= token && _sessions.Values.All(one => !one.HasWorked || one.Token >= token);

    /// <summary>Until the first call, no token is needed.</summary>
    public void ExpireBefore(int token)
    {
        _oldest = token;
        if (_isPostgres) return;
        foreach (var (client, _) in _sessions.Where(one => one.Value.Token is > 0 and var shown && shown < token)) client.Dispose();
    }

    public void Dispose()
    {
        _listener.Dispose();
        foreach (var client in _sessions.Keys) client.Dispose();
    }

    private static async Task<byte[]> ReadSizedAsync(NetworkStream from)
    {
        var length = new byte[4];
        await from.ReadExactlyAsync(length);
        var rest = new byte[BinaryPrimitives.ReadInt32BigEndian(length) - 4];
        await from.ReadExactlyAsync(rest);
        return [.. length, .. rest];
    }

    [GeneratedRegex(@"token-(\d+)\.")]
    private static partial Regex Shown();

    [GeneratedRegex(@"\r\n(EVAL|EVALSHA|XADD|XREAD|HGETALL|HSET)\r\n")]
    private static partial Regex Work();

    private async Task AcceptAsync()
    {
        while (true) _ = ServeAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var server = new TcpClient { NoDelay = true };
        var session = _sessions[client] = new();
        try
        {
            client.NoDelay = true;
            await server.ConnectAsync(IPAddress.Loopback, _server);
            var (front, back) = (client.GetStream(), server.GetStream());
            if (_isPostgres && !await LogInAsync(front, back, session)) return;
            await await Task.WhenAny(back.CopyToAsync(front), _isPostgres ? front.CopyToAsync(back) : WatchAsync(front, back, session));
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or SocketException or InvalidOperationException)
        {
            // One side has hung up.
        }
        finally
        {
            _sessions.TryRemove(client, out _);
            client.Dispose();
        }
    }

    /// <summary>Asks for the token as a clear-text password.</summary>
    private async Task<bool> LogInAsync(NetworkStream front, NetworkStream back, Session session)
    {
        var startup = await ReadSizedAsync(front);
        if (_oldest > 0)
        {
            await front.WriteAsync(new byte[] { (byte)'R', 0, 0, 0, 8, 0, 0, 0, 3 });
            await front.ReadExactlyAsync(new byte[1]);
            Note(Encoding.Latin1.GetString(await ReadSizedAsync(front)), session);
            if (session.Token < _oldest) return false;
        }

        await back.WriteAsync(startup);
        return true;
    }

    private async Task WatchAsync(NetworkStream front, NetworkStream back, Session session)
    {
        var buffer = new byte[1 << 16];
        while (await front.ReadAsync(buffer) is > 0 and var count)
        {
            var text = Encoding.Latin1.GetString(buffer, 0, count);
            Note(text, session);
            if (Work().IsMatch(text)) session.HasWorked = true;
            if (session.HasWorked && session.Token < _oldest) return;
            await back.WriteAsync(buffer.AsMemory(0, count));
        }
    }

    private void Note(string text, Session session)
    {
        if (Shown().Match(text) is not { Success: true } shown) return;
        session.Token = int.Parse(shown.Groups[1].Value);
        _newestSeen = Math.Max(_newestSeen, session.Token);
    }

    private sealed class Session
    {
        public int Token { get; set; }

        public bool HasWorked { get; set; }
    }
}
