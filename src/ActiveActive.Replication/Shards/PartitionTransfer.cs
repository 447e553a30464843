using System.Runtime.CompilerServices;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>The work of one <see cref="MovePhase"/> of some partitions. It may be repeated, also by two silos at once.</summary>
/// <param name="store">The site's stores.</param>
/// <param name="layout">Their layout.</param>
/// <param name="step">The layout with the move.</param>
/// <param name="peers">The other sites.</param>
internal sealed class PartitionTransfer(ConnectedStore store, SiteLayout layout, StoreLayout step, IReadOnlyCollection<SiteId> peers)
{
    /// <summary>Grains in flight. Callers' requests wait behind them, and each may be large.</summary>
    private const int CopiedAtOnce = 32;

    private const int RemovedAtOnce = 256;

    /// <summary>Allows for clocks that run at different rates.</summary>
    private static readonly TimeSpan LeasesEnded = ShardLeases.Duration * 1.1;

    private readonly LayoutMove _move = step.Move!;
    private readonly StoreShard _from = store[step.Move!.From];
    private readonly StoreShard _to = store[step.Move!.To];

    /// <summary>Makes every silo confirm its calls at the arbiter, and gives the new store what a grain's first call needs.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        // Store 0 is where backups and starting silos look.
        foreach (var number in new[] { _to.Number, _from.Number, 0 }.Distinct())
            await store.Leases!.RenewAsync(number).ConfigureAwait(false);
        await LayoutNotes.NoteDepartureAsync(_from.Data, step).ConfigureAwait(false);
        await Task.Delay(LeasesEnded, store.Time, cancellationToken).ConfigureAwait(false);
        foreach (var partition in _move.Numbers)
        {
            // First, since it raises their version: a write from an earlier stay that is still on its way can create nothing after it.
            await CopyLivesAsync(partition, cancellationToken).ConfigureAwait(false);
            await ClearAsync(_to, partition, cancellationToken).ConfigureAwait(false);
            await CopyParkedAsync(partition, cancellationToken).ConfigureAwait(false);
            foreach (var peer in peers) await OpenInboxAsync(new(partition, peer), cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task FillAsync(CancellationToken cancellationToken)
    {
        var incarnation = _to.Incarnation.Value;
        // First what the other sites lack.
        foreach (var partition in _move.Numbers)
        {
            var dirty =
                await _from.Data.Shipping.ReadDirtyAsync(partition, store.Options.MaxDirtyGrains, cancellationToken).ConfigureAwait(false);
            foreach (var page in dirty.Select(waiting => waiting.Grain).Chunk(CopiedAtOnce))
                await BringAsync(partition, page).ConfigureAwait(false);
        }

        foreach (var partition in _move.Numbers) await FillAsync(partition, incarnation, cancellationToken).ConfigureAwait(false);
        await _to.AuditAsync(cancellationToken).ConfigureAwait(false);
        Require(_to.Incarnation.Value == incarnation);
    }

    public async Task ClearAsync(CancellationToken cancellationToken)
    {
        // An arbiter that has lost the layout gets the stores' copy, which must not point at what is deleted here (G10).
        await store.Leases!.RenewAsync(_to.Number).ConfigureAwait(false);
        foreach (var partition in _move.Numbers) await ClearAsync(_from, partition, cancellationToken).ConfigureAwait(false);
    }

    private static void Require(bool isUndisturbed)
    {
        if (!isUndisturbed)
            throw new StoreException(CallOutcome.NotApplied, "a store changed during a step of the move, which is repeated.");
    }

    private Task BringAsync(int partition, IEnumerable<string> grains) =>
        Task.WhenAll(grains.Select(grain => store.Arriving.BringAsync(partition, step.RouteOf(partition), grain)));

    private async Task FillAsync(int partition, string incarnation, CancellationToken cancellationToken)
    {
        Require(SiteLayout.IsSameStep(step, layout.Current));
        // Again, in case the new store has lost them.
        await CopyLivesAsync(partition, cancellationToken).ConfigureAwait(false);
        var grains = new Dictionary<UInt128, long>();
        await foreach (var page in ListAsync(_from, partition, CopiedAtOnce, cancellationToken).ConfigureAwait(false))
        {
            await BringAsync(partition, page).ConfigureAwait(false);
            foreach (var grain in page) grains[ArchivePage.DigestOf(grain)] = long.MaxValue;
        }

        await foreach (var (grain, mark, operations) in _from.Data.Operations.ListAsync(partition, grains, 0, cancellationToken)
            .ConfigureAwait(false))
            Require(await _to.Data.Operations.ArchiveAsync(partition, incarnation, grain, mark, operations).ConfigureAwait(false));
    }

    private async Task CopyLivesAsync(int partition, CancellationToken cancellationToken)
    {
        var theirs = await new RetiredLivesLog(_from.Data.Tombstones).ReadAsync(partition, null, cancellationToken).ConfigureAwait(false);
        var own = await new RetiredLivesLog(_to.Data.Tombstones).ReadAsync(partition, null, cancellationToken).ConfigureAwait(false);
        var (_, untold) = await _from.Data.Tombstones.ReadVersionAsync(partition, cancellationToken).ConfigureAwait(false);
        var lives = own.Retired.Lives.Union(theirs.Retired.Lives);
        Require(await _to.Data.Tombstones.ReplaceLivesAsync(
            partition, own.Incarnation, own.Retired.Version, lives.Encode(), lives.Intervals, untold.Length > 0,
            cancellationToken).ConfigureAwait(false));
    }

    private async Task CopyParkedAsync(int partition, CancellationToken cancellationToken)
    {
        foreach (var id in await _from.Data.Notes.ListParkedAsync(partition, cancellationToken).ConfigureAwait(false))
            if (await _from.Data.Notes.ReadParkedAsync(partition, id, cancellationToken).ConfigureAwait(false) is { } parked)
                Require(await _to.Data.Notes.ParkAsync(partition, _to.Incarnation.Value, id, parked, cancellationToken)
                    .ConfigureAwait(false) is true);
    }

    /// <summary>Asks for a comparison. The hub's partition of the same number has its checkpoint here, and is not read again.</summary>
    private async Task OpenInboxAsync(InboxId inbox, CancellationToken cancellationToken)
    {
        var (incarnation, ofHub) = (_to.Incarnation.Value, inbox with { IsOfHub = true });
        Require(await _to.Data.Shipping.NoteAsync(inbox, incarnation, InboxNote.Ask, 0, "", cancellationToken)
            .ConfigureAwait(false) is not null);
        if (await _from.Data.Shipping.ReadInboxesAsync([ofHub]).ConfigureAwait(false) is [var read]
            && read.Incarnation == _from.Incarnation.Value)
            await _to.Data.Shipping.AdvanceAsync([new(ofHub, incarnation, read.Hub, read.Offset, "", [])]).ConfigureAwait(false);
    }

    /// <summary>
    /// Deletes a partition's grains and parked events from a store that does not have it. Each grain is removed at a version that was read
    /// before the arbiter said so, and versions never repeat: a silo that stalls here cannot touch a later stay (G10).
    /// </summary>
    private async Task ClearAsync(StoreShard shard, int partition, CancellationToken cancellationToken)
    {
        var incarnation = shard.Incarnation.Value;
        await foreach (var page in ListAsync(shard, partition, RemovedAtOnce, cancellationToken).ConfigureAwait(false))
        {
            var found = page.Zip(await shard.Data.Grains.ReadVersionsAsync(page).ConfigureAwait(false)).ToArray();
            await RequireSameStepAsync().ConfigureAwait(false);
            foreach (var (damaged, _) in found.Where(grain => grain.Second is null))
                await shard.Data.Grains.RenewAsync(partition, incarnation, damaged, cancellationToken).ConfigureAwait(false);
            Require(found.All(grain => grain.Second is not null));
            // The highest first: its removal raises the version of the retired lives, which the others must name.
            var grains = found.Where(grain => grain.Second!.Version > 0).OrderByDescending(grain => grain.Second!.Version).ToArray();
            await RemoveAsync(grains.Take(1)).ConfigureAwait(false);
            await RemoveAsync(grains.Skip(1)).ConfigureAwait(false);
        }

        await ClearParkedAsync(shard, partition, cancellationToken).ConfigureAwait(false);

        async Task RemoveAsync(IEnumerable<(string Key, GrainRecord? Found)> grains)
        {
            var (retired, _) = await shard.Data.Tombstones.ReadVersionAsync(partition, cancellationToken).ConfigureAwait(false);
            var commits = await Task.WhenAll(grains.Select(grain => store.Commits.WriteAsync(shard, partition, new()
            {
                Key = grain.Key, Incarnation = incarnation, ExpectedVersion = grain.Found!.Version, DigestBefore = grain.Found.Digest,
                Retired = retired, Name = "moved", State = Array.Empty<byte>(), Life = "", LastDot = 0,
            }))).ConfigureAwait(false);
            Require(commits.All(commit => commit.Status == GrainCommitStatus.Committed));
        }
    }

    private async Task RequireSameStepAsync() => Require(SiteLayout.IsSameStep(step, await layout.RefreshAsync().ConfigureAwait(false)));

    private async IAsyncEnumerable<IReadOnlyList<string>> ListAsync(
        StoreShard shard, int partition, int most, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (after, end) = (store.Keys.BucketStart(partition, 0), store.Keys.BucketStart(partition, ReplicatedKeys.Buckets));
        while (await shard.Data.Grains.ListAsync(partition, after, end, most, cancellationToken)
            .ConfigureAwait(false) is [.., var last] page)
        {
            yield return page;
            after = last;
        }
    }

    /// <summary>Parked events have no version, and this mover may stall after any look at the step while another goes on.</summary>
    private async Task ClearParkedAsync(StoreShard shard, int partition, CancellationToken cancellationToken)
    {
        var (notes, incarnation) = (shard.Data.Notes, shard.Incarnation.Value);
        var coming = shard == _to ? await _from.Data.Notes.ListParkedAsync(partition, cancellationToken).ConfigureAwait(false) : [];
        foreach (var id in (await notes.ListParkedAsync(partition, cancellationToken).ConfigureAwait(false)).Except(coming))
        {
            if (await notes.ReadParkedAsync(partition, id, cancellationToken).ConfigureAwait(false) is not { } parked) continue;
            await RequireSameStepAsync().ConfigureAwait(false);
            await notes.UnparkAsync(partition, incarnation, id, cancellationToken).ConfigureAwait(false);
            if ((await layout.RefreshAsync().ConfigureAwait(false)).RouteOf(partition) is var now
                && now.Store == shard.Number && now.Arrival != step.RouteOf(partition).Arrival)
                await notes.ParkAsync(partition, incarnation, id, parked, cancellationToken).ConfigureAwait(false);
        }
    }
}
