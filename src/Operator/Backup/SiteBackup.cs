using ActiveActive.Arbitration;
using ActiveActive.Operator.Stores;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Operator.Backup;

/// <summary>Copies all grain state of a site while its silos keep running.</summary>
/// <param name="given">Its stores.</param>
/// <param name="arbiter">Records who owns strong state; null to omit it.</param>
/// <param name="time">The clock.</param>
internal sealed class SiteBackup(StoreSet given, IArbiter? arbiter, TimeProvider time)
{
    /// <summary>How long a refill may stand still.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private BackupWriter? _writer;
    private string _waiting = "connecting";

    /// <summary>Whether to copy a store that has not got back the replicated state it may have lost.</summary>
    public bool AllowsIncomplete { get; init; }

    /// <summary>Its progress.</summary>
    public string Progress => _writer is { } writer ? $"{writer.Count:N0} states, {writer.Bytes / 1e6:N0} MB" : _waiting;

    /// <summary>Copies.</summary>
    /// <returns>The backup's metadata, and the states that were corrupt in the store and are left out.</returns>
    /// <exception cref="ActiveActiveException">The store or the arbiter does not respond, or the store is missing data.</exception>
    public async Task<(BackupHeader Header, BackupSummary Summary, IReadOnlyList<string> Damaged)> SaveAsync(
        Stream stream, CancellationToken cancellationToken)
    {
        var (site, stores) = (given.Site, (await given.ReadAsync(arbiter, cancellationToken).ConfigureAwait(false)).RequireAtRest());
        if (AllowsIncomplete && arbiter is null
            && !await stores[0].ReadAsync(_ => Task.FromResult(true), false, cancellationToken).ConfigureAwait(false))
        {
            using var empty = await BackupWriter.CreateAsync(stream, NewHeader(), cancellationToken).ConfigureAwait(false);
            return (empty.Header, await empty.CompleteAsync(time.GetUtcNow(), cancellationToken).ConfigureAwait(false), []);
        }

        await using var strong = new OpenStores<IStrongInspection>(
            number => stores[number].InspectStrongAsync(mayFence: false, cancellationToken), store => store);
        await using var replicated = new OpenStores<IReplicatedData>(
            number => stores[number].ToRead.InspectReplicatedAsync(cancellationToken), store => store.Session);
        foreach (var number in stores.Used)
        {
            var notes = await LayoutNotes.ReadAsync(await replicated.OpenAsync(number).ConfigureAwait(false), cancellationToken)
                .ConfigureAwait(false);
            notes.RequireName(site, number);
            if ((await replicated.All[number].ReadUseAsync(cancellationToken).ConfigureAwait(false)).Restoring is { Length: > 0 } closed)
                throw new ConflictException($"the store of site {site} is not its current one: {Incarnations.WhyClosed(closed)}");
            if (number > 0 && notes.Name is null)
                throw new ConflictException($"the store that was given as {site}/{number} is empty: check its connection string.");
            await strong.OpenAsync(number).ConfigureAwait(false);
        }

        await using var states = await stores[0].ToRead.OpenSiteStatesAsync().ConfigureAwait(false);
        var (groups, epoch) = arbiter is null
            ? default : await StrongBackup.LookAsync(arbiter, site, cancellationToken).ConfigureAwait(false);
        var known = await BackupNotes.ReadAsync(replicated.All[0].Notes, arbiter, cancellationToken).ConfigureAwait(false);
        var filled = await WhenRefilledAsync(ReadRefillAsync, cancellationToken).ConfigureAwait(false);
        var header = NewHeader() with
        {
            Groups = groups,
            Epoch = epoch.Value,
            Partitions = stores.Partitions == ReplicatedKeys.Partitions ? null : stores.Partitions,
            Unfilled = filled.Unfilled > 0 ? filled.Unfilled : null,
            Kinds = known.Kinds.Count > 0 ? known.Kinds : null,
            Removed = known.Removed is [] ? null : [.. known.Removed.Select(removed => removed.Value)],
            WasExported = known.WasExported,
            Affinity = known.Affinity.IsNone ? null : known.Affinity.Text,
            Policy = known.Policy is [] ? null : known.Policy,
            TakeOvers = known.TakeOvers,
        };
        using var writer = _writer = await BackupWriter.CreateAsync(stream, header, cancellationToken).ConfigureAwait(false);
        // Strong state last, so the backup never has a cart emptied by an order without that order.
        await states.SaveAsync(writer, cancellationToken).ConfigureAwait(false);
        var damaged = await ReplicatedBackup.SaveAsync(
            partition => replicated.All[stores.StoreOf(partition)], stores[0].Keys, writer, cancellationToken).ConfigureAwait(false);
        if (((await given.ReadAsync(arbiter, cancellationToken).ConfigureAwait(false)).Layout?.Moves ?? 0) != (stores.Layout?.Moves ?? 0))
            throw new ConflictException(
                $"site {site} began to move data between its stores: back up after 'activeactive spread' has finished.");
        (await ReadRefillAsync().ConfigureAwait(false)).RequireNoLossSince(filled, site.Value);
        // No silo need have noticed. With strong state, the arbiter shows such a loss.
        if (arbiter is null && writer.Count == 0 && !filled.HasSites && !AllowsIncomplete)
            throw new ConflictException(
                $"the store of site {site} has nothing of service '{given.ServiceId}': check both names and the connection string, or "
                + "back up the other site. For an empty backup, add --allow-incomplete.");
        var logs = stores.Used.Length == 1 ? strong.All[0] : new ShardedInspection(strong.All, stores.Layout!.Groups);
        if (arbiter is not null) await StrongBackup.SaveAsync(logs, site, arbiter, writer, time, cancellationToken).ConfigureAwait(false);
        writer.Skipped = damaged.Count;
        return (header, await writer.CompleteAsync(time.GetUtcNow(), cancellationToken).ConfigureAwait(false), damaged);

        Task<RefillStanding> ReadRefillAsync() => RefillStanding.ReadAsync(
            site.Value, replicated.All[0].Notes,
            Enumerable.Range(0, stores.Partitions).Select(each => replicated.All[stores.StoreOf(each)]),
            cancellationToken, [.. known.Removed, .. known.Far]);
    }

    private BackupHeader NewHeader() =>
        new() { Id = Guid.NewGuid().ToString("N"), ServiceId = given.ServiceId, Site = given.Site.Value, BeganAt = time.GetUtcNow() };

    private async Task<RefillStanding> WhenRefilledAsync(Func<Task<RefillStanding>> read, CancellationToken cancellationToken)
    {
        for (var (fewest, since) = (int.MaxValue, 0L); ; await Task.Delay(LookEvery, time, cancellationToken).ConfigureAwait(false))
        {
            var standing = await read().ConfigureAwait(false);
            if (standing.Unfilled == 0 || AllowsIncomplete) return standing;
            _waiting = $"{standing.Unfilled} partitions of site {given.Site} wait to be filled from the other site";
            if (standing.Unfilled < fewest) (fewest, since) = (standing.Unfilled, time.GetTimestamp());
            else if (time.GetElapsedTime(since) > Patience)
                throw new ConflictException(
                    $"{_waiting}: their store is new, or may have lost data. Back up the other site, or run both and try again. To "
                    + "copy what is there, add --allow-incomplete.");
        }
    }
}
