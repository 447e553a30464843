using ActiveActive.Arbitration;
using ActiveActive.Client.Admin;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Operator.Ownership;

/// <summary>An operator's access to the ownership records: here, no response from the arbiter is an error.</summary>
/// <param name="arbiter">The arbiter.</param>
public sealed class OwnershipRegister(IArbiter arbiter)
{
    private const int Attempts = 20;

    /// <summary>Reads entries in one snapshot.</summary>
    /// <exception cref="AdminException">The arbiter does not answer.</exception>
    public async Task<IReadOnlyList<ArbiterEntry>> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        Entries(await arbiter.ReadAsync(keys, cancellationToken).ConfigureAwait(false));

    /// <summary>Lists everything that is recorded.</summary>
    /// <exception cref="AdminException">The arbiter does not answer.</exception>
    public async Task<IReadOnlyList<ArbiterEntry>> ListAsync(CancellationToken cancellationToken) =>
        Entries(await arbiter.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false));

    /// <summary>Lists all groups.</summary>
    /// <exception cref="AdminException">The arbiter does not answer.</exception>
    public async Task<IReadOnlyList<(GroupId Group, GroupRecord Record)>> GroupsAsync(CancellationToken cancellationToken) =>
    [
        .. from entry in await ListAsync(cancellationToken).ConfigureAwait(false)
           let @group = OwnershipKeys.TryParseGroup(entry.Key, out var parsed) ? parsed : (GroupId?)null
           where @group is not null
           orderby @group.Value.Value
           select (@group.Value, OwnershipRecords.DecodeGroup(entry.Value.Span)),
    ];

    /// <summary>Sends a transaction once.</summary>
    /// <returns>False if it conflicts with a concurrent change.</returns>
    /// <exception cref="AdminException">It was not applied, or its outcome is unknown.</exception>
    public async Task<bool> CommitAsync(ArbiterTransaction transaction, CancellationToken cancellationToken)
    {
        var commit = await arbiter.CommitAsync(transaction, cancellationToken).ConfigureAwait(false);
        return commit.Status switch
        {
            ArbiterCommitStatus.Committed => true,
            ArbiterCommitStatus.Conflict => false,
            ArbiterCommitStatus.Unavailable =>
                throw new AdminException(
                    ErrorSlugs.ArbiterUnreachable, CallOutcome.NotApplied, $"the arbiter does not answer: {commit.Reason}"),
            _ => throw new AdminException(
                ErrorSlugs.OutcomeUnknown, CallOutcome.Unknown,
                $"the outcome at the arbiter is unknown ({commit.Reason}); check with 'activeactive show' before retrying."),
        };
    }

    /// <summary>
    /// Changes one key despite concurrent updates and lost responses: retries read-modify-write until a transaction is known to be applied
    /// or there is nothing left to do. Only for changes that are safe to apply twice.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="change">Derives the transaction from the entry; null for none.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>The transaction that was applied; null when there was nothing to do.</returns>
    /// <exception cref="AdminException">The arbiter does not respond, or the key changes too fast to keep up.</exception>
    public async Task<ArbiterTransaction?> ChangeAsync(
        string key, Func<ArbiterEntry, ArbiterTransaction?> change, CancellationToken cancellationToken)
    {
        var last = "it keeps changing";
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            if (change((await ReadAsync([key], cancellationToken).ConfigureAwait(false))[0]) is not { } transaction) return null;
            var commit = await arbiter.CommitAsync(transaction, cancellationToken).ConfigureAwait(false);
            if (commit.Status == ArbiterCommitStatus.Committed) return transaction;
            if (commit.Reason.Length > 0) last = commit.Reason;
        }

        throw new AdminException(
            ErrorSlugs.ArbiterUnreachable, CallOutcome.Unknown,
            $"{key} could not be changed in {Attempts} tries: {last}. It is safe to retry.");
    }

    private static IReadOnlyList<ArbiterEntry> Entries(ArbiterRead read) => read.IsAvailable
        ? read.Entries
        : throw new AdminException(ErrorSlugs.ArbiterUnreachable, CallOutcome.NotApplied, $"the arbiter does not answer: {read.Reason}");
}
