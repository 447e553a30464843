using System.Net;
using System.Net.Sockets;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.Planning;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>Sends a few bytes to a local port and checks the first bytes of the response.</summary>
/// <param name="port">The port.</param>
/// <param name="question">What to send.</param>
/// <param name="at">Offset of the relevant bytes in the response.</param>
/// <param name="expected">Those bytes from a ready server.</param>
/// <param name="otherwise">What another answer means.</param>
internal sealed class SocketProbe(int port, byte[] question, int at, byte[] expected, string otherwise) : IReadinessProbe
{
    private const int LongestAnswer = 512;

    /// <inheritdoc/>
    public PlannedQuestion Question => new(new Uri($"tcp://127.0.0.1:{port}"), question, at, expected, otherwise);

    /// <summary>How long it may take.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Asks a server of the Redis protocol. While it loads its log it answers, but not with PONG.</summary>
    public static SocketProbe Redis(int port) => new(
        port, "*1\r\n$4\r\nPING\r\n"u8.ToArray(), 0, "+PONG"u8.ToArray(), "is loading its data");

    /// <summary>Starts a PostgreSQL login. A ready server asks for a password (R); a starting one returns an error (E).</summary>
    public static SocketProbe Postgres(int port, string user, string database) => new(
        port, StartupMessage(user, database), 0, [(byte)'R'], "is starting up");

    /// <summary>Asks a Kafka broker which APIs it serves (version 0, correlation 7), which needs no log-in.</summary>
    public static SocketProbe Kafka(int port, TimeSpan? timeout = null) => new(
        port, [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0xff, 0xff], 4, [0, 0, 0, 7, 0, 0], "does not answer as a broker")
    { Timeout = timeout ?? TimeSpan.FromSeconds(2) };

    /// <summary>Asks a name server for a zone's authority. Any response is enough: its backend may be down.</summary>
    public static SocketProbe Dns(int port, string zone)
    {
        byte[] query =
        [
            0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, // its number, and one question
            .. zone.Split('.').SelectMany(label => (byte[])[(byte)label.Length, .. System.Text.Encoding.ASCII.GetBytes(label)]), 0,
            0, 6, 0, 1, // SOA, of the internet
        ];
        return new(port, [0, (byte)query.Length, .. query], 2, [0, 7], "does not answer as a name server");
    }

    /// <inheritdoc/>
    public async Task<string?> CheckAsync(CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Timeout);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port, deadline.Token);
            var stream = client.GetStream();
            await stream.WriteAsync(question, deadline.Token);
            var buffer = new byte[LongestAnswer];
            var count = await stream.ReadAsync(buffer, deadline.Token);
            if (count == 0) return "closed the connection";
            return count >= at + expected.Length && buffer.AsSpan(at).StartsWith(expected) ? null : otherwise;
        }
        catch (Exception error) when (error is SocketException or IOException)
        {
            return "does not listen yet";
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"no answer within {Timeout.TotalSeconds:0} s";
        }
    }

    /// <summary>Length, protocol version 3.0, then name and value of each parameter.</summary>
    private static byte[] StartupMessage(string user, string database)
    {
        var body = $"user\0{user}\0database\0{database}\0\0";
        var message = new byte[8 + body.Length];
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(message, message.Length);
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(4), 3 << 16);
        System.Text.Encoding.ASCII.GetBytes(body, message.AsSpan(8));
        return message;
    }
}
