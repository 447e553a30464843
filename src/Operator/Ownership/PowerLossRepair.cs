using ActiveActive.Client.Admin;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Operator.Ownership;

/// <summary>Carries out <see cref="OwnershipRepair"/> on all groups, with all sites' stores.</summary>
/// <param name="register">The records.</param>
/// <param name="sites">Each site's logs.</param>
/// <param name="leaseSpan">How long a session must be unchanged for its lease to expire: <see cref="LeaseTimings.ChallengerSpan"/>.</param>
/// <param name="nonce">Chosen at random for this repair.</param>
/// <param name="time">The clock.</param>
public sealed class PowerLossRepair(
    OwnershipRegister register, IReadOnlyList<IGroupLogs> sites, TimeSpan leaseSpan, string nonce, TimeProvider time)
{
    /// <summary>The same for two sites.</summary>
    public PowerLossRepair(
        OwnershipRegister register, IGroupLogs first, IGroupLogs second, TimeSpan leaseSpan, string nonce, TimeProvider time)
        : this(register, [first, second], leaseSpan, nonce, time)
    {
    }

    /// <summary>Sites whose stores the operator has given up.</summary>
    internal IReadOnlyCollection<SiteId> Without { get; init; } = [];

    /// <summary>Repairs. Safe to rerun after any failure.</summary>
    /// <param name="by">Who does it.</param>
    /// <param name="reason">Why.</param>
    /// <param name="progress">Receives each next step.</param>
    /// <param name="cancellationToken">Cancels it; groups already closed stay closed until a rerun.</param>
    /// <exception cref="ActiveActiveException">The arbiter or a store does not answer.</exception>
    public async Task<IReadOnlyList<RepairedGroup>> RunAsync(
        string by, string reason, Action<string> progress, CancellationToken cancellationToken)
    {
        var groups = await register.GroupsAsync(cancellationToken).ConfigureAwait(false);
        if (groups.Count == 0)
            throw new AdminException(
                ErrorSlugs.NotFound, CallOutcome.NotApplied, "the arbiter has no groups: nothing can be repaired from here.");
        // The store that is left out may be the only one with the last writes. A removal proves nothing: its undoing may be lost.
        var listed = new SiteChanges([.. await register.ListAsync(cancellationToken).ConfigureAwait(false)]).Sites!;
        if (listed.Known.Except([.. sites.Select(logs => logs.Site), .. Without]).Order().ToArray() is [var lacking, ..])
            throw new AdminException(
                ErrorSlugs.Conflict, CallOutcome.NotApplied,
                $"repair compares the stores of all sites: add --store {lacking}=CONNECTION. If that site is gone for good or is a "
                + $"far site, add --without {lacking}.");

        progress($"closing {groups.Count} groups");
        var closed = new List<Closed>();
        foreach (var (group, _) in groups) closed.Add(await CloseAsync(group, by, reason, cancellationToken).ConfigureAwait(false));

        progress("ending sessions");
        foreach (var entry in await register.ListAsync(cancellationToken).ConfigureAwait(false))
            if (OwnershipKeys.TryParseSession(entry.Key, out _, out _))
                await register.ChangeAsync(entry.Key, OwnershipRepair.End, cancellationToken).ConfigureAwait(false);

        progress($"waiting {leaseSpan.TotalSeconds:0.0} s for the last lease");
        await Task.Delay(leaseSpan, time, cancellationToken).ConfigureAwait(false);

        progress("fencing and comparing the stores");
        var repaired = new List<RepairedGroup>();
        foreach (var group in closed) repaired.Add(await OpenAsync(group, cancellationToken).ConfigureAwait(false));
        return repaired;
    }

    private async Task<Closed> CloseAsync(GroupId group, string by, string reason, CancellationToken cancellationToken)
    {
        // All stores must respond before anything is closed: with one missing, nothing could be reopened.
        var fence = default(Epoch);
        foreach (var store in sites)
            if (await store.ReadAsync(group, cancellationToken).ConfigureAwait(false) is var (_, epoch) && epoch > fence) fence = epoch;
        GroupRecord? before = null;
        var applied = await register.ChangeAsync(
            OwnershipKeys.Group(group),
            entry =>
            {
                before = OwnershipRecords.DecodeGroup(entry.Value.Span);
                return OwnershipRepair.Close(group, entry, fence, by, reason, time.GetUtcNow());
            },
            cancellationToken).ConfigureAwait(false);
        var record = OwnershipRecords.DecodeGroup(applied!.Writes[0].Value.Span);
        return new Closed(group, record.Epoch, before!);
    }

    private async Task<RepairedGroup> OpenAsync(Closed closed, CancellationToken cancellationToken)
    {
        var fenced = new List<(InSyncMember Store, LogCopy? Log, string Says)>();
        foreach (var store in sites) fenced.Add(await FenceAsync(store, closed, cancellationToken).ConfigureAwait(false));
        var stores = OwnershipRepair.StoresWithEverything([.. fenced.Select(store => (store.Store, store.Log))]);
        var differences = (from one in fenced.Index()
                           from other in fenced.Skip(one.Index + 1)
                           select OwnershipRepair.Compare(one.Item.Log, other.Log)).ToArray();
        var difference = stores.Count > 0 ? differences.FirstOrDefault(found => found != LogDifference.None, LogDifference.None)
            : differences.Contains(LogDifference.Diverged) ? LogDifference.Diverged : LogDifference.Unclear;
        if (stores.Count > 0)
        {
            await register.ChangeAsync(
                OwnershipKeys.Group(closed.Group),
                entry => IsOpen(entry, closed, stores) ? null : Open(entry, closed, stores),
                cancellationToken).ConfigureAwait(false);
        }

        return new RepairedGroup(
            closed.Group, closed.Epoch, closed.Before, difference, stores, string.Join("; ", fenced.Select(store => store.Says)));
    }

    /// <summary>An earlier attempt whose response was lost may have opened it, and it may have a holder by now.</summary>
    private static bool IsOpen(ArbiterEntry entry, Closed closed, IReadOnlyList<InSyncMember> stores)
    {
        var record = OwnershipRecords.DecodeGroup(entry.Value.Span);
        return !OwnershipRepair.IsClosed(record) && record.Epoch >= closed.Epoch && record.InSync.Any(stores.Contains);
    }

    private static ArbiterTransaction Open(ArbiterEntry entry, Closed closed, IReadOnlyList<InSyncMember> stores)
    {
        try
        {
            return OwnershipRepair.Open(entry, closed.Epoch, stores);
        }
        catch (InvalidOperationException error)
        {
            throw new AdminException(ErrorSlugs.Conflict, CallOutcome.NotApplied, error.Message);
        }
    }

    private async Task<(InSyncMember Store, LogCopy? Log, string Says)> FenceAsync(
        IGroupLogs store, Closed closed, CancellationToken cancellationToken)
    {
        var (incarnation, _) = await store.ReadAsync(closed.Group, cancellationToken).ConfigureAwait(false);
        var member = new InSyncMember(store.Site, incarnation);
        if (incarnation.Length == 0) return (member, null, $"site {store.Site} has no log");
        var reply = await store.FenceAsync(closed.Group, incarnation, closed.Epoch, nonce, cancellationToken).ConfigureAwait(false);
        return reply is { Status: LogStatus.Accepted, Log: { } log }
            ? (member, log,
                $"site {store.Site} has places {log.Base + 1} to {log.Last}, committed {log.Committed}, the last of "
                + $"{(log.Entries.Count > 0 ? log.Entries[^1].Epoch : log.BaseEpoch)}")
            : throw new AdminException(
                ErrorSlugs.Conflict, CallOutcome.NotApplied,
                $"the store of site {store.Site} refuses the fence of {closed.Group} at {closed.Epoch} ({reply.Status}): someone else is "
                + "working on it; try again.");
    }

    private sealed record Closed(GroupId Group, Epoch Epoch, GroupRecord Before);
}

/// <summary>The result of repairing a group.</summary>
/// <param name="Group">The group.</param>
/// <param name="Epoch">The epoch it was closed at.</param>
/// <param name="Before">Its record before.</param>
/// <param name="Difference">How the logs compare: of three or more, two that differ.</param>
/// <param name="OpenedFor">The stores it was opened for; empty when it stays closed and a person has to decide.</param>
/// <param name="Detail">What each store has.</param>
public sealed record RepairedGroup(
    GroupId Group, Epoch Epoch, GroupRecord Before, LogDifference Difference, IReadOnlyList<InSyncMember> OpenedFor, string Detail);
