using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Runs;

/// <summary>The verdicts on a run's transactions. A run without transactions, e.g. from an earlier release, has none.</summary>
internal static class TransactionChecks
{
    /// <summary>Name of the check that everything could be read in the end.</summary>
    public const string Answer = "TransactionsAnswer";

    /// <summary>Checks.</summary>
    public static IEnumerable<CheckVerdict> Check(RecordedRun run)
    {
        if (run.Transactions.Count > 0)
            yield return new(
                nameof(StrictSerializability),
                "S8: transactions are strictly serializable",
                StrictSerializability.Check(run.Transactions));
        if (run.Ledgers.Count > 0)
            yield return new(
                nameof(MoneyKept), "S8, S10: a transfer happens at both accounts or at none, and once: money is neither made nor lost",
                [.. run.Ledgers.SelectMany(ledger => MoneyKept.Check(ledger).Select(violation => $"{ledger.Name}: {violation}"))]);
        if (run.Transactions.Count + run.Ledgers.Count > 0)
            yield return new(Answer, "S11: after healing no transaction blocks another", [.. Unanswered(run)]);
    }

    /// <summary>What the verdicts need but never happened. Any site will do: a short run may keep one faulty throughout.</summary>
    public static IEnumerable<string> NotSeen(RecordedRun run)
    {
        if (run.Transactions.Count > 0 && !run.Transactions.Any(t => HasWrittenSeveral(t) && t.InvokedAt <= run.Header.StoppedAt))
            yield return "no transaction that writes several registers was acknowledged.";
        foreach (var ledger in run.Ledgers.Where(l => !HasMoved(l))) yield return $"{ledger.Name}: no transfer was acknowledged.";
    }

    /// <summary>Whether it was acknowledged, and is more than a plain write could be.</summary>
    public static bool HasWrittenSeveral(RecordedTransaction transaction) =>
        transaction is { Outcome: RecordedOutcome.Applied, Writes.Count: > 1 };

    /// <summary>Whether a transfer was acknowledged.</summary>
    public static bool HasMoved(RecordedLedger ledger) => ledger.Transfers.Any(t => t.Told.Outcome == RecordedOutcome.Applied);

    /// <summary>How many transfers were acknowledged.</summary>
    public static int Acknowledged(RecordedRun run) =>
        run.Ledgers.Sum(l => l.Transfers.Count(t => t.Told.Outcome == RecordedOutcome.Applied));

    private static IEnumerable<string> Unanswered(RecordedRun run)
    {
        var keys = run.Transactions.SelectMany(t => t.Reads.Keys.Concat(t.Writes.Keys)).ToHashSet(StringComparer.Ordinal);
        foreach (var site in run.Header.Sites)
        {
            var visited = run.Transactions.Where(t => t.Outcome == RecordedOutcome.Applied
                && t.Client.EndsWith(RecordedRun.FinalReader(site), StringComparison.Ordinal)).SelectMany(t => t.Writes.Keys);
            foreach (var key in keys.Except(visited).Order(StringComparer.Ordinal))
                yield return $"{site} {key}: no transaction could write it.";
            foreach (var ledger in run.Ledgers)
                if (ledger.Opening.Keys.Except(ledger.Audits.Where(a => a.Client == RecordedRun.FinalReader(site))
                    .SelectMany(a => a.Balances.Keys)).Any())
                    yield return $"{site} {ledger.Name}: not every account could be read.";
        }

        foreach (var ledger in run.Ledgers)
            foreach (var transfer in ledger.Transfers.Where(t => t.Found?.Outcome == RecordedOutcome.Unknown))
                yield return $"{ledger.Name}: the outcome of {transfer} is still unknown.";
    }
}
