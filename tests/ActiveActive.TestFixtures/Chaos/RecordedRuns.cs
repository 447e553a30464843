using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;
using ActiveActive.Tests.ReplicatedHistories;
using ActiveActive.Tests.TransactionHistories;

namespace ActiveActive.Tests.Chaos;

/// <summary>Records of runs in which everything was as promised.</summary>
internal static class RecordedRuns
{
    /// <summary>A run with sets, counters and registers at two sites.</summary>
    public static RecordedRun Healthy(int seed)
    {
        var replicated = new HealthyRun(seed, 250);
        var strong = Linearizability.Histories.LinearizableRegister(new Random(seed), 4, 120, 0.05)
            .Select(o => o with { Client = $"{(o.Client.EndsWith('0') || o.Client.EndsWith('2') ? "a" : "b")}-{o.Client}" }).ToList();
        var end = strong.Max(o => Math.Max(o.InvokedAt, o.ReturnedAt)) + 1;
        // A write of known outcome, so that the reads at the end have one answer whatever the unknown ones did before it.
        strong.Add(Linearizability.Histories.Operation(OperationKind.Write, end, end + 1, 1_000_000) with { Client = "a-c0" });
        strong.AddRange(new[] { "a", "b" }.Select((site, n) =>
            Linearizability.Histories.Operation(
                OperationKind.Read, end + 2 + (2 * n), end + 3 + (2 * n),
                result: 1_000_000) with
            { Client = RecordedRun.FinalReader(site) }));
        var states = new[] { "a", "b" }.Select(
            site => replicated.State(site) with { Stored = new Dictionary<string, string> { ["set/0 set"] = "AB", ["set/1 set"] = "CD" } });
        var header = new RunHeader
        {
            Seed = seed, Seconds = 10, Profile = "embedded", Sites = ["a", "b"], BeganAt = 0, StoppedAt = end + 2, UnitsPerSecond = 100,
            WholeAfterSeconds = 1, ConvergedAfterSeconds = 1,
            Silos = ["a-1", "a-2", "b-1", "b-2"], MaxMemoryAgeSeconds = 0.5,
        };
        return new RecordedRun(
            header, strong, [.. replicated.History.Select(o => o with { Client = $"{o.Site}-{o.Client}" })], [.. states],
            [new RecordedFault { Number = 1, Kind = "kill", Target = "a-1", BeganAt = 10, EndsAt = 10 }])
        {
            Answers = [.. replicated.Answers("a"), .. replicated.Answers("b")],
        };
    }

    /// <summary>The same with transactions, and with transfers between accounts of both kinds.</summary>
    public static RecordedRun WithTransactions(int seed)
    {
        var (run, random) = (Healthy(seed), new Random(seed));
        return run with
        {
            Header = run.Header with { StoppedAt = Math.Max(run.Header.StoppedAt, SerialHistories.Rest - 1) },
            Transactions = SerialHistories.Transactions(random, 100),
            Ledgers = [SerialHistories.Ledger(random, 60, hasVersions: true), SerialHistories.Ledger(random, 60, hasVersions: false)],
        };
    }
}
