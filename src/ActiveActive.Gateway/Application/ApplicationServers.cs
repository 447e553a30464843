using ActiveActive.Gateway.Application.Core;
using ActiveActive.Gateway.Hosting;

namespace ActiveActive.Gateway.Application;

/// <summary>The application's web servers in all sites, and which of them are avoided. Thread-safe.</summary>
internal sealed partial class ApplicationServers(GatewaySettings settings, TimeProvider time, ILogger<ApplicationServers> logger)
    : IDisposable
{
    private readonly ILogger _logger = logger;
    private readonly long _origin = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly ServerChoice _choice = new([.. settings.Application.Select(server => server.Site)]);
    private readonly HashSet<SiteId> _sites = [.. settings.Application.Select(server => server.Site)];
    private readonly ApplicationServer[] _servers =
        [.. settings.Application.Select(address => new ApplicationServer(address, settings.Gateway, settings.Tls.Own, time))];

    /// <summary>Site and place in its list. An address would differ from gateway to gateway, and is not for callers.</summary>
    private readonly string[] _names =
        [.. settings.Application.Select((one, at) => $"{one.Site}.{settings.Application.Take(at).Count(other => other.Site == one.Site)}")];

    private bool _hasMetUnknownOwner;

    public ApplicationServer this[int number] => _servers[number];

    /// <summary>What all gateways call a server.</summary>
    public string NameOf(int number) => _names[number];

    /// <summary>The number of the server with a name; null if there is none.</summary>
    public int? Find(string? name) => name is not null && Array.IndexOf(_names, name) is >= 0 and var number ? number : null;

    /// <summary>Logs that a connection names a server which this gateway lacks. Only once: anybody can make up a name.</summary>
    public void NoteUnknownOwner(string name)
    {
        if (!Interlocked.Exchange(ref _hasMetUnknownOwner, true)) LogUnknownOwner(name);
    }

    /// <summary>Whether a site has any.</summary>
    public bool AreIn(SiteId site) => _sites.Contains(site);

    /// <summary>See <see cref="ServerChoice.Begin"/>.</summary>
    public ChosenServer? Begin(IReadOnlyList<SiteId> order, IReadOnlyCollection<int> tried, ServerWish wish)
    {
        lock (_gate) return _choice.Begin(order, tried, time.GetElapsedTime(_origin), wish);
    }

    /// <summary>See <see cref="ServerChoice.End"/>.</summary>
    public void End(int number, bool? isAnswered, string failure)
    {
        lock (_gate)
            if (!_choice.End(number, isAnswered, time.GetElapsedTime(_origin))) return;
        var (site, url) = _servers[number].Address;
        if (isAnswered == true) LogBack(url, site);
        else LogAvoided(url, site, failure);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var server in _servers) server.Dispose();
    }

    [LoggerMessage(1, LogLevel.Warning, "the application's server {Server} in site {Site} is avoided: {Failure}")]
    private partial void LogAvoided(Uri server, SiteId site, string failure);

    [LoggerMessage(2, LogLevel.Information, "the application's server {Server} in site {Site} answers again")]
    private partial void LogBack(Uri server, SiteId site);

    [LoggerMessage(
        3, LogLevel.Warning,
        "a SignalR connection is in the server {Name}, which Gateway:Application lacks here. List each server in all gateways, in the "
        + "same order; with the Helm chart, set application.routesPerPod")]
    private partial void LogUnknownOwner(string name);
}
