using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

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
            AuthorityState.Promoting => throw new ConflictException("the promotion is not finished: run 'activeactive far promote' again."),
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
            var far = await arbiters.Far.ViewAsync(cancellationToken).ConfigureAwait(false);
            var life = far.MarkOf(StoreLabel.NameOf(SiteId.Parse(state.Authority.Site), 0)) ?? "";
            var ends = state.Cut! with { Incarnation = life, At = time.GetUtcNow(), IsAtEnds = true };
            state = await _records.WriteAsync(state, ends, cancellationToken).ConfigureAwait(false);
            state = await _records.WriteAsync(state, state.Authority.Next(AuthorityState.Returning), cancellationToken)
                .ConfigureAwait(false);
        }

        progress("moving the groups to the city's arbiter");
        if (!await FarRecords.TryCopyToAsync(arbiters.City, state.Authority).ConfigureAwait(false))
            await arbiters.City.RequireEntryAsync(OwnershipKeys.Authority, cancellationToken).ConfigureAwait(false);
        var listing = (await arbiters.Far.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries();
        await FarStore.ForEachAsync(
            listing.Where(entry => OwnershipKeys.TryParseGroup(entry.Key, out _)),
            group => MoveAsync(group.Key, state, cancellationToken)).ConfigureAwait(false);
        // Listed again: a silo may have begun a session, and taken a group, before that was closed.
        listing = (await arbiters.Far.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries();
        foreach (var entry in listing)
            if (OwnershipKeys.TryParseSession(entry.Key, out _, out _))
                await EndAsync(entry.Key, state, cancellationToken).ConfigureAwait(false);
        progress($"waiting {leaseSpan.TotalSeconds:0.0} s for the last lease");
        var leases = Task.Delay(leaseSpan, time, cancellationToken);
        var mark = await arbiters.City.RequireEntryAsync(OwnershipKeys.Authority, cancellationToken).ConfigureAwait(false);
        await RequireSameAsync(state, cancellationToken).ConfigureAwait(false);
        await ArbiterMirror.CopyAsync(arbiters.Far, arbiters.City, mark.Revision, withGroups: false, cancellationToken)
            .ConfigureAwait(false);
        var cut = HasEverything(SiteId.Parse(state.Authority.Site), listing) ? state.Cut! with { IsAtEnds = true }
            : state.Cut! with { Groups = [], IsAtEnds = false };
        state = await _records.WriteAsync(state, cut, cancellationToken).ConfigureAwait(false);
        await leases.ConfigureAwait(false);
        state = await _records.WriteAsync(state, state.Authority.Next(AuthorityState.City), cancellationToken).ConfigureAwait(false);
        await FarRecords.TryCopyToAsync(arbiters.City, state.Authority).ConfigureAwait(false);
    }

    /// <summary>Whether a site is in every in-sync set, or was when a return closed it.</summary>
    public static bool HasEverything(SiteId site, IReadOnlyList<ArbiterEntry> listing) =>
        new SiteChanges(listing).Groups.All(group => group.InSync.Any(member => member.Site == site));

    /// <summary>Refuses sites that would never be refilled.</summary>
    public async Task<SiteChanges> RequireMembersAsync(IEnumerable<SiteId> sites, CancellationToken cancellationToken)
    {
        var listed = new SiteChanges((await arbiters.Far.ViewAsync(cancellationToken).ConfigureAwait(false)).Listing);
        return sites.Where(site => listed.Sites?.Includes(site) != true).ToArray() is not [var other, ..] ? listed
            : throw new ConflictException(listed.Sites?.Removed.Contains(other) == true
                ? $"site {other} was removed, and gets no copy: run 'activeactive sites register {other}' first, or add --without {other}."
                : $"no silo of site {other} has run: check the names in --store, or start it.");
    }

    private static ArbiterTransaction During(FarState state, ArbiterTransaction change) =>
        change.Expect(OwnershipKeys.Authority, state.AuthorityAt);

    private static async Task<bool> TryPutAsync(
        IArbiter arbiter, ArbiterTransaction with, ArbiterEntry over, GroupRecord record, CancellationToken stop) =>
        (await arbiter.CommitAsync(with.Put(over.Key, over.Revision, OwnershipRecords.Encode(record)), stop).ConfigureAwait(false))
            .RequireKnown();

    /// <summary>A return that has stalled must not touch groups that are served again.</summary>
    private async Task RequireSameAsync(FarState state, CancellationToken cancellationToken)
    {
        if ((await arbiters.Far.RequireEntryAsync(OwnershipKeys.Authority, cancellationToken).ConfigureAwait(false))
            .Revision != state.AuthorityAt)
            throw new ConflictException(
                "somebody else has finished the return, or promoted the far site again: see 'activeactive far status'.");
    }

    private async Task WhenRefilledAsync(IReadOnlyCollection<SiteId> sites, CancellationToken cancellationToken)
    {
        for (var told = 0; ; await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false))
        {
            var listed = await RequireMembersAsync(sites, cancellationToken).ConfigureAwait(false);
            var lacking = listed.Groups.Count(group => sites.Except(group.InSync.Select(m => m.Site)).Any());
            if (lacking == 0) return;
            if (lacking != told)
                progress($"{told = lacking} groups are still to be copied to {string.Join(" and ", sites)}, whose silos must run");
        }
    }

    /// <summary>
    /// Records a group at the city's arbiter, and then closes it at the far one, where its set can no longer shrink (S2).
    /// </summary>
    private async Task MoveAsync(string key, FarState state, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var atFar = await arbiters.Far.RequireEntryAsync(key, cancellationToken).ConfigureAwait(false);
            var atCity = await arbiters.City.RequireEntryAsync(key, cancellationToken).ConfigureAwait(false);
            // Another return may have closed it in between, with a later set.
            if ((await arbiters.Far.RequireEntryAsync(key, cancellationToken).ConfigureAwait(false)).Revision != atFar.Revision) continue;
            await RequireSameAsync(state, cancellationToken).ConfigureAwait(false);
            var record = OwnershipRecords.DecodeGroup(atFar.Value.Span);
            if (OwnershipRepair.IsClosed(record))
            {
                if (atCity.Exists && OwnershipRecords.DecodeGroup(atCity.Value.Span).Epoch == record.Epoch) return;
                throw new ConflictException($"{key} is closed at the far arbiter: finish 'activeactive repair-arbiter' there.");
            }

            InSyncMember[] near = [.. record.InSync.Where(member => member.Site.Value != state.Authority.Site)];
            var moved = record.With(near.Length > 0 ? near : record.InSync) with
            {
                Epoch = new(record.Epoch.Value + OwnershipRepair.Leap),
                Holder = null,
            };
            var closed = moved.With([.. record.InSync.Select(member => member with { StoreIncarnation = OwnershipRepair.NoIncarnation })]);
            if (await TryPutAsync(arbiters.City, ArbiterTransaction.Empty, atCity, moved, cancellationToken).ConfigureAwait(false)
                && await TryPutAsync(arbiters.Far, During(state, ArbiterTransaction.Empty), atFar, closed, cancellationToken)
                    .ConfigureAwait(false)) return;
        }

        throw new ConflictException($"{key} keeps changing: run the command again.");
    }

    private async Task EndAsync(string key, FarState state, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
            if (await arbiters.Far.RequireEntryAsync(key, cancellationToken).ConfigureAwait(false) is not { Exists: true } session
                || OwnershipRepair.End(session) is not { } end
                || (await arbiters.Far.CommitAsync(During(state, end), cancellationToken).ConfigureAwait(false)).RequireKnown()) return;
        throw new ConflictException($"{key} keeps changing: run the command again.");
    }
}
