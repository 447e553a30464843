using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>Money is conserved: every audit of all accounts finds the initial total, and transfers explain every balance.</summary>
/// <remarks>A transfer of unknown outcome may take effect at any time after it began, or never. No false alarm is raised.</remarks>
internal static class MoneyKept
{
    /// <summary>Up to this many in-doubt transfers per balance, every subset is tried; above it, only their bounds.</summary>
    private const int MostOpen = 12;

    /// <summary>Checks.</summary>
    /// <returns>One sentence per violation; empty if the check passes.</returns>
    public static IReadOnlyList<string> Check(RecordedLedger ledger)
    {
        var changes = ledger.Transfers.SelectMany(Change.Of).Where(c => c.Answer.Outcome != RecordedOutcome.NotApplied)
            .ToLookup(c => c.Account, StringComparer.Ordinal);
        var audits = ledger.Audits.OrderBy(a => a.InvokedAt).ToArray();
        return
        [
            .. Sums(ledger), .. Contradictions(ledger), .. Overdrafts(ledger, changes.SelectMany(c => c)),
            .. ledger.Opening.SelectMany(account => Unexplained(account.Key, account.Value.Amount, changes[account.Key], audits)),
            .. Versions(ledger, changes),
        ];
    }

    private static IEnumerable<string> Sums(RecordedLedger ledger)
    {
        var total = ledger.Opening.Values.Sum(b => b.Amount);
        return from audit in ledger.Audits
               where ledger.Opening.Keys.All(audit.Balances.ContainsKey)
               let sum = ledger.Opening.Keys.Sum(account => audit.Balances[account].Amount)
               where sum != total
               select $"{Who(audit)} found {sum} in all accounts, which began with {total}: "
                   + $"{string.Join(", ", audit.Balances.Select(b => $"{b.Key}={b.Value}"))}.";
    }

    private static IEnumerable<string> Contradictions(RecordedLedger ledger) =>
        from transfer in ledger.Transfers
        let told = transfer.Told
        where told.Outcome != RecordedOutcome.Unknown && transfer.Found is { Outcome: not RecordedOutcome.Unknown } found
            && (found.Outcome != told.Outcome || (told.From is not null && (found.From, found.To) != (told.From, told.To)))
        select $"{transfer}: its client was told {Said(told)}, and under its id is found {Said(transfer.Found!)}.";

    private static IEnumerable<string> Overdrafts(RecordedLedger ledger, IEnumerable<Change> changes) => ledger.MayOverdraw ? [] :
    [
        .. changes.Where(c => c.After?.Amount < 0).Select(c => $"{c.Account} is below zero after {c.Transfer}: {c.After}."),
        .. from audit in ledger.Audits
           from balance in audit.Balances
           where balance.Value.Amount < 0
           select $"{Who(audit)} found {balance.Key} below zero: {balance.Value}.",
    ];

    /// <summary>A balance includes everything acknowledged before the read began, and any subset of what was in flight.</summary>
    private static IEnumerable<string> Unexplained(string account, long sure, IEnumerable<Change> changes, RecordedAudit[] audits)
    {
        var (waiting, begun) = (new Queue<Change>(changes.OrderBy(c => c.Transfer.InvokedAt)), new List<Change>());
        foreach (var audit in audits.Where(a => a.Balances.ContainsKey(account)))
        {
            while (waiting.TryPeek(out var next) && next.Transfer.InvokedAt <= audit.ReturnedAt) begun.Add(waiting.Dequeue());
            sure += begun.Where(IsOver).Sum(c => c.Delta);
            begun.RemoveAll(IsOver);
            long[] open = [.. begun.Where(c => c.Transfer.InvokedAt <= audit.ReturnedAt).Select(c => c.Delta)];
            if (!IsSumOfSome(audit.Balances[account].Amount - sure, open))
                yield return $"{Who(audit)} found {account}={audit.Balances[account]}. Acknowledged transfers make it {sure}"
                    + (open.Length == 0 ? "." : $", and no choice of the {open.Length} that were under way or unknown explains the rest.");

            bool IsOver(Change change) => change.Answer.Outcome == RecordedOutcome.Applied && change.Answer.At < audit.InvokedAt;
        }
    }

    private static bool IsSumOfSome(long wanted, long[] parts)
    {
        if (wanted == 0) return true;
        if (parts.Length > MostOpen) return wanted >= parts.Where(p => p < 0).Sum() && wanted <= parts.Where(p => p > 0).Sum();
        HashSet<long> sums = [0];
        foreach (var part in parts) sums.UnionWith([.. sums.Select(sum => sum + part)]);
        return sums.Contains(wanted);
    }

    /// <summary>
    /// If every transfer is settled and reports the versions it created, each account's full history is known. Versions are then write-once
    /// values, so transfers and audits can be checked for order like any other transactions.
    /// </summary>
    private static IReadOnlyList<string> Versions(RecordedLedger ledger, ILookup<string, Change> changes)
    {
        if (ledger.Opening.Values.Any(b => b.Version is null) || changes.SelectMany(c => c).Any(c => c.After?.Version is null)) return [];
        string[] broken =
            [.. ledger.Opening.SelectMany(account => Steps(account.Key, account.Value, changes[account.Key], ledger.Audits))];
        if (broken.Length > 0) return broken;
        var transfers = changes.SelectMany(c => c).GroupBy(c => c.Transfer).Select(both => new RecordedTransaction
        {
            Client = both.Key.ToString(), Outcome = RecordedOutcome.Applied, InvokedAt = both.Key.InvokedAt,
            ReturnedAt = both.First().Answer.At,
            Reads = both.ToDictionary(c => Name(c.Account), c => Value(c.Account, c.After!.Version - 1)),
            Writes = both.ToDictionary(c => Name(c.Account), c => c.After!.Version!.Value),
        });
        return StrictSerializability.Check(transfers.Concat(ledger.Audits.Select(audit => new RecordedTransaction
        {
            Client = audit.Client, Outcome = RecordedOutcome.Applied, InvokedAt = audit.InvokedAt, ReturnedAt = audit.ReturnedAt,
            Reads = audit.Balances.ToDictionary(b => Name(b.Key), b => Value(b.Key, b.Value.Version)),
        })));

        static string Name(string account) => $"{account}.version";
        long? Value(string account, long? version) => version == ledger.Opening[account].Version ? null : version;
    }

    private static IEnumerable<string> Steps(
        string account, Balance balance, IEnumerable<Change> changes, IEnumerable<RecordedAudit> audits)
    {
        HashSet<Balance> held = [balance];
        foreach (var change in changes.OrderBy(c => c.After!.Version))
        {
            if (change.After != new Balance(balance.Amount + change.Delta, balance.Version + 1))
                yield return $"{account} went from {balance} to {change.After} by {change.Transfer}.";
            held.Add(balance = change.After!);
        }

        foreach (var audit in audits)
            if (audit.Balances.TryGetValue(account, out var found) && !held.Contains(found))
                yield return $"{Who(audit)} found {account}={found}, which no transfer left there.";
    }

    private static string Who(RecordedAudit audit) => $"{audit.Client} [{audit.InvokedAt}, {audit.ReturnedAt}]";

    private static string Said(TransferAnswer answer) => answer.Outcome == RecordedOutcome.NotApplied ? "that it did not happen"
        : answer.From is null ? "that it happened" : $"that it left {answer.From} and {answer.To}";

    /// <summary>What a transfer does to one of its accounts.</summary>
    private sealed record Change(RecordedTransfer Transfer, TransferAnswer Answer, string Account, long Delta, Balance? After)
    {
        public static Change[] Of(RecordedTransfer transfer)
        {
            var answer = transfer.Settled();
            return
            [
                new(transfer, answer, transfer.From, -transfer.Amount, answer.From),
                new(transfer, answer, transfer.To, transfer.Amount, answer.To),
            ];
        }
    }
}
