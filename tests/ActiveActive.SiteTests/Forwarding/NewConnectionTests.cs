using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using ActiveActive.Security;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Security;

namespace ActiveActive.Tests.Forwarding;

/// <summary>A server that stops just as the gateway connects costs no write. Its HTTP/2 frames are scripted.</summary>
[Collection<OnShopGateway>]
public sealed class NewConnectionTests(ShopGateway shop) : IAsyncDisposable
{
    private const string Settings = "000000" + "0400" + "00000000";
    private const string GoAway = "000008" + "0700" + "00000000";
    private const string NoneTaken = GoAway + "00000000" + "00000000";
    private const string FirstTaken = GoAway + "00000001" + "00000000";
    private const byte DataType = 0;
    private const byte HeadersType = 1;
    private const byte SettingsType = 4;

    private readonly TestSecrets _secrets = new();
    private readonly TcpListener _scripted = new(IPAddress.Loopback, 0);
    private readonly ApplicationStub _other = new("b1");
    private readonly CancellationTokenSource _deadline = new(LastResort.Limit);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _other.DisposeAsync();
        _scripted.Dispose();
        _secrets.Dispose();
        _deadline.Dispose();
    }

    /// <summary>The first case is what Kestrel sends. The write is handed back first, so that its content has been asked for.</summary>
    [Theory]
    [InlineData(NoneTaken)]
    [InlineData("")]
    [InlineData("0000")]
    [InlineData(Settings + NoneTaken)]
    public async Task Write_ItsServerStopsAsTheConnectionBegins_GoesElsewhere(string lastBytes)
    {
        await using var gateway = await StartAsync();
        var writing = Answer.SendAsync(gateway.Public, "POST", "/", "{}");
        await using var first = await HandBackAsync();
        await using var second = await AcceptAsync();
        _scripted.Stop();
        await SendAsync(second, lastBytes);
        await second.ShutdownAsync();

        var answer = await writing;
        Assert.True(answer.Status == 200, $"{answer}");
        Assert.Single(_other.Seen);
    }

    [Fact]
    public async Task Write_ItsServerIsSilentAfterTls_IsNotSentToIt()
    {
        await using var gateway = await StartAsync("Gateway:AttemptTimeout=00:00:10");
        var writing = Answer.SendAsync(gateway.Public, "POST", "/", "{}");
        await using var connection = await AcceptAsync();

        Assert.False(await ReceivesAsync(connection, HeadersType), "a request was sent before the server's SETTINGS");
        Assert.Equal("b1", (await writing).Text("server"));
    }

    [Theory]
    [InlineData(FirstTaken, false)]
    [InlineData(FirstTaken, true)]
    [InlineData("", false)]
    [InlineData("", true)]
    public async Task Write_ItsServerStopsWithoutHandingItBack_IsNotRepeated(string lastBytes, bool wasHandedBackBefore)
    {
        await using var gateway = await StartAsync();
        var writing = Answer.SendAsync(gateway.Public, "POST", "/", "{}");
        await using var earlier = wasHandedBackBefore ? await HandBackAsync() : null;
        await using var connection = await AcceptAsync();
        _scripted.Stop();
        await SendAsync(connection, Settings);
        Assert.True(await ReceivesAsync(connection, DataType));
        await SendAsync(connection, lastBytes);
        await connection.ShutdownAsync();

        Assert.Equal("unknown", (await writing).Text("outcome"));
        Assert.Empty(_other.Seen);
    }

    private async Task<RunningGateway> StartAsync(params string[] settings)
    {
        _scripted.Start();
        await _other.StartAsync();
        return await ApplicationStub.GatewayAsync(shop,
        [
            $"Gateway:Application:a=https://{_scripted.LocalEndpoint}", $"Gateway:Application:b={_other.Url}",
            .. ApplicationStub.Tls(_secrets), .. settings,
        ]);
    }

    /// <summary>Takes a connection as far as the gateway's SETTINGS.</summary>
    private async Task<SslStream> AcceptAsync()
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = TlsCredentials.Follow(_secrets.Issue("silo"), null, null).Current.Own,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
        };
        var connection = new SslStream(new NetworkStream(await _scripted.AcceptSocketAsync(_deadline.Token), ownsSocket: true));
        await connection.AuthenticateAsServerAsync(options, _deadline.Token);
        await connection.ReadExactlyAsync(new byte["PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".Length], _deadline.Token);
        Assert.True(await ReceivesAsync(connection, SettingsType));
        return connection;
    }

    private async Task<SslStream> HandBackAsync()
    {
        var connection = await AcceptAsync();
        await SendAsync(connection, Settings);
        Assert.True(await ReceivesAsync(connection, DataType));
        await SendAsync(connection, NoneTaken);
        return connection;
    }

    private ValueTask SendAsync(SslStream connection, string hex) => connection.WriteAsync(Convert.FromHexString(hex), _deadline.Token);

    /// <summary>Whether a frame of this type comes before the connection ends.</summary>
    private async Task<bool> ReceivesAsync(SslStream connection, byte type)
    {
        var head = new byte[9];
        while (await connection.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, _deadline.Token) == head.Length)
        {
            await connection.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(head) >> 8], _deadline.Token);
            if (head[3] == type) return true;
        }

        return false;
    }
}
