using ActiveActive.Arbitration;
using ActiveActive.Client.World;
using ActiveActive.Operator.Stores;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Operator.Backup;

/// <summary>Writes a backup into the empty store of a site, while no silo runs.</summary>
/// <param name="site">The site.</param>
/// <param name="stores">The site's stores, and those of other sites, which must also be empty.</param>
/// <param name="arbiter">Receives the groups of strong state; null to omit them.</param>
/// <param name="time">The clock.</param>
internal sealed class SiteRestore(SiteId site, IReadOnlyList<StoreSet> stores, IArbiter? arbiter, TimeProvider time)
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
        var own = await PrepareAsync(backup, cancellationToken).ConfigureAwait(false);
        await using var states = await own[0].OpenSiteStatesAsync().ConfigureAwait(false);
        await using var replicated = new OpenStores<ReplicatedRestore>(
            number => own[number].BeginRestoreAsync(backup.Id, time, cancellationToken), restore => restore);
        foreach (var number in own.Used) await replicated.OpenAsync(number).ConfigureAwait(false);
        await NoteAsync(own, backup, cancellationToken).ConfigureAwait(false);
        await using var strongStore = arbiter is null || backup.Groups == 0 ? null : own.OpenStrong(backup.Groups, arbiter);
        var strong = strongStore is null
            ? null : await StrongRestore.BeginAsync(strongStore, arbiter!, site, backup, time, cancellationToken).ConfigureAwait(false);

        var waiting = new List<Task>();
        await foreach (var record in records.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            if (record.Part == BackupPart.Replicated)
                await replicated.All[own.StoreOf(record.Section)].WriteAsync(record, cancellationToken).ConfigureAwait(false);
            else if (record.Part == BackupPart.Site) waiting.Add(states.RestoreAsync(record));
            else if (strong is not null) await strong.WriteAsync(record, cancellationToken).ConfigureAwait(false);
            else continue;
            _count++;
            if (waiting.Count < StatesAtOnce) continue;
            await Task.WhenAll(waiting).ConfigureAwait(false);
            waiting.Clear();
        }

        await Task.WhenAll(waiting).ConfigureAwait(false);
        if (strong is not null) await strong.FinishAsync([.. stores.Select(s => s.Site)], cancellationToken).ConfigureAwait(false);
        if (backup.Unfilled > 0)
            await own[0].UseAsync(
                data => data.Notes.RegisterAsync(Register.Layout, LayoutNotes.Incomplete, backup.Id, isNew: false, cancellationToken),
                cancellationToken).ConfigureAwait(false);
        var bond = $"{Guid.NewGuid():N}";
        foreach (var number in own.Used)
            bond = await own[number].UseAsync(
                data => data.Notes.RegisterAsync(Register.Layout, LayoutNotes.Restored, bond, isNew: number == 0, cancellationToken),
                cancellationToken).ConfigureAwait(false);
        // Store 0 last: it keeps the silos out.
        foreach (var number in own.Used.Reverse()) await replicated.All[number].FinishAsync(cancellationToken).ConfigureAwait(false);
        return _count;
    }

    /// <summary>Checks that the backup fits, and lays out every site that has several stores.</summary>
    private async Task<StoreSet> PrepareAsync(BackupHeader backup, CancellationToken cancellationToken)
    {
        var own = stores.First(set => set.Site == site) with { Partitions = backup.Partitions ?? ReplicatedKeys.Partitions };
        if (backup.ServiceId != own.ServiceId)
            throw new UsageException($"it is a backup of service '{backup.ServiceId}', not of '{own.ServiceId}': see --service-id.");
        if (!ReplicatedKeys.IsCount(own.Partitions)) throw new BackupException($"its {own.Partitions} partitions need a later release.");
        await RequireNobodysAsync(own, backup, cancellationToken).ConfigureAwait(false);
        await CloseAgainAsync(own, backup.Id, cancellationToken).ConfigureAwait(false);
        foreach (var set in stores)
            foreach (var number in set.Connections.Keys)
                await RequireEmptyAsync(set.Site, set[number], set.Site == site ? backup.Id : null, cancellationToken)
                    .ConfigureAwait(false);
        if (arbiter is null || backup.Groups == 0)
            return own.Connections.Count == 1 ? own : throw new UsageException(
                "without strong state a backup is restored into store 0 alone: name only that, and run 'activeactive spread' later.");
        foreach (var other in stores.Where(set => set.Site != site))
            await (other with { Partitions = own.Partitions }).LayOutAsync(arbiter, backup.Groups, cancellationToken).ConfigureAwait(false);
        var laidOut = await own.LayOutAsync(arbiter, backup.Groups, cancellationToken).ConfigureAwait(false);
        return laidOut.Partitions == own.Partitions ? laidOut.RequireAtRest() : throw new ConflictException(
            $"site {site} is laid out for {laidOut.Partitions} partitions, not {own.Partitions}: empty its stores and the arbiter.");
    }

    /// <summary>An earlier run may have opened some stores. No silo has used them as long as store 0 is closed.</summary>
    private static async Task CloseAgainAsync(StoreSet own, string backup, CancellationToken cancellationToken)
    {
        var (_, restoring) = await own[0].ReadUseAsync(cancellationToken).ConfigureAwait(false);
        if (restoring != backup || await BondOfAsync(0).ConfigureAwait(false) is not { } bond) return;
        foreach (var number in own.Connections.Keys)
            if (await BondOfAsync(number).ConfigureAwait(false) == bond)
                await own[number].CloseAsync(backup, cancellationToken).ConfigureAwait(false);

        async Task<string?> BondOfAsync(int number) => (await own[number].ReadAsync(
            data => data.Notes.ReadAsync(Register.Layout, cancellationToken), [], cancellationToken).ConfigureAwait(false))
            .GetValueOrDefault(LayoutNotes.Restored);
    }

    /// <summary>Existing data would be merged with the backup, or lost.</summary>
    private static async Task RequireEmptyAsync(SiteId other, SiteStore store, string? restored, CancellationToken cancellationToken)
    {
        if (!await store.IsEmptyAsync(restored, cancellationToken).ConfigureAwait(false))
            throw new ConflictException(
                $"the store of site {other} is not empty. A restore needs an empty installation: check the addresses. To give up what "
                + "this one has, stop all silos, and empty every store, the hubs and the arbiter (docs/reference/backup.md).");
    }

    /// <summary>A live installation's arbiter would take the restored store for its site's (O7).</summary>
    private async Task RequireNobodysAsync(StoreSet own, BackupHeader backup, CancellationToken cancellationToken)
    {
        var view = arbiter is null ? null : await arbiter.ViewAsync(cancellationToken).ConfigureAwait(false);
        var isRerun = (await own[0].ReadUseAsync(cancellationToken).ConfigureAwait(false)).Restoring == backup.Id;
        if (!isRerun) await RequireEmptyAsync(site, own[0], backup.Id, cancellationToken).ConfigureAwait(false);
        if (view is { Groups: > 0 }
            && !(isRerun && view.MarkOf(StoreLabel.NameOf(site, 0)) == await own[0].ReadMarkAsync(cancellationToken).ConfigureAwait(false)))
            throw new ConflictException(StrongRestore.HasGroups);
        foreach (var set in stores)
            await new GivenStores(stores, view).RequireAsync(set.Site.Value, cancellationToken, mayBeEmpty: true).ConfigureAwait(false);
    }

    /// <summary>It is a new installation, so whatever is left of the one that was backed up is refused.</summary>
    private async Task NoteAsync(StoreSet own, BackupHeader backup, CancellationToken cancellationToken)
    {
        var installation = arbiter is null
            ? null : await arbiter.LabelAsync(own.ServiceId, id: null, cancellationToken).ConfigureAwait(false);
        await own.LabelAsync(installation, cancellationToken).ConfigureAwait(false);
        var data = await own[0].InspectReplicatedAsync(cancellationToken).ConfigureAwait(false);
        await using var session = data.Session;
        await LayoutNotes.NotePartitionsAsync(data, own.Partitions).ConfigureAwait(false);
        await BackupNotes.RestoreAsync(backup, stores.Select(set => set.Site), data.Notes, arbiter, cancellationToken)
            .ConfigureAwait(false);
    }
}
