using System.Diagnostics;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActiveActive.Silo;

/// <summary>Serves the <see cref="SiloPages"/> of a generic host, from the end of its start, as a web application's server would.</summary>
internal sealed class PagesServer(SiloSettings settings, SiloPages pages, StartingProbes starting, IServiceProvider services)
    : IHostedLifecycleService, IDisposable
{
    private OwnServer? _server;

    public static void AddTo(IServiceCollection services)
    {
        // Listeners with TLS need services that only this call registers. The server itself stays the application's choice.
        var web = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        var before = web.Services.Count;
        web.WebHost.UseKestrelCore();
        services.TryAdd(web.Services.Skip(before).Where(service => service.ServiceType != typeof(IServer)));
        services.TryAddSingleton(_ => new DiagnosticListener("Microsoft.AspNetCore"));
        services.AddRouting().AddSingleton<PagesServer>().AddHostedService(provider => provider.GetRequiredService<PagesServer>());
    }

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        var serve = pages.Build(services);
        starting.Dispose();
        _server = new(services, kestrel => SiloPages.Listen(kestrel, settings), services, serve);
        return _server.StartAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => _server?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _server?.Dispose();
}
