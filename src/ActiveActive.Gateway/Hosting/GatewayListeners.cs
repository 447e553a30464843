using System.Net.Sockets;
using ActiveActive.Gateway.Admin;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Dashboard;
using ActiveActive.Gateway.Dns;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;

namespace ActiveActive.Gateway.Hosting;

/// <summary>The listeners other than the public one. They borrow its services and stop first.</summary>
internal sealed class GatewayListeners(
    GatewaySettings settings, AdminAddress address, WebApplication admin, WebApplication? dashboard, WebApplication? names)
        : IAsyncDisposable
{
    private bool _isDisposed;

    /// <summary>The admin listener.</summary>
    public WebApplication Admin => admin;

    /// <summary>The dashboard's listener; null when it is switched off.</summary>
    public WebApplication? Dashboard => dashboard;

    /// <summary>The listener for name servers; null when it is switched off.</summary>
    public WebApplication? Names => names;

    /// <summary>Builds them.</summary>
    /// <param name="owner">The services of the public listener.</param>
    public static GatewayListeners Build(IServiceProvider owner)
    {
        var (settings, files) = (owner.GetRequiredService<GatewaySettings>(), owner.GetRequiredService<GatewayFiles>());
        return new GatewayListeners(
            settings, owner.GetRequiredService<AdminAddress>(), AdminListener.Build(owner, settings, files),
            DashboardListener.Build(owner, settings), DnsListener.Build(owner, settings));
    }

    /// <summary>Opens them.</summary>
    /// <exception cref="ConfigurationException">An address cannot be listened on.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await StartAsync(admin, "Gateway:AdminUrl", settings.Gateway.AdminUrl, cancellationToken);
        address.Set(admin.Urls.First());
        if (dashboard is not null) await StartAsync(dashboard, "Gateway:DashboardUrl", settings.Gateway.DashboardUrl, cancellationToken);
        if (names is not null) await StartAsync(names, "Dns:Url", $"port {settings.Dns!.Listener.Port}", cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true)) return;
        foreach (var listener in new[] { names, dashboard, admin }.OfType<WebApplication>())
        {
            // The connections go first. A request that found its services disposed would be answered as a bug, and not be sent again.
            await listener.Services.GetRequiredService<IServer>().StopAsync(new CancellationToken(canceled: true));
            await listener.DisposeAsync();
        }
    }

    /// <summary>Opens one.</summary>
    /// <exception cref="ConfigurationException">Its address cannot be listened on.</exception>
    public static async Task StartAsync(WebApplication app, string key, string url, CancellationToken cancellationToken)
    {
        try
        {
            await app.StartAsync(cancellationToken);
        }
        catch (Exception error) when (ListenFailure.Explain(error) is { } remedy)
        {
            throw new ConfigurationException(key, url, remedy);
        }
    }
}

/// <summary>Recognises the ways a listener fails for reasons outside this program.</summary>
internal static class ListenFailure
{
    /// <summary>The remedy; null for an unrecognised failure, which keeps its stack trace.</summary>
    public static string? Explain(Exception error)
    {
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is AddressInUseException) return "another process is listening there; choose another port.";
            if (cause is SocketException socket)
                return socket.SocketErrorCode switch
                {
                    SocketError.AddressAlreadyInUse => "another process is listening there; choose another port.",
                    SocketError.AddressNotAvailable => "is not an address of this machine.",
                    SocketError.AccessDenied => "this process may not listen there; ports below 1024 are usually reserved.",
                    _ => null,
                };
        }

        return null;
    }
}

/// <summary>Opens and closes the operators' listeners with an application that has its own host.</summary>
internal sealed class OpenListeners(IServiceProvider services, GatewayFiles files) : IHostedLifecycleService, IAsyncDisposable
{
    private GatewayListeners? _listeners;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _listeners = GatewayListeners.Build(services);
        return _listeners.StartAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_listeners is not null) await _listeners.DisposeAsync();
        _listeners = null;
        files.Dispose();
    }

    // The operators' pages stay up as long as the application does.
    public Task StoppedAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
