using ActiveActive.InMemory;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.SiteLink.InMemory;

/// <summary>
/// A silo's end of the link when all sites run in this process: calls travel in memory, through a network that a test may cut.
/// </summary>
internal sealed partial class VolatileLink(
    SiteId site, string name, IReadOnlyCollection<SiteId> peers, VolatileLinks links, HandlerRegistry handlers, TimeProvider time,
    SiteLinkOptions options, ILogger<VolatileLink> logger)
    : ISiteLink, IHostedLifecycleService, IDisposable
{
    private readonly Dictionary<SiteId, VolatilePeer> _peers =
        peers.ToDictionary(peer => peer, peer => new VolatilePeer(site, name, peer, links, options, time));

    private readonly CancellationTokenSource _gone = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The calls that other sites have sent here, and one more until it stops.</summary>
    private int _visits = 1;

    public SiteLinkOptions Options => options;

    /// <summary>Cancelled when its connections would close.</summary>
    public CancellationToken Gone => _gone.Token;

    /// <inheritdoc/>
    public SiteId Site => site;

    /// <inheritdoc/>
    public bool IsEnabled => true;

    /// <inheritdoc/>
    public IReadOnlyList<ISiteLinkPeer> Peers => [.. _peers.Values.OrderBy(peer => peer.Site)];

    /// <summary>Name of the silo.</summary>
    public string Name => name;

    /// <inheritdoc/>
    public ISiteLinkPeer GetPeer(SiteId site) => _peers.TryGetValue(site, out var peer)
        ? peer : throw new SiteLinkException(SiteLinkError.UnknownPeer, CallOutcome.NotApplied, site,
            $"site '{site}' is not a peer of this silo.");

    /// <summary>Handles a call of another site.</summary>
    /// <exception cref="SiteLinkException">The failure that the caller sees.</exception>
    public async Task HandleAsync(
        string handler, SiteLinkRequest request, System.Buffers.IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var found = handlers.FindCall(System.Text.Encoding.ASCII.GetBytes(handler))
            ?? throw new SiteLinkException(
                SiteLinkError.UnknownHandler, CallOutcome.NotApplied, site, $"site {site} has no handler '{handler}'.");
        try
        {
            await found.Handler.HandleAsync(request, response, cancellationToken).ConfigureAwait(false);
        }
        catch (ActiveActiveException error)
        {
            throw new SiteLinkException(SiteLinkError.HandlerFailed, error.Slug, error.Outcome, site, error.Message);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            LogFailed(error, handler);
            throw new SiteLinkException(
                SiteLinkError.HandlerFailed, ErrorSlugs.Internal, CallOutcome.Unknown, site,
                $"handler {handler} failed; the log of {name} says why.");
        }
    }

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken)
    {
        links.Add(this);
        return Task.CompletedTask;
    }

    public async Task DrainAsync(TimeSpan share, CancellationToken cancellationToken)
    {
        links.Remove(this);
        OnVisitEnded();
        await _drained.Task.WaitAsync(options.DrainWithin(share), time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _gone.CancelAsync().ConfigureAwait(false);
    }

    public void Dispose() => _gone.Cancel();

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void OnVisitEnded()
    {
        if (Interlocked.Decrement(ref _visits) <= 0) _drained.TrySetResult();
    }

    /// <summary>A call on its way to a silo and back. A graceful stop waits for it.</summary>
    internal sealed class Visit : IDisposable
    {
        public Visit(VolatileLink silo)
        {
            Silo = silo;
            Interlocked.Increment(ref silo._visits);
        }

        public VolatileLink Silo { get; }

        public void Dispose() => Silo.OnVisitEnded();
    }

    [LoggerMessage(1, LogLevel.Error, "handler {Handler} failed")]
    private partial void LogFailed(Exception error, string handler);
}

/// <summary>The in-process silos of all sites, for the site link to look up. Thread-safe.</summary>
internal sealed class VolatileLinks(VolatileNetworks networks)
{
    private readonly Lock _gate = new();
    private readonly List<VolatileLink> _silos = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The networks between sites.</summary>
    public VolatileNetworks Networks => networks;

    /// <summary>The silo that answers for a site; null when none is there.</summary>
    public VolatileLink? Find(SiteId site)
    {
        lock (_gate) return _silos.Find(silo => silo.Site == site);
    }

    /// <summary>Begins a call to that silo.</summary>
    public VolatileLink.Visit? Visit(SiteId site)
    {
        lock (_gate) return Find(site) is { } silo ? new(silo) : null;
    }

    /// <summary>Registers a silo, unless it is known.</summary>
    public void Add(VolatileLink silo) => Change(silos =>
    {
        if (!silos.Contains(silo)) silos.Add(silo);
    });

    /// <summary>Unregisters a silo.</summary>
    public void Remove(VolatileLink silo) => Change(silos => silos.Remove(silo));

    /// <summary>Completes when a silo of the site can be reached over a network.</summary>
    public async Task WhenReachableAsync(SiteId site, VolatileNetwork network, CancellationToken cancellationToken)
    {
        while (true)
        {
            await network.WhenHealedAsync(cancellationToken).ConfigureAwait(false);
            Task changed;
            lock (_gate)
            {
                if (_silos.Exists(silo => silo.Site == site)) return;
                changed = _changed.Task;
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private void Change(Action<List<VolatileLink>> change)
    {
        TaskCompletionSource changed;
        lock (_gate)
        {
            change(_silos);
            (changed, _changed) = (_changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        changed.SetResult();
    }
}
