using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Operator.Backup;

/// <summary>Copies all grain state of a site while its silos keep running.</summary>
/// <param name="site">The site.</param>
/// <param name="connection">Its store.</param>
/// <param name="serviceId">Constant for the life of the data.</param>
/// <param name="arbiter">Records who owns strong state; null to omit it.</param>
/// <param name="time">The clock.</param>
internal sealed class SiteBackup(SiteId site, string connection, string serviceId, IArbiter? arbiter, TimeProvider time)
{
    private BackupWriter? _writer;

    /// <summary>Its progress.</summary>
    public string Progress => _writer is { } writer ? $"{writer.Count:N0} states, {writer.Bytes / 1e6:N0} MB" : "connecting";

    /// <summary>Copies.</summary>
    /// <returns>The backup's metadata, and the states that were corrupt in the store and are left out.</returns>
    /// <exception cref="ActiveActiveException">The store or the arbiter does not respond, or the store is missing data.</exception>
    public async Task<(BackupHeader Header, BackupSummary Summary, IReadOnlyList<string> Damaged)> SaveAsync(
        Stream stream, CancellationToken cancellationToken)
    {
        var store = new SiteStore(connection, serviceId);
        await using var strong = await store.InspectStrongAsync(mayFence: false, cancellationToken).ConfigureAwait(false);
        var replicated = await store.InspectReplicatedAsync(cancellationToken).ConfigureAwait(false);
        await using var session = replicated.Session;
        await using var states = await store.OpenSiteStatesAsync().ConfigureAwait(false);
        var (groups, epoch) = arbiter is null
            ? default : await StrongBackup.LookAsync(arbiter, site, cancellationToken).ConfigureAwait(false);
        var header = new BackupHeader
        {
            Id = Guid.NewGuid().ToString("N"), ServiceId = serviceId, Site = site.Value, BeganAt = time.GetUtcNow(), Groups = groups,
            Epoch = epoch.Value,
        };
        using var writer = _writer = await BackupWriter.CreateAsync(stream, header, cancellationToken).ConfigureAwait(false);
        // Strong state last, so the backup never has a cart emptied by an order without that order.
        await states.SaveAsync(writer, cancellationToken).ConfigureAwait(false);
        var damaged = await ReplicatedBackup.SaveAsync(replicated, serviceId, writer, cancellationToken).ConfigureAwait(false);
        if (arbiter is not null)
            await StrongBackup.SaveAsync(strong, site, arbiter, writer, time, cancellationToken).ConfigureAwait(false);
        return (header, await writer.CompleteAsync(time.GetUtcNow(), cancellationToken).ConfigureAwait(false), damaged);
    }
}
