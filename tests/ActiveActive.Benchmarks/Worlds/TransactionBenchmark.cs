using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>
/// B17: a transfer of store credit over two strong writes, one after the other, through the gateway of a whole world. Both sites own
/// accounts. Beside it <see cref="OrleansBank"/>, on the store of one site.
/// </summary>
internal static class TransactionBenchmark
{
    private const long Plenty = 1_000_000_000_000;
    private const int MostAttempts = 200;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        progress("starts a world of profile services");
        using var world = await BenchmarkWorld.StartAsync("services", options.SiloSettings);
        using var orleans = await BenchmarkProcess.StartAsync("orleans-bank", $"--redis={world.Store}");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, UseCookies = false }) { BaseAddress = world.Gateway };
        for (var account = 0; account < 1_000; account++) await SetAsync(http, account);
        var comparisons = new List<Comparison>();
        foreach (var (accounts, callers) in new[] { (1_000, options.Callers), (10, options.Callers), (1_000, 1) })
        {
            var writes = new Transfers("writes", accounts, options.Seed, async (from, to) =>
            {
                await SetAsync(http, from);
                return await SetAsync(http, to);
            });
            var ours = new Transfers("transfer", accounts, options.Seed, (from, to) => SendAsync(
                http, HttpMethod.Post, "shop/credit/transfers",
                new { transferId = $"{Guid.NewGuid()}", from = $"c{from}", to = $"c{to}", cents = 1 }));
            var theirs = new Transfers("Orleans", accounts, options.Seed, (from, to) => SendAsync(
                http, HttpMethod.Post, $"{orleans.Answer}/c{from}/c{to}", new { }));
            var run = new PairedRun(
                new SliceRunner(callers, options.Slice, [.. world.Processes, orleans.Process]), options.Pairs, options.Seed)
            {
                WarmUp = TimeSpan.FromSeconds(comparisons.Count == 0 ? 30 : 2),
            };
            var (how, abortedBefore) = ($"{accounts} accounts, {callers} callers", await AbortedAsync(world, http));
            var rates = await run.RunAsync(
                writes.Variant,
                [new($"B17 transfer / two strong writes, {how}", ours.Variant, 0.5, 0.8),
                    new($"Orleans' own / the same, {how}", theirs.Variant, 0, 0)],
                progress);
            // A transfer's processor time would have that of an idle world in it, from the pause behind each slice.
            comparisons.AddRange([rates[0] with { Cpu = null }, ours.Median(rates[0], writes)]);
            comparisons.AddRange([rates[1] with { Cpu = null }, theirs.Median(rates[1], writes)]);
            progress(
                $"{how}: {await AbortedAsync(world, http) - abortedBefore} attempts aborted and {ours.Repeated} refused in {ours.Count} "
                + $"transfers; Orleans' own: {theirs.Repeated} aborted in {theirs.Count}");
        }

        return comparisons;
    }

    private static Task<int> SetAsync(HttpClient http, int account) =>
        SendAsync(http, HttpMethod.Put, $"shop/credit/c{account}", new { cents = Plenty });

    /// <returns>How often it was refused and repeated, on its own account.</returns>
    private static async Task<int> SendAsync<TBody>(HttpClient http, HttpMethod method, string path, TBody body)
    {
        var key = $"{Guid.NewGuid()}";
        for (var refused = 0; ; refused++)
        {
            using var request = new HttpRequestMessage(method, path) { Content = JsonContent.Create(body) };
            request.Headers.Add("Idempotency-Key", key);
            using var answer = await http.SendAsync(request);
            if (answer.IsSuccessStatusCode) return refused;
            if (answer.StatusCode != HttpStatusCode.ServiceUnavailable || refused == MostAttempts)
                throw new InvalidOperationException($"{path}: {(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
        }
    }

    /// <summary>Callers do not see them: the silos repeat them.</summary>
    private static async Task<long> AbortedAsync(BenchmarkWorld world, HttpClient http)
    {
        var pages = await Task.WhenAll((await world.Admin.GetWorldAsync(default)).Silos.Select(
            silo => http.GetStringAsync(new Uri(new Uri(silo.OperationsUrl!), "/metrics"))));
        return pages.SelectMany(page => page.Split('\n'))
            .Where(line => line.StartsWith("activeactive_transactions", StringComparison.Ordinal))
            .Where(line => line.Contains("\"aborted\"", StringComparison.Ordinal))
            .Sum(line => long.Parse(line[(line.LastIndexOf('}') + 2)..].Split(' ')[0], CultureInfo.InvariantCulture));
    }

    /// <summary>Something done with two accounts that are drawn at random, and how long it took in each slice.</summary>
    private sealed class Transfers
    {
        private readonly ConcurrentQueue<double> _took = [];
        private readonly List<double> _medians = [];
        private long _count;
        private long _repeated;

        public Transfers(string name, int accounts, int seed, Func<int, int, Task<int>> transfer)
        {
            var chance = new Random(seed);
            Variant = new(
                name,
                async () =>
                {
                    int from, ahead;
                    lock (chance) (from, ahead) = (chance.Next(accounts), chance.Next(1, accounts));
                    var began = Stopwatch.GetTimestamp();
                    Interlocked.Add(ref _repeated, await transfer(from, (from + ahead) % accounts));
                    _took.Enqueue(Stopwatch.GetElapsedTime(began).TotalSeconds);
                    Interlocked.Increment(ref _count);
                },
                Drain: async () =>
                {
                    _medians.Add(_took.Order().ElementAt(_took.Count / 2));
                    // The writes that end prepared states come a second later, and must not fall into the next slice.
                    if (name == "transfer") await Task.Delay(TimeSpan.FromSeconds(1.2));
                },
                Prepare: _took.Clear);
        }

        public Variant Variant { get; }

        public long Count => _count;

        public long Repeated => _repeated;

        /// <summary>The same rounds judged by median latency: the baseline's over this one's.</summary>
        public Comparison Median(Comparison rates, Transfers baseline)
        {
            var bases = baseline._medians.TakeLast(2 * rates.Ratios.Count).Chunk(2).Select(two => Math.Sqrt(two[0] * two[1])).ToArray();
            double[] ratios = [.. bases.Zip(_medians.TakeLast(rates.Ratios.Count), (theirs, own) => theirs / own)];
            return rates with
            {
                Name = string.Create(
                    CultureInfo.InvariantCulture, $"the same, p50 (baseline: {1e3 * bases.Order().ElementAt(bases.Length / 2):0.0} ms)"),
                Throughput = Interval.Of(ratios),
                Ratios = ratios,
                Cpu = null,
            };
        }
    }
}
