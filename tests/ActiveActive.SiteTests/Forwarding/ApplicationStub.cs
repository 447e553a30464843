using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Operations;
using ActiveActive.Security;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Security;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActiveActive.Tests.Forwarding;

/// <summary>An application's web server, which answers most requests with what it has received.</summary>
internal sealed class ApplicationStub(string name, string? certificate = null, HttpProtocols protocols = HttpProtocols.Http1AndHttp2)
    : IAsyncDisposable
{
    private readonly int _port = FreePorts.Take();
    private WebApplication? _app;

    public string Url => $"{(certificate is null ? "http" : "https")}://127.0.0.1:{_port}";

    /// <summary>Method and target of each request.</summary>
    public ConcurrentQueue<string> Seen { get; } = new();

    /// <summary>Lets <c>/events</c> and <c>/poll</c> go on.</summary>
    public TaskCompletionSource Release { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Adds services for <see cref="Routes"/>.</summary>
    public Action<IServiceCollection>? Services { get; init; }

    /// <summary>Maps routes in place of the usual answers.</summary>
    public Action<WebApplication>? Routes { get; init; }

    /// <summary>Starts a gateway of site a, and waits for the sites.</summary>
    public static async Task<RunningGateway> GatewayAsync(ShopGateway shop, params string[] settings)
    {
        var gateway = await RunningGateway.StartAsync(shop.Sites, null, settings);
        await gateway.WaitForSitesAsync();
        return gateway;
    }

    /// <summary>Gives a gateway a certificate. The shared silos have none.</summary>
    public static string[] Tls(TestSecrets secrets) =>
        [.. secrets.Settings("gateway"), "Clusters:a:PlainText=true", "Clusters:b:PlainText=true", "Tls:AllowPlainText=Clusters"];

    public static string Digest(byte[] body) => Convert.ToHexString(SHA256.HashData(body));

    public async Task<ApplicationStub> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.ResponseHeaderEncodingSelector = _ => Encoding.UTF8;
            kestrel.Listen(IPAddress.Loopback, _port, listen =>
            {
                listen.Protocols = protocols;
                if (certificate is not null) TlsSettings.Secure(listen, TlsCredentials.Follow(certificate, null, null), ServiceRoles.Any);
            });
        });
        Services?.Invoke(builder.Services.AddKeyedSingleton(nameof(name), name));
        ReusedStreams.AddTo(builder.Services);
        _app = builder.Build();
        _app.UseWebSockets();
        if (Routes is null) _app.Run(ServeAsync);
        else Routes(_app);
        await _app.StartAsync(TestContext.Current.CancellationToken);
        return this;
    }

    /// <summary>Tells its services that it stops, and goes on listening, as a silo does while it hands over.</summary>
    public void BeginToStop() => _app!.Lifetime.StopApplication();

    /// <summary>Stops gracefully; it can be started again.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_app is not { } app) return;
        _app = null;
        Release.TrySetResult();
        await app.StopAsync(CancellationToken.None);
        await app.DisposeAsync();
    }

    private async Task ServeAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        Seen.Enqueue($"{request.Method} {target}");
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body, context.RequestAborted);
        if (target == "/poll") await Release.Task;
        if (target == $"/abort/{name}" || target == "/abort") context.Abort();
        else if (target.StartsWith("/status/", StringComparison.Ordinal)) response.StatusCode = int.Parse(target[8..], provider: null);
        else if (target == "/socket") await EchoAsync(context);
        else if (target == "/events")
        {
            response.ContentType = "text/event-stream";
            await response.WriteAsync("data: first\n", context.RequestAborted);
            await Release.Task;
            await response.WriteAsync("data: last\n", context.RequestAborted);
        }
        else
        {
            response.Headers.SetCookie = new(["one=1", "two=2"]);
            response.Headers.ContentDisposition = "inline; filename=é";
            var told = request.Headers.ToDictionary(h => h.Key.ToLowerInvariant(), h => h.Value.ToString());
            told["server"] = name;
            told["protocol"] = request.Protocol;
            told["body"] = Digest(body.ToArray());
            if (context.Connection.ClientCertificate is { } shown) told["certificate"] = shown.Subject;
            await response.WriteAsJsonAsync(told, context.RequestAborted);
        }
    }

    private static async Task EchoAsync(HttpContext context)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        var buffer = new byte[16].AsMemory();
        var received = await socket.ReceiveAsync(buffer, context.RequestAborted);
        await socket.SendAsync(buffer[..received.Count], received.MessageType, endOfMessage: true, context.RequestAborted);
        await socket.ReceiveAsync(buffer, context.RequestAborted);
    }
}
