using System.ComponentModel;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>Ownership transactions for operators and the launcher; silos never run them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipOperations
{
    /// <summary>Creates groups, each if it is absent. Both stores must have been verified to be empty of them.</summary>
    /// <param name="groups">At most <see cref="ArbiterLimits.MaxKeys"/> of them.</param>
    /// <param name="stores">The stores, every site's.</param>
    /// <param name="preferredSite">Where the group should be.</param>
    public static ArbiterTransaction Create(
        IEnumerable<GroupId> groups, IReadOnlyList<InSyncMember> stores, Func<GroupId, SiteId> preferredSite)
    {
        ArgumentOutOfRangeException.ThrowIfZero(stores.Count);
        return groups.Aggregate(ArbiterTransaction.Empty, (transaction, group) => Add(transaction, group, stores, preferredSite(group)));
    }

    /// <summary>Adds the creation of one group to a transaction.</summary>
    internal static ArbiterTransaction Add(ArbiterTransaction to, GroupId group, IEnumerable<InSyncMember> stores, SiteId preferred) =>
        to.Put(
            OwnershipKeys.Group(group), ArbiterRevision.Absent,
            OwnershipRecords.Encode(new GroupRecord(default, null, [.. stores.OrderBy(s => s.Site)], 1, preferred)));

    /// <summary>
    /// Takes a group from its holder and gives it to a store outside the set. Acknowledged writes may be lost; the note records which set
    /// had them. The same transaction ends the holder's session, keeps the old record, and raises the epoch by a thousand, so an arbiter
    /// that lost its last changes does not reuse one.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="current">Its entry as just read.</param>
    /// <param name="holderSession">The entry of its holder's session as just read; null when nobody holds it.</param>
    /// <param name="expected">The epoch the operator expects; refused if it has changed.</param>
    /// <param name="store">The only member of the new set.</param>
    /// <param name="by">Who does it.</param>
    /// <param name="reason">Why.</param>
    /// <param name="at">When.</param>
    /// <exception cref="InvalidOperationException">The epoch is not the expected one, the session is not the holder's, or the holder
    /// would not notice; nothing is changed.</exception>
    public static ArbiterTransaction ForceTakeOver(
        GroupId group, ArbiterEntry current, ArbiterEntry? holderSession, Epoch expected, InSyncMember store, string by, string reason,
        DateTimeOffset at)
    {
        var record = OwnershipRecords.DecodeGroup(current.Value.Span);
        if (record.Epoch != expected)
            throw new InvalidOperationException($"{group} is at {record.Epoch}, not at {expected}: look again before deciding.");
        var next = new Epoch(record.Epoch.Value + 1000);
        var transaction = ArbiterTransaction.Empty
            .Put(current.Key, current.Revision,
                OwnershipRecords.Encode(record.With([store]) with { Epoch = next, Holder = null, PreferredSite = store.Site }))
            .Put(OwnershipKeys.Audit(group, next), ArbiterRevision.Absent,
                OwnershipRecords.Encode(new ForcedTakeOverNote(by, reason, record, at)));
        if (record.Holder is not { } holder) return transaction;
        if (holderSession is null || holderSession.Key != OwnershipKeys.Session(holder.Site, holder.Silo))
            throw new InvalidOperationException($"{group} is held by {holder}: the entry of its session is needed.");
        var session = OwnershipRecords.DecodeSession(holderSession.Value.Span);

        // A holder that serves without the arbiter is stopped only by the fence of a store that gets its heartbeats (S6).
        if (!session.NoticesFenceAt(store.Site))
            throw new InvalidOperationException(
                $"{holder} may be serving without the arbiter, and would not notice a takeover by site {store.Site}, which it knows as "
                + $"removed or far. Stop the silos of site {holder.Site}, then run 'activeactive repair-arbiter "
                + $"--without {holder.Site}', or for a far site 'activeactive far promote'.");
        return session.Nonce != holder.Nonce || session.IsTombstone
            ? transaction.Expect(holderSession.Key, holderSession.Revision)
            : transaction.Put(holderSession.Key, holderSession.Revision, OwnershipRecords.Encode(session with { IsTombstone = true }));
    }
}
