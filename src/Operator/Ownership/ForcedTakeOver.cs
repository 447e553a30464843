using ActiveActive.Client.Admin;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Operator.Ownership;

/// <summary>
/// Gives a group to a store outside its in-sync set, whose members will not come back. Acknowledged writes may be lost: what is known about
/// the loss is shown first and recorded at the arbiter.
/// </summary>
/// <param name="register">The records.</param>
/// <param name="leaseSpan">How long a session must be unchanged for its lease to expire: <see cref="LeaseTimings.ChallengerSpan"/>.</param>
/// <param name="time">The clock.</param>
public sealed class ForcedTakeOver(OwnershipRegister register, TimeSpan leaseSpan, TimeProvider time)
{
    /// <summary>Assesses what a takeover would cost. Changes nothing.</summary>
    /// <param name="group">The group.</param>
    /// <param name="store">The store to take it over.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="AdminException">There is no such group, or no take-over is possible or needed.</exception>
    public async Task<TakeOverCost> LookAsync(GroupId group, IGroupLogs store, CancellationToken cancellationToken)
    {
        var (_, record) = await RecordAsync(group, cancellationToken).ConfigureAwait(false);
        var (incarnation, fence) = await store.ReadAsync(group, cancellationToken).ConfigureAwait(false);
        if (incarnation.Length == 0)
            throw new AdminException(
                ErrorSlugs.Conflict, CallOutcome.NotApplied,
                $"the store of site {store.Site} has no log of {group}: there is nothing to recover from.");
        var member = new InSyncMember(store.Site, incarnation);
        if (record.Has(member))
            throw new AdminException(
                ErrorSlugs.Conflict, CallOutcome.NotApplied,
                $"{member} is in the in-sync set of {group}: its silos take over automatically, and nothing is lost.");
        return new TakeOverCost(group, record, member, fence);
    }

    /// <summary>Takes over once the holder's lease is known to have expired.</summary>
    /// <param name="cost">What <see cref="LookAsync"/> found.</param>
    /// <param name="expected">The epoch the operator expects.</param>
    /// <param name="by">Who does it.</param>
    /// <param name="reason">Why.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>The epoch the group is at now.</returns>
    /// <exception cref="AdminException">The epoch differs, the holder is alive, something changed meanwhile, or the outcome is
    /// unknown.</exception>
    public async Task<Epoch> DoAsync(TakeOverCost cost, Epoch expected, string by, string reason, CancellationToken cancellationToken)
    {
        var (entry, record) = await RecordAsync(cost.Group, cancellationToken).ConfigureAwait(false);
        if (record.Epoch != expected)
            throw new AdminException(
                ErrorSlugs.Conflict, CallOutcome.NotApplied,
                $"{cost.Group} is at {record.Epoch}, not at {expected}: check again before deciding.");
        var session = record.Holder is { } holder ? await EndedAsync(holder, cancellationToken).ConfigureAwait(false) : null;
        ArbiterTransaction transaction;
        try
        {
            transaction = OwnershipOperations.ForceTakeOver(cost.Group, entry, session, expected, cost.Store, by, reason, time.GetUtcNow());
        }
        catch (InvalidOperationException refusal)
        {
            throw new AdminException(ErrorSlugs.Conflict, CallOutcome.NotApplied, refusal.Message);
        }

        if (!await register.CommitAsync(transaction, cancellationToken).ConfigureAwait(false))
            throw new AdminException(
                ErrorSlugs.Conflict, CallOutcome.NotApplied,
                $"{cost.Group} or its holder's session changed meanwhile: check again before deciding.");
        return OwnershipRecords.DecodeGroup(transaction.Writes.Single(w => w.Key == entry.Key).Value.Span).Epoch;
    }

    /// <summary>The holder may serve reads until its lease expires, whatever is recorded, so wait for that first.</summary>
    private async Task<ArbiterEntry> EndedAsync(SiloIncarnation holder, CancellationToken cancellationToken)
    {
        var key = OwnershipKeys.Session(holder.Site, holder.Silo);
        var seen = (await register.ReadAsync([key], cancellationToken).ConfigureAwait(false))[0];
        if (!seen.Exists)
            throw new AdminException(
                ErrorSlugs.Conflict, CallOutcome.NotApplied,
                $"{holder} holds the group and has no session: the records are damaged; see 'activeactive repair-arbiter'.");
        if (OwnershipRecords.DecodeSession(seen.Value.Span) is var session && (session.IsTombstone || session.Nonce != holder.Nonce))
            return seen;
        await Task.Delay(leaseSpan, time, cancellationToken).ConfigureAwait(false);
        var now = (await register.ReadAsync([key], cancellationToken).ConfigureAwait(false))[0];
        return now.Revision == seen.Revision
            ? now
            : throw new AdminException(
                ErrorSlugs.Conflict, CallOutcome.NotApplied,
                $"{holder} is still renewing its session: it is alive, and can hand the group over without loss.");
    }

    private async Task<(ArbiterEntry Entry, GroupRecord Record)> RecordAsync(GroupId group, CancellationToken cancellationToken)
    {
        var entry = (await register.ReadAsync([OwnershipKeys.Group(group)], cancellationToken).ConfigureAwait(false))[0];
        return entry.Exists
            ? (entry, OwnershipRecords.DecodeGroup(entry.Value.Span))
            : throw new AdminException(ErrorSlugs.NotFound, CallOutcome.NotApplied, $"there is no {group}.");
    }
}

/// <summary>What is known about what a forced take-over may lose.</summary>
/// <param name="Group">The group.</param>
/// <param name="Record">Its record: the in-sync stores have every acknowledged write.</param>
/// <param name="Store">The store that would take over.</param>
/// <param name="Fence">The epoch that store was last written under.</param>
public sealed record TakeOverCost(GroupId Group, GroupRecord Record, InSyncMember Store, Epoch Fence)
{
    /// <summary>In words.</summary>
    public string Text =>
        $"{Group} is at {Record.Epoch}; every acknowledged write is in {string.Join(" and ", Record.InSync)}. The store {Store} was "
        + $"last written at {Fence}: "
        + $"what was acknowledged without it since then is lost.";
}
