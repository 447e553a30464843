using ActiveActive.Drills.Histories;

namespace ActiveActive.LocalWorld.Backup;

/// <summary>
/// What a backup has to know of a recorded history: everything that was acknowledged before it began, nothing that was begun after it
/// ended, and of the rest anything. So the checkers of any other run can judge a world that was restored from it. Pure.
/// </summary>
/// <param name="Site">The site whose store was copied. What another one had acknowledged may still have been on its way to it.</param>
/// <param name="BeganAt">When the backup began, on the clock of the history.</param>
/// <param name="EndedAt">When it had ended.</param>
internal sealed record BackedUpHistory(string Site, long BeganAt, long EndedAt)
{
    /// <summary>Operations on strong state, as the backup has to know them.</summary>
    public IEnumerable<RecordedOperation> Of(IEnumerable<RecordedOperation> operations) =>
        from operation in operations
        let isKnown = IsOver(operation.Outcome, operation.ReturnedAt)
        where operation.InvokedAt <= EndedAt && (isKnown || operation.Kind != OperationKind.Read)
        select isKnown ? operation : operation with { Outcome = RecordedOutcome.Unknown };

    /// <summary>The same of replicated state.</summary>
    public IEnumerable<ReplicatedOperation> Of(IEnumerable<ReplicatedOperation> operations) =>
        from operation in operations
        let isKnown = IsOver(operation.Outcome, operation.ReturnedAt)
            && (operation.Site == Site || operation.Outcome == RecordedOutcome.NotApplied)
        where operation.InvokedAt <= EndedAt && (isKnown || !operation.IsRead)
        select isKnown ? operation : operation with { Outcome = RecordedOutcome.Unknown };

    /// <summary>The same of transfers. What the restored world is asked comes after <paramref name="restoredAt"/>, and counts.</summary>
    public RecordedLedger Of(RecordedLedger ledger, long restoredAt) => ledger with
    {
        Transfers =
        [
            .. from transfer in ledger.Transfers
               where transfer.InvokedAt <= EndedAt
               select IsOver(transfer.Told.Outcome, transfer.Told.At)
                   ? transfer : transfer with { Told = transfer.Told with { Outcome = RecordedOutcome.Unknown } },
        ],
        Audits = [.. ledger.Audits.Where(audit => audit.ReturnedAt < BeganAt || audit.InvokedAt >= restoredAt)],
    };

    /// <summary>What was known not to be applied is so at any time.</summary>
    private bool IsOver(RecordedOutcome outcome, long returnedAt) =>
        outcome == RecordedOutcome.NotApplied || (outcome == RecordedOutcome.Applied && returnedAt < BeganAt);
}
