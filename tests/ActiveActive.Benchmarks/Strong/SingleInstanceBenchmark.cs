using System.Diagnostics;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Method;
using static System.FormattableString;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>What one activation across the sites costs a call that does next to nothing.</summary>
internal static class SingleInstanceBenchmark
{
    private const int Grains = 1_000;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await StrongSites.StartAsync();
        var (port, gateway) = BenchmarkSilo.FreePorts();
        using var plain = await new HostBuilder()
            .UseOrleans(silo => silo.UseLocalhostClustering(port, gateway, serviceId: Connect.ServiceId, clusterId: "plain")).StartAsync();
        using var plainClient = await ConnectAsync(gateway, "plain");
        using var client = await ConnectAsync(sites.A.GatewayPort, StrongSite.A.Value);
        IReadOnlyList<Comparison> rates =
        [
            .. await CompareAsync("from a client", GrainsOf(client), GrainsOf(plainClient)),
            .. await CompareAsync("within the silo", sites.A.Grains, GrainsOf(plain)),
        ];
        await FromOtherSiteAsync(sites, options, progress);
        foreach (var host in new[] { client, plainClient, plain }) await host.StopAsync();
        return rates;

        Task<IReadOnlyList<Comparison>> CompareAsync(string how, IGrainFactory ours, IGrainFactory orleans) =>
            new PairedRun(new SliceRunner(options.Callers, options.Slice, sites.Processes), options.Pairs, options.Seed).RunAsync(
                new Variant("plain Orleans", Calls<FieldGrain>(orleans)),
                [
                    new($"site-local grain / plain Orleans, {how}", new("site-local", Calls<FieldGrain>(ours)), 0.95, 0.98),
                    new($"single instance / plain Orleans, {how}", new("single", Calls<SingleFieldGrain>(ours)), 0.95, 0.98),
                ],
                line => progress($"{how}: {line}"));
    }

    private static async Task FromOtherSiteAsync(StrongSites sites, BenchmarkOptions options, Action<string> progress)
    {
        const int CallsARound = 15;
        var (call, ratios) = (Calls<SingleFieldGrain>(sites.B.Grains), new List<double>());
        for (var i = 0; i < 5 * Grains; i++) await call();
        sites.A.SetRoundTrip(TimeSpan.FromMilliseconds(20));
        for (var round = 0; round < options.Pairs; round++)
        {
            var (trip, began) = (await sites.A.MeasureRoundTripAsync(), Stopwatch.GetTimestamp());
            for (var i = 0; i < CallsARound; i++) await call();
            ratios.Add(Stopwatch.GetElapsedTime(began) / CallsARound / trip);
        }

        progress(Invariant($"a call from the other site / the link's round trip of 20 ms: {Interval.Of(ratios)}"));
    }

    private static Func<Task> Calls<TGrain>(IGrainFactory factory)
    {
        var grains = Enumerable.Range(0, Grains).Select(key => factory.GetGrain<IFieldGrain>(key, typeof(TGrain).FullName)).ToArray();
        var next = 0L;
        return () => grains[Interlocked.Increment(ref next) % Grains].Add(1);
    }

    private static IGrainFactory GrainsOf(IHost host) => host.Services.GetRequiredService<IGrainFactory>();

    private static Task<IHost> ConnectAsync(int gateway, string cluster) =>
        new HostBuilder().UseOrleansClient(client => client.UseLocalhostClustering(gateway, Connect.ServiceId, cluster)).StartAsync();
}

/// <summary>A number in a field.</summary>
[Alias("bench.single.IFieldGrain")]
public interface IFieldGrain : IGrainWithIntegerKey
{
    [Alias("Add")]
    Task<long> Add(int amount);
}

[GrainType("bench.in-field")]
internal class FieldGrain : Grain, IFieldGrain
{
    private long _count;

    public Task<long> Add(int amount) => Task.FromResult(_count += amount);
}

[GrainType("bench.single-field"), GlobalSingleInstance]
internal sealed class SingleFieldGrain : FieldGrain;
