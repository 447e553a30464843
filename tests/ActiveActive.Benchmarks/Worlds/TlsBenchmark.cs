using System.Diagnostics;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>
/// What section <c>Tls</c> costs a replicated write: two worlds side by side, with two silos a site, which take turns. Callers, stores and
/// hubs speak plain text in both.
/// </summary>
internal static class TlsBenchmark
{
    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        var folder = Directory.CreateTempSubdirectory("benchmark-secrets-").FullName;
        try
        {
            var script = Path.Combine(AppContext.BaseDirectory, "../../../../deploy/make-secrets");
            using (var making = Process.Start("env", ["SECURITY=tls", "sh", script, $"{folder}/authority", $"a={folder}"]))
                await making.WaitForExitAsync();
            progress("starts two worlds");
            using var plain = await BenchmarkWorld.StartAsync("services", [], "--silos", "2");
            using var secure = await BenchmarkWorld.StartAsync(
                "services", Tls("silo"), ["--silos", "2", .. Tls("gateway").Select(setting => $"--gateway-setting={setting}")]);
            using HttpClient toPlain = Connect(plain), toSecure = Connect(secure);
            var slices = new SliceRunner(options.Callers, options.Slice, [.. plain.Processes, .. secure.Processes]);
            return await new PairedRun(slices, options.Pairs, options.Seed) { WarmUp = TimeSpan.FromSeconds(45) }.RunAsync(
                Writes("plain text", plain, toPlain),
                [new Candidate($"TLS / plain text, {options.Callers} callers", Writes("TLS", secure, toSecure), 0.8, 0.95)], progress);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        string[] Tls(string role) =>
            [$"Tls:CertificateFile={folder}/{role}/service.pem", $"Tls:AuthorityFile={folder}/{role}/services.pem"];
    }

    private static HttpClient Connect(BenchmarkWorld world) =>
        new(new SocketsHttpHandler { UseProxy = false, UseCookies = false }) { BaseAddress = world.Gateway };

    private static Variant Writes(string name, BenchmarkWorld world, HttpClient http)
    {
        string[] keys = [.. Enumerable.Range(0, 2000).Select(key => $"k{key}")];
        var writes = WorldWriteBenchmark.Write(name, http, HttpMethod.Post, "test/replicated/counter", keys, "delta");
        return writes with { Drain = world.ExchangedAsync };
    }
}
