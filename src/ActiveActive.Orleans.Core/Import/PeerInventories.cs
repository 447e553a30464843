using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Import;

/// <summary>Learns each other site's <see cref="SiteInventory"/>, so that a new grain does not need that site. Thread-safe.</summary>
internal sealed partial class PeerInventories(
    IServiceProvider services, SiloSettings settings, SharedGrains grains, SiteProviders providers, TimeProvider time,
    ILogger<PeerInventories> logger) : PeerReports<SiteInventory>(SiteInventoryHandler.Name, "inventory", services)
{
    private readonly long _started = time.GetTimestamp();

    /// <inheritdoc/>
    protected override IEnumerable<SiteId> Peers =>
        providers.AreShared && grains.Options.Import == SharingImport.AnySite ? Link.Peers.Select(peer => peer.Site) : [];

    /// <summary>Whether a site has to be asked for a state.</summary>
    public async ValueTask<bool> MayHaveAsync(SiteId site, FormerState state)
    {
        // The sites may be starting together, and a start-up task that is refused stops its silo.
        for (var began = Time.GetTimestamp(); Of(site) is null && Time.GetElapsedTime(began) < Patience
            && Time.GetElapsedTime(_started) < Period;)
            await Task.Delay(FirstPause, Time);
        return Of(site)?.MayHave(state, grains.Of(state.Grain.Type) is null) ?? true;
    }

    /// <inheritdoc/>
    protected override Task RunAsync(CancellationToken stoppingToken) =>
        providers.AreShared ? base.RunAsync(stoppingToken) : Task.WhenAll(settings.Peers.Select(ForgetAsync));

    /// <inheritdoc/>
    protected override ValueTask<SiteInventory?> ReadAsync(ReadOnlyMemory<byte> bytes, bool isKept)
    {
        var inventory = SiteInventory.Decode(bytes.Span);
        if (isKept) inventory.NoDatabases.RemoveWhere(providers.IsDatabase); // that site may have got one too since
        return new(inventory);
    }

    /// <inheritdoc/>
    protected override void OnSilent(SiteId site, string reason) => LogUnknown(logger, site, reason);

    /// <summary>While nothing is shared, that site's store gets records that the inventory does not have.</summary>
    private async Task ForgetAsync(SiteId site)
    {
        try
        {
            await Notes.DeleteNoteAsync(KeyOf(site));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // Every silo tries at every start, and the health check reports the store.
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "Site {Site} has not said which states it has from before they were shared, so every new grain needs it: {Reason} "
        + "If it has none, set Sharing:Import to OwnSite or None")]
    private static partial void LogUnknown(ILogger logger, SiteId site, string reason);
}
