using System.Globalization;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Benchmarks.Replicated;
using ActiveActive.Transactions;
using static System.FormattableString;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>What strong writes cost as ids pile up on one grain or coordinator, and as a state grows.</summary>
internal static class StrongGrowthBenchmark
{
    private const int Callers = 400;
    private const int TransactionCallers = 128;
    private const int Accounts = 1_024;

    public static async Task<IReadOnlyList<Comparison>> IdsAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await StrongSites.StartAsync();
        await BenchmarkRedis.MakeDurableAsync(sites.Stores);
        var attempts = 0L;
        await new IdPile(WriteAsync, Callers, sites.Processes, sites.Stores[0]).RunAsync(options.Ids ?? 1_000_000, options.Seed, progress);
        return [];

        async Task<bool> WriteAsync(int grain, int id)
        {
            var attempt = Interlocked.Increment(ref attempts);
            return await sites.A.Grains.GetGrain<ILedgerGrain>(grain).Count(attempt, Id(id)) == attempt;
        }
    }

    /// <summary>Gives one coordinator what it would get in a day, if all 1,024 shared the load.</summary>
    public static async Task<IReadOnlyList<Comparison>> TransactionsAsync(BenchmarkOptions options, Action<string> progress)
    {
        var pile = options.Ids ?? 120_000;
        progress("looking for ids that have the same coordinator");
        var ids = IdsByCoordinator(IdPile.MostIds(pile));
        await using var sites = await StrongSites.StartAsync();
        await BenchmarkRedis.MakeDurableAsync(sites.Stores);
        var attempts = 0L;
        await new IdPile(CommitAsync, TransactionCallers, sites.Processes, sites.Stores[0]).RunAsync(pile, options.Seed, progress);
        return [];

        async Task<bool> CommitAsync(int coordinator, int id)
        {
            var attempt = Interlocked.Increment(ref attempts);
            var account = sites.A.Grains.GetGrain<ILedgerGrain>(attempt % Accounts);
            return await sites.A.Transactions.RunAsync(() => account.CountInTransaction(attempt), Id(ids[coordinator][id])) == attempt;
        }
    }

    /// <summary>Enough changes that the large state is also written whole, which counts.</summary>
    public static async Task<IReadOnlyList<Comparison>> SizeAsync(BenchmarkOptions options, Action<string> progress)
    {
        const int Changes = 2_100;
        await using var sites = await StrongSites.StartAsync();
        await BenchmarkRedis.MakeDurableAsync(sites.Stores);
        var store = sites.Stores[1];
        await store.SetAsync("auto-aof-rewrite-percentage", "0");
        var costs = new List<(double Sent, double Logged)>();
        foreach (var lines in (int[])[10, 10_000])
        {
            var grain = sites.A.Grains.GetGrain<ILedgerGrain>(lines);
            await grain.Fill(lines);
            var before = await SettledAsync(store);
            for (var i = 0; i < Changes; i++) await grain.Post();
            var after = await SettledAsync(store);
            costs.Add(((after.Sent - before.Sent) / (double)Changes, (after.Logged - before.Logged) / (double)Changes));
            progress(Invariant(
                $"{lines / 10} KB: the other site's store gets {costs[^1].Sent:0} bytes a change, and logs {costs[^1].Logged:0}"));
        }

        Console.WriteLine(
            Invariant($"1 MB / 1 KB: sent {costs[1].Sent / costs[0].Sent:0.00}, logged {costs[1].Logged / costs[0].Logged:0.00}"));
        return [];
    }

    private static OperationId Id(long number) => OperationId.Parse(number.ToString(CultureInfo.InvariantCulture));

    private static List<long>[] IdsByCoordinator(int ofFirst)
    {
        List<long>[] ids = [.. Enumerable.Range(0, IdPile.Targets).Select(_ => new List<long>())];
        for (var number = 0L; ids[0].Count < ofFirst; number++)
            if (Coordinators.NumberOf(Id(number)) is < IdPile.Targets and var coordinator) ids[coordinator].Add(number);
        return ids;
    }

    /// <summary>An idle log is trimmed to its end within some seconds, and that is logged too.</summary>
    private static async Task<(long Sent, long Logged)> SettledAsync(BenchmarkRedis store)
    {
        await Task.Delay(TimeSpan.FromSeconds(2));
        return (await store.ReadAsync("total_net_input_bytes"), await store.ReadAsync("aof_current_size"));
    }
}
