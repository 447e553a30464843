using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace ActiveActive.Silo;

/// <summary>
/// A web server beside the application's. It can listen before that one does, and has none of its middleware, limits or tracing.
/// </summary>
internal sealed class OwnServer : IHttpApplication<HttpContext>, IDisposable
{
    private readonly KestrelServer _server;
    private readonly DefaultHttpContextFactory _contexts;
    private readonly RequestDelegate _serve;

    /// <param name="application">The application's services, for logs and metrics.</param>
    /// <param name="listen">Adds its listeners.</param>
    /// <param name="requests">The services that its requests get.</param>
    /// <param name="serve">Answers them.</param>
    public OwnServer(IServiceProvider application, Action<KestrelServerOptions> listen, IServiceProvider requests, RequestDelegate serve)
    {
        var loggers = application.GetRequiredService<ILoggerFactory>();
        var options = new KestrelServerOptions { ApplicationServices = application, AddServerHeader = false };
        listen(options);
        _server = new(Options.Create(options), new SocketTransportFactory(Options.Create(new SocketTransportOptions()), loggers), loggers);
        _contexts = new(requests);
        _serve = serve;
    }

    public Task StartAsync(CancellationToken cancellationToken) => _server.StartAsync(this, cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => _server.StopAsync(cancellationToken);

    /// <summary>Closes its connections, and returns once its ports are free.</summary>
    public void Dispose() => _server.Dispose();

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => _contexts.Create(contextFeatures);

    public Task ProcessRequestAsync(HttpContext context) => _serve(context);

    public void DisposeContext(HttpContext context, Exception? exception) => _contexts.Dispose(context);
}
