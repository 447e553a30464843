using ActiveActive.Operations;

namespace ActiveActive.Gateway.Hosting;

/// <summary>
/// A program that is only a gateway, to be run by <see cref="HostProgram"/>; an existing web application uses
/// <c>AddActiveActiveGateway</c> instead. The public, admin and dashboard listeners are separate web applications, each with its own
/// endpoint table, so no routing mistake can expose an admin endpoint to the public.
/// </summary>
/// <remarks>Lifecycle: <see cref="Build"/> reads and validates the configuration and touches only the key file and the data folder;
/// <see cref="StartAsync"/> connects to the clusters in the background and opens the listeners; an unreachable cluster causes no delay.
/// Disposal stops what still runs.</remarks>
public sealed class GatewayHost : IAsyncDisposable
{
    private readonly GatewayFiles _files;
    private readonly GatewayListeners _listeners;

    private GatewayHost(WebApplication open, GatewayFiles files, GatewayListeners listeners)
    {
        Public = open;
        Calls = open.MapCalls();
        _files = files;
        _listeners = listeners;
    }

    /// <summary>The settings, for <c>--help</c>.</summary>
    public static HostHelp Help => GatewaySettings.Help;

    /// <summary>Where to map endpoints that call grains, as with <c>MapActiveActiveGateway</c>.</summary>
    public RouteGroupBuilder Calls { get; }

    /// <summary>The public listener, whose container owns what the listeners share.</summary>
    public WebApplication Public { get; }

    /// <summary>The admin listener.</summary>
    internal WebApplication Admin => _listeners.Admin;

    /// <summary>The dashboard's listener; null when it is switched off.</summary>
    internal WebApplication? Dashboard => _listeners.Dashboard;

    /// <summary>The listener for name servers; null when it is switched off.</summary>
    internal WebApplication? Names => _listeners.Names;

    /// <summary>Builds a gateway from <c>appsettings.json</c>, environment and command line.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="configure">Registers the application's services.</param>
    /// <param name="connect">How to reach the cluster of a site; through its membership database by default.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static GatewayHost Build(
        string[] args, Action<WebApplicationBuilder>? configure = null, Action<SiteId, IClientBuilder>? connect = null)
    {
        var builder = HostProgram.CreateBuilder(args);
        var settings = GatewaySettings.Read(builder.Configuration);
        var files = GatewayFiles.Open(settings);
        builder.AddGateway(settings, files, connect);
        configure?.Invoke(builder);
        var open = builder.Build();
        open.UseGateway();
        return new GatewayHost(open, files, GatewayListeners.Build(open.Services));
    }

    /// <summary>Starts, and runs until the process is told to stop.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        await Public.WaitForShutdownAsync(cancellationToken);
    }

    /// <summary>Starts.</summary>
    /// <exception cref="ConfigurationException">An address cannot be listened on.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var url = Public.Services.GetRequiredService<GatewaySettings>().Gateway.PublicUrl;
        await GatewayListeners.StartAsync(Public, "Gateway:PublicUrl", url, cancellationToken);
        await _listeners.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // Dispose the borrowers before the owner.
        await _listeners.DisposeAsync();
        await Public.DisposeAsync();
        _files.Dispose();
    }
}
