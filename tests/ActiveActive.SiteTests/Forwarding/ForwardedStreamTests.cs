using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Security;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace ActiveActive.Tests.Forwarding;

/// <summary>T9: uploads, streams and upgrades behave as they do without a gateway.</summary>
[Collection<OnShopGateway>]
public sealed class ForwardedStreamTests(ShopGateway shop) : IDisposable
{
    private const int AboveKestrelsLimit = 31_000_000;

    private readonly TestSecrets _secrets = new();
    private readonly TaskCompletionSource _reading = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _goOn = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _paused;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _secrets.Dispose();

    [Theory]
    [InlineData(false, "/read", 413)]
    [InlineData(true, "/read", 413)]
    [InlineData(false, "/refuse", 401)]
    [InlineData(true, "/refuse", 401)]
    public async Task Upload_IsAnsweredBeforeItsEnd_GetsThatAnswer(bool isTls, string path, int status)
    {
        await using var server = await StartAsync(isTls);
        await using var gateway = await ApplicationStub.GatewayAsync(shop, Settings(server));
        using var caller = new TcpClient();
        await caller.ConnectAsync(IPAddress.Loopback, gateway.Public.BaseAddress!.Port, Stop);
        var head = Encoding.ASCII.GetBytes($"POST {path} HTTP/1.1\r\nHost: app\r\nContent-Length: {AboveKestrelsLimit}\r\n\r\n");

        var sending = caller.GetStream().WriteAsync((byte[])[.. head, .. new byte[AboveKestrelsLimit]], Stop).AsTask();

        using var response = new StreamReader(caller.GetStream());
        Assert.StartsWith($"HTTP/1.1 {status}", await response.ReadLineAsync(Stop), StringComparison.Ordinal);
        caller.Close();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task Uploads_ThatTheServerDoesNotRead_HoldUpNoOtherRequest()
    {
        await using var server = await StartAsync(isTls: true);
        await using var gateway = await ApplicationStub.GatewayAsync(shop, Settings(server));

        var slow = Task.WhenAll(Enumerable.Range(0, 3).Select(_ => UploadAsync(gateway, "/pause")));
        await Until.TrueAsync("the uploads to arrive", () => Volatile.Read(ref _paused) == 3);

        Assert.Equal(HttpStatusCode.OK, await UploadAsync(gateway, "/read"));
        Assert.Equal(200, (await Answer.SendAsync(gateway.Public, "POST", "/read", "{}")).Status);
        _goOn.SetResult();
        Assert.All(await slow, status => Assert.Equal(HttpStatusCode.OK, status));
    }

    [Fact]
    public async Task Upload_IsNotReadForLongerThanTheCallTimeout_Succeeds()
    {
        await using var server = await StartAsync(isTls: false);
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, [.. Settings(server), "Gateway:AttemptTimeout=1s", "Gateway:CallTimeout=1s"]);

        // On a busy machine, connecting may take longer than the timeout.
        var upload = Until.AnswerAsync(
            "a connection", () => UploadAsync(gateway, "/pause"), status => status != HttpStatusCode.ServiceUnavailable);
        await _reading.Task.WaitAsync(LastResort.Limit, Stop);
        // The kernel keeps this time.
        using var pause = new CancellationTokenSource(TimeSpan.FromSeconds(2.5));
        await using var end = pause.Token.Register(_goOn.SetResult);

        Assert.Equal(HttpStatusCode.OK, await upload);
    }

    [Fact]
    public async Task WebSocket_ItsHostVanishesWithBytesUnderWay_IsEnded()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux tells what is unacknowledged.");
        await using var server = await StartAsync(isTls: false);
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, [.. Settings(server), "Gateway:AttemptTimeout=1s", "Gateway:CallTimeout=1s"]);
        // On a busy machine, connecting may take longer than the timeout.
        using var socket = await Until.AnswerAsync("a connection", ConnectAsync, one => one.State == WebSocketState.Open);
        await _reading.Task.WaitAsync(LastResort.Limit, Stop);

        await socket.SendAsync(new byte[1], WebSocketMessageType.Binary, endOfMessage: true, Stop);

        await Assert.ThrowsAsync<WebSocketException>(() => socket.ReceiveAsync(new byte[8], Stop).WaitAsync(LastResort.Limit, Stop));
        _goOn.SetResult();

        async Task<ClientWebSocket> ConnectAsync()
        {
            var one = new ClientWebSocket();
            await one.ConnectAsync(new Uri($"ws://{gateway.Public.BaseAddress!.Authority}/vanish"), Stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return one;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task GrpcCall_StreamsBothWays_AndEndsWithItsTrailers(bool isTls)
    {
        await using var server = await StartAsync(isTls, HttpProtocols.Http2);
        await using var gateway = await ApplicationStub.GatewayAsync(shop, [.. Settings(server), "Gateway:PublicUrl=https://127.0.0.1:0"]);
        using var http = _secrets.Http($"{gateway.Public.BaseAddress}");
        var talk = new Pipe();
        using var request = Grpc("/echo", new Flushed(talk.Reader));

        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Stop);

        using var heard = new StreamReader(await response.Content.ReadAsStreamAsync(Stop));
        foreach (var word in (string[])["one", "two"])
        {
            await talk.Writer.WriteAsync(Encoding.ASCII.GetBytes($"{word}\n"), Stop);
            Assert.Equal(word, await heard.ReadLineAsync(Stop));
        }

        await talk.Writer.CompleteAsync();
        Assert.Null(await heard.ReadLineAsync(Stop));
        Assert.Equal(["0"], response.TrailingHeaders.GetValues("grpc-status"));
        using var unary = Grpc("/echo", new StringContent("three"));
        Assert.Equal("three", await (await http.SendAsync(unary, Stop)).Content.ReadAsStringAsync(Stop));
    }

    [Fact]
    public async Task Stop_WithARequestAndAWebSocketOverHttp2_WaitsOnlyForTheRequest()
    {
        await using var server = await StartAsync(isTls: true);
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, [.. Settings(server), "Gateway:PublicUrl=https://127.0.0.1:0", "Gateway:ShutdownTimeout=5m"]);
        using var http = _secrets.Http($"{gateway.Public.BaseAddress}");
        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = HttpVersion.Version20;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        await socket.ConnectAsync(new Uri($"wss://{http.BaseAddress!.Authority}/socket"), http, Stop);
        Assert.Equal(1, (await socket.ReceiveAsync(new byte[8], Stop)).Count);
        var request = Answer.SendAsync(http, "POST", "/pause", "{}");
        await _reading.Task.WaitAsync(LastResort.Limit, Stop);

        var stopping = gateway.Host.Public.StopAsync(Stop);

        await Assert.ThrowsAsync<WebSocketException>(() => socket.ReceiveAsync(new byte[8], Stop).WaitAsync(LastResort.Limit, Stop));
        _goOn.SetResult();
        Assert.Equal(200, (await request).Status);
        await stopping.WaitAsync(LastResort.Limit, Stop);
    }

    private static HttpRequestMessage Grpc(string path, HttpContent content)
    {
        content.Headers.ContentType = new("application/grpc");
        return new(HttpMethod.Post, path)
        {
            Content = content, Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }

    /// <summary>Demands a time to live that no packet has. The kernel then acknowledges nothing on this socket.</summary>
    /// <remarks>A packet filter would do the same, but newer kernels let only root put one on a TCP socket.</remarks>
    private static void DropAllPackets(Socket socket)
    {
        const int MinimumTimeToLive = 21;
        socket.SetRawSocketOption((int)SocketOptionLevel.IP, MinimumTimeToLive, BitConverter.GetBytes(255));
    }

    private static async Task<HttpStatusCode> UploadAsync(RunningGateway gateway, string path)
    {
        using var content = new ByteArrayContent(new byte[20_000_000]);
        using var response = await gateway.Public.PostAsync(path, content, Stop);
        return response.StatusCode;
    }

    private string[] Settings(ApplicationStub server) => [$"Gateway:Application:a={server.Url}", .. ApplicationStub.Tls(_secrets)];

    private Task<ApplicationStub> StartAsync(bool isTls, HttpProtocols protocols = HttpProtocols.Http1AndHttp2) =>
        new ApplicationStub("a1", isTls ? _secrets.Issue("silo") : null, protocols) { Routes = Map }.StartAsync();

    private void Map(WebApplication app)
    {
        app.MapPost("/refuse", () => Results.Unauthorized());
        app.MapPost("/read", (HttpRequest request) => request.Body.CopyToAsync(Stream.Null));
        app.MapPost("/pause", async (HttpRequest request) =>
        {
            Interlocked.Increment(ref _paused);
            _reading.TrySetResult();
            await _goOn.Task.WaitAsync(request.HttpContext.RequestAborted);
            await request.Body.CopyToAsync(Stream.Null);
        });
        app.MapPost("/echo", async context =>
        {
            context.Features.GetRequiredFeature<IHttpMinRequestBodyDataRateFeature>().MinDataRate = null;
            await context.Response.Body.FlushAsync();
            await context.Request.Body.CopyToAsync(context.Response.Body);
            context.Response.AppendTrailer("grpc-status", "0");
        });
        app.MapGet("/socket", async context =>
        {
            using var socket = await context.WebSockets.AcceptWebSocketAsync();
            await socket.SendAsync(new byte[1], WebSocketMessageType.Binary, endOfMessage: true, context.RequestAborted);
            await socket.ReceiveAsync(new byte[1], context.RequestAborted);
        });
        app.MapGet("/vanish", async context =>
        {
            using var socket = await context.WebSockets.AcceptWebSocketAsync();
            DropAllPackets(context.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
            _reading.SetResult();
            await _goOn.Task;
            context.Abort();
        });
    }

    /// <summary>Sends the head, and then each part, at once.</summary>
    private sealed class Flushed(PipeReader parts) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.FlushAsync();
            await parts.CopyToAsync(PipeWriter.Create(stream, new(leaveOpen: true)));
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
