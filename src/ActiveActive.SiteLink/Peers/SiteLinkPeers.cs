using Microsoft.Extensions.Hosting;

namespace ActiveActive.SiteLink;

/// <summary>Holds the peers, starts them with the host, and disconnects gracefully on stop.</summary>
internal sealed class SiteLinkPeers : ISiteLink, IHostedLifecycleService
{
    private readonly Dictionary<SiteId, SiteLinkPeer> _peers = [];

    public SiteLinkPeers(LinkContext context, LinkEndpoint endpoint, SiloStop stop)
    {
        stop.On(StopPhase.Link, endpoint.StopAsync);
        IsEnabled = context.Options.ListenUrl.Length > 0;
        if (!IsEnabled) return;
        Site = SiteId.Parse(context.Options.Site);
        foreach (var (site, endpoints) in context.Options.Peers) _peers[SiteId.Parse(site)] = new SiteLinkPeer(
            context, SiteId.Parse(site), endpoints);
    }

    public SiteId Site { get; }

    public bool IsEnabled { get; }

    public IReadOnlyList<ISiteLinkPeer> Peers => [.. _peers.Values.OrderBy(peer => peer.Site)];

    public ISiteLinkPeer GetPeer(SiteId site) => _peers.TryGetValue(site, out var peer)
        ? peer
        : throw new SiteLinkException(
            SiteLinkError.UnknownPeer,
            CallOutcome.NotApplied,
            site,
            IsEnabled ? $"site '{site}' is not a peer of this silo: list its endpoints under SiteLink:Peers:{site}."
            : "the site link is off: set SiteLink:ListenUrl.");

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken)
    {
        foreach (var peer in _peers.Values) peer.Start();
        return Task.CompletedTask;
    }

    Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // Runs after all other services stop, so they can call other sites until then.
    async Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken)
    {
        foreach (var peer in _peers.Values) await peer.DisposeAsync().ConfigureAwait(false);
    }
}
