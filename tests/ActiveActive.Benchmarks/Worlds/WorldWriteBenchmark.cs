using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>
/// B16: a write as people make it, through the gateway of a whole world with three silos a site and stores that flush before they
/// acknowledge. An ordinary grain with <c>[PersistentState]</c> in the same store is the baseline.
/// </summary>
internal static class WorldWriteBenchmark
{
    private const int Keys = 2_000;
    private const int MostAttempts = 200;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);

    /// <summary>Both profiles, one after the other.</summary>
    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress) =>
        [.. await RunAsync("services", options, progress), .. await RunAsync("embedded", options, progress)];

    private static async Task<IReadOnlyList<Comparison>> RunAsync(string profile, BenchmarkOptions options, Action<string> progress)
    {
        progress($"starts a world of profile {profile}");
        using var world = await BenchmarkWorld.StartAsync(profile, options.SiloSettings);
        using var http = world.NewCaller();
        var owned = await OwnedAsync(world, http);
        var plain = Write("plain", http, HttpMethod.Put, "test/plain", [.. Enumerable.Range(0, Keys).Select(k => $"k{k}")], "value");
        var replicated = Write(
            "replicated", http, HttpMethod.Post, "test/replicated/counter", [.. Enumerable.Range(0, Keys).Select(k => $"k{k}")],
            "delta") with
        { Drain = world.ExchangedAsync };
        var strong = Write("strong", http, HttpMethod.Put, "test/strong", owned, "value");
        var run = new PairedRun(new SliceRunner(options.Callers, options.Slice, world.Processes), options.Pairs, options.Seed)
        {
            // Each grain's first write, and seventeen processes that compile: replicated writes have their pace after 20 s.
            WarmUp = TimeSpan.FromSeconds(30),
        };
        return await run.RunAsync(
            plain,
            [new Candidate($"B16 replicated / plain, {profile}, {options.Callers} callers", replicated, 0.8, 1.0),
                new Candidate($"B16 strong / plain, {profile}, {options.Callers} callers", strong, 0.6, 0.8)],
            progress);
    }

    /// <summary>Keys that the gateway's own site owns, where a plain grain would be as well.</summary>
    public static async Task<string[]> OwnedAsync(BenchmarkWorld world, HttpClient http)
    {
        var owned = new List<string>();
        for (var k = 0; owned.Count < Keys; k += 32)
            owned.AddRange((await Task.WhenAll(Enumerable.Range(k, 32).Select(async i =>
            {
                using var answer = await http.GetAsync($"test/strong/k{i}");
                return answer.IsSuccessStatusCode && answer.Headers.GetValues("Site").Single() == world.Home ? $"k{i}" : null;
            }))).OfType<string>());
        return [.. owned];
    }

    /// <summary>Writes that go through the keys in turn.</summary>
    public static Variant Write(string name, HttpClient http, HttpMethod method, string path, string[] keys, string field)
    {
        var next = 0;
        return new Variant(name, async () =>
        {
            var number = (uint)Interlocked.Increment(ref next);
            for (var attempt = 1; ; attempt++)
            {
                using var request = new HttpRequestMessage(method, $"{path}/{keys[number % keys.Length]}")
                {
                    Content = JsonContent.Create(new JsonObject { [field] = number }, MediaTypeHeaderValue.Parse("application/json")),
                };
                request.Headers.Add("Idempotency-Key", $"{name}-{number}");
                using var answer = await http.SendAsync(request);
                if (answer.IsSuccessStatusCode) return;
                // Repeated as a caller would, on the write's account: a group that changes its silo refuses for a moment.
                if (answer.StatusCode != HttpStatusCode.ServiceUnavailable || attempt == MostAttempts)
                    throw new InvalidOperationException(
                        $"{name}, attempt {attempt}: {(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
                await Task.Delay(RetryPause);
            }
        });
    }
}
