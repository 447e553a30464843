using ActiveActive.Drills.Histories;

namespace ActiveActive.LocalWorld.Backup;

/// <summary>
/// What a backup must contain of a recorded history: everything acknowledged before it began, nothing started after it ended, and any part
/// of the rest. This lets the usual checkers verify a world restored from it. Pure.
/// </summary>
/// <param name="Site">The site whose store was copied. Writes acknowledged by another site may still have been in flight to it.</param>
/// <param name="BeganAt">When the backup began, on the clock of the history.</param>
/// <param name="EndedAt">When it had ended.</param>
internal sealed record BackedUpHistory(string Site, long BeganAt, long EndedAt)
{
    /// <summary>Operations on strong state, as the backup must reflect them.</summary>
    public IEnumerable<RecordedOperation> Of(IEnumerable<RecordedOperation> operations) =>
        from operation in operations
        let isKnown = IsOver(operation.Outcome, operation.ReturnedAt)
        where operation.InvokedAt <= EndedAt && (isKnown || operation.Kind != OperationKind.Read)
        select isKnown ? operation : operation with { Outcome = RecordedOutcome.Unknown };

    /// <summary>The same for replicated state.</summary>
    public IEnumerable<ReplicatedOperation> Of(IEnumerable<ReplicatedOperation> operations) =>
        from operation in operations
        let isKnown = IsOver(operation.Outcome, operation.ReturnedAt)
            && (operation.Site == Site || operation.Outcome == RecordedOutcome.NotApplied)
        where operation.InvokedAt <= EndedAt && (isKnown || !operation.IsRead)
        select isKnown ? operation : operation with { Outcome = RecordedOutcome.Unknown };

    /// <summary>The same for transfers. Queries of the restored world come after <paramref name="restoredAt"/>, and count.</summary>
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

    /// <summary>An operation known not applied stays that way at any time.</summary>
    private bool IsOver(RecordedOutcome outcome, long returnedAt) =>
        outcome == RecordedOutcome.NotApplied || (outcome == RecordedOutcome.Applied && returnedAt < BeganAt);
}
