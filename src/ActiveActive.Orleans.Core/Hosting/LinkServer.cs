using System.Diagnostics;
using ActiveActive.Operations;
using ActiveActive.SiteLink;
using ActiveActive.SiteLink.InMemory;
using Grpc.AspNetCore.Server.Model;
using Microsoft.Extensions.Options;

namespace ActiveActive.Silo;

/// <summary>
/// Opens the site link as soon as the silo runs. The application's own server starts only after its hosted services, which may call grains
/// in the other site: two sites that start together would wait for each other.
/// </summary>
internal sealed class LinkServer : IHostedService, IDisposable
{
    private readonly IHostedLifecycleService _link;
    private readonly ServiceProvider? _calls;
    private readonly OwnServer? _server;
    private readonly Lock _gate = new();
    private Task? _started;

    private LinkServer(IServiceProvider services)
    {
        _link = (IHostedLifecycleService?)services.GetService<VolatileLink>() ?? services.GetRequiredService<SiteLinkPeers>();
        if (_link is not SiteLinkPeers { IsEnabled: true }) return;
        _calls = BuildCalls(services);
        var serve = new ApplicationBuilder(_calls).UseRouting().UseEndpoints(routes => routes.MapGrpcService<LinkEndpoint>()).Build();
        var listener = ActivatorUtilities.CreateInstance<LinkListener>(services);
        _server = new(services, listener.Configure, _calls, ReusedStreams.Before(serve));
    }

    /// <summary>Takes the link off the application's server. Call it after the silo has been added.</summary>
    public static void AddTo(IServiceCollection services)
    {
        foreach (var part in services.Where(IsForApplicationsServer).ToArray()) services.Remove(part);
        services.AddSingleton(provider => new LinkServer(provider)).AddHostedService(provider => provider.GetRequiredService<LinkServer>());
    }

    /// <summary>Safe to call again: <see cref="EarlyCalls"/> may need the link while the silo is still starting.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        lock (_gate) return _started ??= OpenAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => _server?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public void Dispose()
    {
        _server?.Dispose();
        _calls?.Dispose();
    }

    private static bool IsForApplicationsServer(ServiceDescriptor service) =>
        service.RegisteredClass() == typeof(LinkListener) || service.RegisteredClass() == typeof(LinkListenerFilter);

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        if (_server is not null) await _server.StartAsync(cancellationToken);
        // By itself it would dial only once the application has started.
        await _link.StartedAsync(cancellationToken);
    }

    /// <summary>In the application's container, its gRPC interceptors and options would apply to the link too.</summary>
    private static ServiceProvider BuildCalls(IServiceProvider application)
    {
        var services = new ServiceCollection()
            .AddSingleton(application.GetRequiredService<ILoggerFactory>()).AddLogging().AddMetrics().AddRouting()
            .AddSingleton(_ => new DiagnosticListener(nameof(LinkServer)))
            .AddSingleton(application.GetRequiredService<LinkEndpoint>())
            .AddSingleton<IServiceMethodProvider<LinkEndpoint>, LinkMethodProvider>();
        var largest = LinkMethods.MaxMessageBytes(application.GetRequiredService<IOptions<SiteLinkOptions>>().Value);
        services.AddGrpc(grpc => (grpc.MaxSendMessageSize, grpc.MaxReceiveMessageSize) = (null, largest));
        return services.BuildServiceProvider();
    }
}
