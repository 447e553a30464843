using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Replication;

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
        [.. await OnServicesAsync(options, progress), .. await RunAsync("embedded", options, progress)];

    public static Task<IReadOnlyList<Comparison>> OnServicesAsync(BenchmarkOptions options, Action<string> progress) =>
        RunAsync("services", options, progress);

    private static async Task<IReadOnlyList<Comparison>> RunAsync(string profile, BenchmarkOptions options, Action<string> progress)
    {
        progress($"starts a world of profile {profile}");
        using var world = await BenchmarkWorld.StartAsync(profile, options.SiloSettings);
        using var http = world.NewCaller();
        progress("waits until the last silo has its share");
        await Task.Delay(new ReplicationOptions().SlowStart);
        var owned = await OwnedAsync(world, http);
        string[] keys = [.. Enumerable.Range(0, Keys).Select(k => $"k{k}")];

        // Strong entries are trimmed up to three seconds after their commit.
        var runner = new SliceRunner(options.Callers, options.Slice, world.Processes) { Lead = TimeSpan.FromSeconds(3) };
        // Each grain's first write, and seventeen processes that compile: replicated writes have their pace after 20 s.
        return await new PairedRun(runner, options.Pairs, options.Seed) { WarmUp = TimeSpan.FromSeconds(30) }.RunAsync(
            Write("plain", http, HttpMethod.Put, "test/plain", keys, "value"),
            [
                new(Title("replicated"), Write("replicated", http, HttpMethod.Post, "test/replicated/counter", keys, "delta"), 0.8, 1),
                Strong("own", "the own site", owned),
                Strong("other", "the other site", [.. keys.Except(owned)]),
                Strong("both", "both sites", keys),
            ],
            progress);

        string Title(string kind) => $"B16 {kind} / plain, {profile}, {options.Callers} callers";

        Candidate Strong(string name, string whose, string[] some) =>
            new(Title($"strong, keys of {whose}"), Write($"strong-{name}", http, HttpMethod.Put, "test/strong", some, "value"), 0.6, 0.8);
    }

    /// <summary>Keys that the gateway's own site owns, where a plain grain would be as well.</summary>
    public static async Task<string[]> OwnedAsync(BenchmarkWorld world, HttpClient http)
    {
        var owned = new List<string>();
        for (var k = 0; owned.Count < Keys; k += 32)
        {
            if (k > 10 * Keys) throw new InvalidOperationException($"site {world.Home} owns only {owned.Count} of {k} keys");
            owned.AddRange((await Task.WhenAll(Enumerable.Range(k, 32).Select(async i =>
            {
                using var answer = await http.GetAsync($"test/strong/k{i}");
                return answer.IsSuccessStatusCode && answer.Headers.GetValues("Site").Single() == world.Home ? $"k{i}" : null;
            }))).OfType<string>());
        }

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
