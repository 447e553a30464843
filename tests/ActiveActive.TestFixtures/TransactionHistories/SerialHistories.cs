using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Tests.TransactionHistories;

/// <summary>
/// Histories of transactions that took effect one after the other, each at an instant of its call. Calls overlap; some are refused, and
/// some get no answer, take effect long after their client has given up, or never.
/// </summary>
internal static class SerialHistories
{
    /// <summary>When the final readers begin, in histories of up to some hundred transactions.</summary>
    public const long Rest = 10_000;

    private const int Step = 10;
    private static readonly string[] Sites = ["a", "b"];

    public static List<RecordedTransaction> Transactions(Random random, int count, int keys = 4)
    {
        var (all, state, last) = (Enumerable.Range(0, keys).Select(k => $"k{k}").ToArray(), new Dictionary<string, long?>(), 0L);
        var history = new List<RecordedTransaction>();
        for (var n = 0; n < count; n++)
        {
            string[] used = [.. random.GetItems(all, 3).Distinct()];
            Add($"c{n}", random.Next(10) == 0 ? [] : used, used[..random.Next(used.Length + 1)], Draw(random, n));
        }

        var rest = Math.Max(Rest, (count + 100L) * Step);
        foreach (var (n, site) in Sites.Index())
            Add(RecordedRun.FinalReader(site), all, all, (RecordedOutcome.Applied, true, rest + (2 * n), rest + (2 * n) + 1));
        return history;

        void Add(string client, string[] reads, string[] writes, (RecordedOutcome Outcome, bool Happens, long From, long To) call)
        {
            history.Add(new RecordedTransaction
            {
                Client = client, Outcome = call.Outcome, InvokedAt = call.From, ReturnedAt = call.To,
                Reads = (call.Outcome == RecordedOutcome.Applied ? reads : []).ToDictionary(k => k, state.GetValueOrDefault),
                Writes = writes.ToDictionary(k => k, _ => ++last),
            });
            if (!call.Happens) return;
            foreach (var (key, value) in history[^1].Writes) state[key] = value;
        }
    }

    /// <summary>With versions as store credit is, where every transfer is asked for in the end; without as registers are.</summary>
    public static RecordedLedger Ledger(Random random, int count, bool hasVersions)
    {
        var opening = Enumerable.Range(0, 4).ToDictionary(k => $"k{k}", _ => new Balance(1_000_000, hasVersions ? 1 : null));
        var (state, transfers, audits) =
            (new Dictionary<string, Balance>(opening), new List<RecordedTransfer>(), new List<RecordedAudit>());
        for (var n = 0; n < count; n++)
        {
            var (outcome, happens, began, ended) = Draw(random, n);
            var (first, amount) = (random.Next(4), random.Next(1, 10_000));
            var (from, to) = ($"k{first}", $"k{(first + random.Next(1, 4)) % 4}");
            if (happens) (state[from], state[to]) = (Changed(state[from], -amount), Changed(state[to], amount));
            var found = happens ? new(RecordedOutcome.Applied, Rest - 1, state[from], state[to])
                : new TransferAnswer(RecordedOutcome.NotApplied, Rest - 1);
            var told = hasVersions && outcome == RecordedOutcome.Applied ? found with { At = ended } : new TransferAnswer(outcome, ended);
            transfers.Add(new RecordedTransfer($"t{n}", from, to, amount, began, told) { Found = hasVersions ? found : null });
            if (random.Next(3) == 0)
                audits.Add(new("auditor", state.ToDictionary(), (n * Step) - random.Next(30), (n * Step) + random.Next(30)));
        }

        audits.AddRange(Sites.Select(site => new RecordedAudit(RecordedRun.FinalReader(site), state, Rest, Rest + 1)));
        return new RecordedLedger(hasVersions ? "credit" : "registers", opening, transfers, audits) { MayOverdraw = !hasVersions };

        static Balance Changed(Balance balance, long by) => new(balance.Amount + by, balance.Version + 1);
    }

    private static (RecordedOutcome Outcome, bool Happens, long From, long To) Draw(Random random, int n)
    {
        var (from, to) = ((n * Step) - random.Next(30), (n * Step) + random.Next(30));
        return random.Next(20) switch
        {
            0 => (RecordedOutcome.NotApplied, false, from, to),
            1 => (RecordedOutcome.Unknown, false, from, to),
            2 => (RecordedOutcome.Unknown, true, from - 200, to - 200),
            _ => (RecordedOutcome.Applied, true, from, to),
        };
    }
}
