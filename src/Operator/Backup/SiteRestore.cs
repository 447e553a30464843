using ActiveActive.Arbitration;
using ActiveActive.Client.World;
using ActiveActive.Store;

namespace ActiveActive.Operator.Backup;

/// <summary>Writes a backup into the empty store of a site, while no silo runs.</summary>
/// <param name="site">The site.</param>
/// <param name="stores">The site's store, and any others that must also be empty.</param>
/// <param name="serviceId">Constant for the life of the data.</param>
/// <param name="arbiter">Receives the groups of strong state; null to omit them.</param>
/// <param name="time">The clock.</param>
internal sealed class SiteRestore(
    SiteId site, IReadOnlyList<(SiteId Site, string Connection)> stores, string serviceId, IArbiter? arbiter, TimeProvider time)
{
    private const int StatesAtOnce = 64;
    private long _count;

    /// <summary>Its progress.</summary>
    public string Progress => $"{_count:N0} states";

    /// <summary>Restores. Safe to rerun after any failure.</summary>
    /// <param name="backup">The backup's header.</param>
    /// <param name="records">What it holds.</param>
    /// <param name="cancellationToken">Cancels it: the store stays closed until a rerun.</param>
    /// <exception cref="ActiveActiveException">A store is not empty, or a store or the arbiter does not respond.</exception>
    public async Task<long> RunAsync(BackupHeader backup, IAsyncEnumerable<BackupRecord> records, CancellationToken cancellationToken)
    {
        if (backup.ServiceId != serviceId)
            throw new UsageException($"it is a backup of service '{backup.ServiceId}', not of '{serviceId}': see --service-id.");
        foreach (var (other, connection) in stores)
            await RequireEmptyAsync(other, connection, other == site ? backup.Id : null, cancellationToken).ConfigureAwait(false);
        var own = new SiteStore(stores.First(s => s.Site == site).Connection, serviceId);
        await using var states = await own.OpenSiteStatesAsync().ConfigureAwait(false);
        await using var replicated = await own.BeginRestoreAsync(backup.Id, time, cancellationToken).ConfigureAwait(false);
        await using var strongStore = arbiter is null || backup.Groups == 0 ? null : own.OpenStrong(site, backup.Groups, arbiter);
        var strong = strongStore is null
            ? null : await StrongRestore.BeginAsync(strongStore, arbiter!, site, backup, time, cancellationToken).ConfigureAwait(false);

        var waiting = new List<Task>();
        await foreach (var record in records.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            _count++;
            if (record.Part == BackupPart.Replicated) await replicated.WriteAsync(record, cancellationToken).ConfigureAwait(false);
            else if (record.Part == BackupPart.Site) waiting.Add(states.RestoreAsync(record));
            else if (strong is not null) await strong.WriteAsync(record, cancellationToken).ConfigureAwait(false);
            if (waiting.Count < StatesAtOnce) continue;
            await Task.WhenAll(waiting).ConfigureAwait(false);
            waiting.Clear();
        }

        await Task.WhenAll(waiting).ConfigureAwait(false);
        if (strong is not null) await strong.FinishAsync([.. stores.Select(s => s.Site)], cancellationToken).ConfigureAwait(false);
        await replicated.FinishAsync(cancellationToken).ConfigureAwait(false);
        return _count;
    }

    /// <summary>Existing data would be merged with the backup, or lost.</summary>
    private async Task RequireEmptyAsync(SiteId other, string connection, string? restored, CancellationToken cancellationToken)
    {
        if (!await new SiteStore(connection, serviceId).IsEmptyAsync(restored, cancellationToken).ConfigureAwait(false))
            throw new ConflictException(
                $"the store of site {other} is not empty. A restore needs an empty installation: stop all silos, empty every site's store "
                + "and the arbiter, and try again.");
    }
}
