using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Undoes a promotion without a loss: the city's stores are refilled, and its arbiter decides again. Safe to rerun.</summary>
/// <remarks>Every method may throw <see cref="ActiveActiveException"/>.</remarks>
/// <param name="arbiters">Both arbiters.</param>
/// <param name="leaseSpan">How long a session must be unchanged for its lease to expire.</param>
/// <param name="progress">Receives each next step.</param>
/// <param name="time">The clock.</param>
internal sealed class CityReturn(ArbiterPair arbiters, TimeSpan leaseSpan, Action<string> progress, TimeProvider time)
{
    private const int Attempts = 20;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly FarRecords _records = new(arbiters.Far);

    /// <returns>Null if the last promotion is undone already.</returns>
    /// <exception cref="ConflictException">The far site is not promoted.</exception>
    public async Task<FarState?> LookAsync(CancellationToken cancellationToken)
    {
        var state = await _records.ReadAsync(cancellationToken).ConfigureAwait(false);
        return state.Authority.State switch
        {
            AuthorityState.City when state.Authority.Generation > 0 => null,
            AuthorityState.City => throw new ConflictException("the far site is not promoted: the city's arbiter decides."),
            AuthorityState.Promoting => throw new ConflictException("the promotion is not finished: run 'operator far promote' again."),
            _ => state,
        };
    }

    /// <summary>Lets the city's stores be overwritten. Their lost writes must be safe by now.</summary>
    public Task<FarState> UnfenceAsync(FarState state, CancellationToken cancellationToken) =>
        _records.WriteAsync(state, state.Authority with { Fenced = [] }, cancellationToken);

    /// <summary>Waits until the stores of some sites are in every in-sync set, and hands the authority back.</summary>
    public async Task FinishAsync(FarState state, IReadOnlyCollection<SiteId> sites, CancellationToken cancellationToken)
    {
        if (state.Authority.State == AuthorityState.Far)
        {
            await WhenRefilledAsync(sites, cancellationToken).ConfigureAwait(false);
            // Strong state must not stop for an arbiter that is not there.
            await arbiters.City.RequireEntryAsync(OwnershipKeys.Authority, cancellationToken).ConfigureAwait(false);
            state = await _records.WriteAsync(state, state.Authority.Next(AuthorityState.Returning), cancellationToken)
                .ConfigureAwait(false);
        }

        progress("moving the groups to the city's arbiter");
        if (!await FarRecords.TryCopyToAsync(arbiters.City, state.Authority).ConfigureAwait(false))
            await arbiters.City.RequireEntryAsync(OwnershipKeys.Authority, cancellationToken).ConfigureAwait(false);
        var listing = (await arbiters.Far.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries();
        await FarStore.ForEachAsync(
            listing.Where(entry => OwnershipKeys.TryParseGroup(entry.Key, out _)),
            group => MoveAsync(group.Key, SiteId.Parse(state.Authority.Site), cancellationToken)).ConfigureAwait(false);
        // Listed again: a silo may have begun a session, and taken a group, before that was closed.
        foreach (var entry in (await arbiters.Far.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries())
            if (OwnershipKeys.TryParseSession(entry.Key, out _, out _)) await EndAsync(entry.Key, cancellationToken).ConfigureAwait(false);
        progress($"waiting {leaseSpan.TotalSeconds:0.0} s for the last lease");
        var leases = Task.Delay(leaseSpan, time, cancellationToken);
        var mark = await arbiters.City.RequireEntryAsync(OwnershipKeys.Authority, cancellationToken).ConfigureAwait(false);
        await ArbiterMirror.CopyAsync(arbiters.Far, arbiters.City, mark.Revision, withGroups: false, cancellationToken)
            .ConfigureAwait(false);
        state = await _records.WriteAsync(state, state.Cut! with { Groups = [] }, cancellationToken).ConfigureAwait(false);
        await leases.ConfigureAwait(false);
        state = await _records.WriteAsync(state, state.Authority.Next(AuthorityState.City), cancellationToken).ConfigureAwait(false);
        await FarRecords.TryCopyToAsync(arbiters.City, state.Authority).ConfigureAwait(false);
    }

    private static async Task<bool> TryPutAsync(IArbiter arbiter, ArbiterEntry over, GroupRecord record, CancellationToken stop) =>
        (await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(over.Key, over.Revision, OwnershipRecords.Encode(record)), stop)
            .ConfigureAwait(false)).RequireKnown();

    private async Task WhenRefilledAsync(IReadOnlyCollection<SiteId> sites, CancellationToken cancellationToken)
    {
        for (var told = 0; ; await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false))
        {
            var listing = (await arbiters.Far.ListAsync(OwnershipKeys.Groups, cancellationToken).ConfigureAwait(false)).RequireEntries();
            var lacking = new SiteChanges([.. listing]).Groups.Count(group => sites.Except(group.InSync.Select(m => m.Site)).Any());
            if (lacking == 0) return;
            if (lacking != told)
                progress($"{told = lacking} groups are still to be copied to {string.Join(" and ", sites)}, whose silos must run");
        }
    }

    /// <summary>
    /// Records a group at the city's arbiter, and then closes it at the far one, where its set can no longer shrink (S2).
    /// </summary>
    private async Task MoveAsync(string key, SiteId farSite, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var (atFar, atCity) = (await arbiters.Far.RequireEntryAsync(key, cancellationToken).ConfigureAwait(false),
                await arbiters.City.RequireEntryAsync(key, cancellationToken).ConfigureAwait(false));
            var record = OwnershipRecords.DecodeGroup(atFar.Value.Span);
            if (OwnershipRepair.IsClosed(record))
            {
                if (atCity.Exists && OwnershipRecords.DecodeGroup(atCity.Value.Span).Epoch == record.Epoch) return;
                throw new ConflictException($"{key} is closed at the far arbiter: finish 'operator repair' there.");
            }

            InSyncMember[] near = [.. record.InSync.Where(member => member.Site != farSite)];
            var moved = record.With(near.Length > 0 ? near : record.InSync) with
            {
                Epoch = new(record.Epoch.Value + OwnershipRepair.Leap),
                Holder = null,
            };
            var closed = moved.With([.. moved.InSync.Select(member => member with { StoreIncarnation = OwnershipRepair.NoIncarnation })]);
            if (await TryPutAsync(arbiters.City, atCity, moved, cancellationToken).ConfigureAwait(false)
                && await TryPutAsync(arbiters.Far, atFar, closed, cancellationToken).ConfigureAwait(false)) return;
        }

        throw new ConflictException($"{key} keeps changing: run the command again.");
    }

    private async Task EndAsync(string key, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
            if (await arbiters.Far.RequireEntryAsync(key, cancellationToken).ConfigureAwait(false) is not { Exists: true } session
                || OwnershipRepair.End(session) is not { } end
                || (await arbiters.Far.CommitAsync(end, cancellationToken).ConfigureAwait(false)).RequireKnown()) return;
        throw new ConflictException($"{key} keeps changing: run the command again.");
    }
}
