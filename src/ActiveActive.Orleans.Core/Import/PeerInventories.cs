using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.SiteLink;
using ActiveActive.Store;

namespace ActiveActive.Silo.Import;

/// <summary>
/// Learns each other site's <see cref="SiteInventory"/> and keeps it in this site's store, so that a new grain does not need that site.
/// Thread-safe.
/// </summary>
internal sealed partial class PeerInventories(
    IServiceProvider services, SiloSettings settings, SharedGrains grains, SiteProviders providers, TimeProvider time,
    ILogger<PeerInventories> logger) : BackgroundService
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>It changes only when that site is deployed with other providers or settings, or is restored.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<SiteId, SiteInventory> _known = new();
    private readonly long _started = time.GetTimestamp();

    /// <summary>Whether there is nothing more to learn before another site may be lost.</summary>
    public bool AreKnown => Peers.All(_known.ContainsKey);

    private ISiteLink Link => services.GetRequiredService<ISiteLink>();

    private IEnumerable<SiteId> Peers =>
        providers.AreShared && grains.Options.Import == SharingImport.AnySite ? Link.Peers.Select(peer => peer.Site) : [];

    /// <summary>Whether a site has to be asked for a state.</summary>
    public async ValueTask<bool> MayHaveAsync(SiteId site, FormerState state)
    {
        // The sites may be starting together, and a start-up task that is refused stops its silo.
        for (var began = time.GetTimestamp(); !_known.ContainsKey(site) && time.GetElapsedTime(began) < Patience
            && time.GetElapsedTime(_started) < Period;)
            await Task.Delay(FirstPause, time);
        return !_known.TryGetValue(site, out var inventory) || inventory.MayHave(state, grains.Of(state.Grain.Type) is null);
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(providers.AreShared ? Peers.Select(site => FollowAsync(site, stoppingToken)) : settings.Peers.Select(ForgetAsync));

    private string KeyOf(SiteId site) => $"{settings.Silo.ServiceId}/import/inventory/{site}";

    /// <summary>While nothing is shared, that site's store gets records that the inventory does not have.</summary>
    private async Task ForgetAsync(SiteId site)
    {
        try
        {
            await services.GetRequiredService<ISiteNotes>().DeleteNoteAsync(KeyOf(site));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // Every silo tries at every start, and the health check reports the store.
        }
    }

    private async Task FollowAsync(SiteId site, CancellationToken stopping)
    {
        for (var failures = 0; !stopping.IsCancellationRequested;)
        {
            try
            {
                await LearnAsync(site);
                failures = 0;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                if (++failures == 60 && !_known.ContainsKey(site)) LogUnknown(logger, site, error.Message);
            }

            await Task.Delay(failures switch { 0 => Period, < 20 => FirstPause * failures, _ => RetryPause }, time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LearnAsync(SiteId site)
    {
        var store = services.GetRequiredService<ISiteNotes>();
        var key = KeyOf(site);
        try
        {
            var answer = await Link.GetPeer(site).CallAsync(SiteInventoryHandler.Name, ReadOnlyMemory<byte>.Empty, Patience);
            var inventory = SiteInventory.Decode(answer.Span);
            await store.WriteNoteAsync(key, "", answer);
            _known[site] = inventory;
        }
        catch (ActiveActiveException) when (!_known.ContainsKey(site))
        {
            if (await store.ReadNoteAsync(key, "") is not { } kept) throw;
            var inventory = SiteInventory.Decode(kept);
            inventory.NoDatabases.RemoveWhere(providers.IsDatabase); // that site may have got one too since
            _known[site] = inventory;
            throw;
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "Site {Site} has not said which states it has from before they were shared, so every new grain needs it: {Reason} "
        + "If it has none, set Sharing:Import to OwnSite or None")]
    private static partial void LogUnknown(ILogger logger, SiteId site, string reason);
}
