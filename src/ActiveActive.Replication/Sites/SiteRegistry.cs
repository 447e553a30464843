using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// The sites that take part in replication, according to this site's store. A configured site is registered when first seen; after that
/// only an operator removes or re-registers it.
/// </summary>
internal sealed partial class SiteRegistry(
    StoreConnection connection, ReplicationPeers peers, ILocalSiloDetails silo, TimeProvider time, ILogger<SiteRegistry> logger)
{
    private const string Configured = "found in the configuration";
    private const string Followed = "removed at the arbiter";

    /// <summary>Registers the configured sites that the store does not know.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task RegisterConfiguredAsync(CancellationToken cancellationToken)
    {
        // This one last: a backup would take a list of only it for that of a site without peers.
        foreach (var site in peers.All.Append(peers.OwnSite))
        {
            var kept = await connection.Store.RegisterSiteAsync(
                new RegisteredSite(site, true, time.GetUtcNow(), $"{silo.SiloAddress}", Configured), isNew: true, cancellationToken);
            if (!kept.IsRegistered) LogRemoved(logger, site, kept.At, kept.By, kept.Reason);
        }
    }

    /// <summary>Takes removals from the arbiter, for a store that is newer than they are. What an operator has said here stays.</summary>
    public async Task FollowAsync(IReadOnlySet<SiteId> removed, CancellationToken cancellationToken)
    {
        var known = (await ListAsync(cancellationToken)).ToDictionary(site => site.Site);
        foreach (var peer in peers.All)
        {
            var (reason, isIn) = (known.GetValueOrDefault(peer)?.Reason, !removed.Contains(peer));
            if (isIn ? reason == Followed : reason is null or Configured)
                await RecordAsync(
                    new RegisteredSite(peer, isIn, time.GetUtcNow(), $"{silo.SiloAddress}", isIn ? Configured : Followed));
        }
    }

    /// <summary>Every site the store knows, in the order of their ids.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public Task<IReadOnlyList<RegisteredSite>> ListAsync(CancellationToken cancellationToken = default) =>
        connection.Store.ReadSitesAsync(cancellationToken);

    /// <summary>The other registered sites. A store that has lost its record of a configured one has not removed it (G3).</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task<IReadOnlyList<SiteId>> OthersAsync(CancellationToken cancellationToken = default)
    {
        var known = await ListAsync(cancellationToken);
        var forgotten = peers.All.Except(known.Select(s => s.Site));
        return [.. known.Where(s => s.IsRegistered && s.Site != peers.OwnSite).Select(s => s.Site).Concat(forgotten).Order()];
    }

    /// <summary>Removes a site, at the arbiter too: from now on, tombstones are collected without its confirmation.</summary>
    /// <exception cref="ConflictException">It is this site, is not registered, or is needed for strong state.</exception>
    /// <exception cref="ActiveActiveException">The store did not answer; safe to retry.</exception>
    public async Task<RegisteredSite> RemoveAsync(SiteId site, string by, string reason)
    {
        RefuseRemovalOfOwnSite(site, peers.OwnSite);
        if (!(await ListAsync()).Any(s => s.Site == site && (s.IsRegistered || s.Reason == Followed)))
            throw new ConflictException($"site {site} is not registered at site {peers.OwnSite}.");
        if (peers.SiteList is { } list) await list.RemoveAsync(site, by, reason);
        return await RecordAsync(new RegisteredSite(site, false, time.GetUtcNow(), by, reason));
    }

    /// <summary>
    /// Registers a new or returning site and triggers a full comparison with it: its writes under lives that are not over are merged, and
    /// it forgets the rest.
    /// </summary>
    /// <exception cref="ConflictException">A silo does not know it.</exception>
    /// <exception cref="ActiveActiveException">The store did not answer; safe to retry.</exception>
    public async Task<RegisteredSite> RegisterAsync(SiteId site, string by, string reason)
    {
        // No tombstone could be collected any more.
        if (site != peers.OwnSite && !peers.All.Contains(site))
            throw new ConflictException(
                $"site {peers.OwnSite} knows no site {site}: give its silos SiteLink:Peers:{site} and Replication:Hubs:{site} first.");
        if (peers.SiteList is { } list) await list.ReadmitAsync(site);
        var kept = await RecordAsync(new RegisteredSite(site, true, time.GetUtcNow(), by, reason));
        var asked = site == peers.OwnSite ? peers.All : peers.All.Where(peer => peer == site);
        await Task.WhenAll(
            asked.SelectMany(
                peer => Enumerable.Range(0, connection.Keys.Count).Select(
                    partition => connection.Store.Inbox.AskForStateAsync(partition, peer))));
        return kept;
    }

    /// <exception cref="ConflictException">The site is the one that was asked to remove it.</exception>
    public static void RefuseRemovalOfOwnSite(SiteId site, SiteId own)
    {
        if (site == own) throw new ConflictException($"site {site} cannot remove itself: remove it from the other sites, and stop it.");
    }

    private async Task<RegisteredSite> RecordAsync(RegisteredSite site)
    {
        var kept = await connection.Store.RegisterSiteAsync(site, isNew: false);
        LogRecorded(logger, site.Site, site.IsRegistered ? "registered" : "removed", site.By, site.Reason);
        return kept;
    }

    [LoggerMessage(1, LogLevel.Warning,
        "site {Site} is configured and was removed at {At} by {By}: {Reason}. Register it again before it writes")]
    private static partial void LogRemoved(ILogger logger, SiteId site, DateTimeOffset at, string by, string reason);

    [LoggerMessage(2, LogLevel.Information, "site {Site} was {Act} by {By}: {Reason}")]
    private static partial void LogRecorded(ILogger logger, SiteId site, string act, string by, string reason);
}

/// <summary>Serializer contract of what the store keeps of a site.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(RegisteredSite))]
internal sealed partial class SiteRegistryJson : JsonSerializerContext;
