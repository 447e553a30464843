using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Drills.Anomalies;

/// <summary>Injects transaction anomalies. Each method returns null if the run has no place for its anomaly.</summary>
internal static class TransactionPlanter
{
    /// <summary>Two concurrent transactions at the end, each of which overwrites one of two values that both have read.</summary>
    public static RecordedRun? SkewWrites(RecordedRun run)
    {
        if (Applied(run).Where(t => t.Writes.Count >= 2).MaxBy(t => t.InvokedAt) is not { } last) return null;
        var both = last.Writes.Take(2).ToDictionary(w => w.Key, w => (long?)w.Value);
        var (at, unused) = (run.Transactions.Max(t => t.ReturnedAt) + 1, run.Transactions.SelectMany(t => t.Writes.Values).Max() + 1);
        var skewed = both.Keys.Select(key => new RecordedTransaction
        {
            Client = "planted", Reads = both, Writes = new Dictionary<string, long> { [key] = unused }, Outcome = RecordedOutcome.Applied,
            InvokedAt = at, ReturnedAt = at + 1,
        });
        return run with { Transactions = [.. run.Transactions, .. skewed] };
    }

    /// <summary>A reader that saw two writes of a transaction sees one of them only.</summary>
    public static RecordedRun? FractureRead(RecordedRun run) =>
        (from read in Reads(run)
         where read.Writer.Reads.ContainsKey(read.Key)
             && read.Writer.Writes.Any(w => w.Key != read.Key && Saw(read.Reader, w.Key, w.Value))
         orderby read.Reader.Writes.ContainsKey(read.Key)
         select Replace(run, read.Reader, Before(read))).FirstOrDefault();

    /// <summary>A writer reads the same value as the previous writer.</summary>
    public static RecordedRun? LoseUpdate(RecordedRun run) =>
        (from read in Reads(run)
         where read.Writer.Reads.ContainsKey(read.Key) && read.Reader.Writes.ContainsKey(read.Key)
         select Replace(run, read.Reader, Before(read))).FirstOrDefault();

    /// <summary>A transaction whose write was read is reported as not applied.</summary>
    public static RecordedRun? ReadAborted(RecordedRun run) =>
        Reads(run).Select(read => Replace(run, read.Writer, read.Writer with { Outcome = RecordedOutcome.NotApplied })).FirstOrDefault();

    /// <summary>An acknowledged transfer is missing its credit at the end.</summary>
    public static RecordedRun? HalveTransfer(RecordedRun run) => ChangeEnd(run, (transfer, account) => account == transfer.To ? -1 : 0);

    /// <summary>An acknowledged transfer has been applied twice at the end.</summary>
    public static RecordedRun? DoubleTransfer(RecordedRun run) =>
        ChangeEnd(run, (transfer, account) => account == transfer.To ? 1 : account == transfer.From ? -1 : 0);

    /// <summary>Picks a place where transfers of unknown outcome cannot explain the change.</summary>
    private static RecordedRun? ChangeEnd(RecordedRun run, Func<RecordedTransfer, string, int> times) =>
        (from ledger in run.Ledgers
         from transfer in ledger.Transfers.Where(t => t.Told.Outcome == RecordedOutcome.Applied).Take(10)
         let changed = ledger with
         {
             Audits = [.. ledger.Audits.Select(audit => audit.InvokedAt <= run.Header.StoppedAt ? audit : audit with
             {
                 Balances = audit.Balances.ToDictionary(
                     b => b.Key, b => b.Value with { Amount = b.Value.Amount + (times(transfer, b.Key) * transfer.Amount) }),
             })],
         }
         where MoneyKept.Check(changed).Count > 0
         select run with { Ledgers = [.. run.Ledgers.Select(l => ReferenceEquals(l, ledger) ? changed : l)] }).FirstOrDefault();

    private static IEnumerable<RecordedTransaction> Applied(RecordedRun run) =>
        run.Transactions.Where(t => t.Outcome == RecordedOutcome.Applied);

    private static IEnumerable<Read> Reads(RecordedRun run)
    {
        var writers = Applied(run).SelectMany(t => t.Writes.Select(w => (Version: (w.Key, (long?)w.Value), Writer: t)))
            .ToDictionary(w => w.Version, w => w.Writer);
        return from reader in Applied(run)
               from read in reader.Reads
               where writers.ContainsKey((read.Key, read.Value))
               select new Read(reader, read.Key, writers[(read.Key, read.Value)]);
    }

    private static bool Saw(RecordedTransaction reader, string key, long value) => reader.Reads.GetValueOrDefault(key) == value;

    /// <summary>The reader, as if it had read what the writer read.</summary>
    private static RecordedTransaction Before(Read read) =>
        read.Reader with { Reads = new Dictionary<string, long?>(read.Reader.Reads) { [read.Key] = read.Writer.Reads[read.Key] } };

    private static RecordedRun Replace(RecordedRun run, RecordedTransaction old, RecordedTransaction changed) =>
        run with { Transactions = [.. run.Transactions.Select(t => ReferenceEquals(t, old) ? changed : t)] };

    /// <summary>An acknowledged transaction has read what another one wrote.</summary>
    private sealed record Read(RecordedTransaction Reader, string Key, RecordedTransaction Writer);
}
