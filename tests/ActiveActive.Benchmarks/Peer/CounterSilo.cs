using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Worlds;
using Shop.Contracts;

namespace ActiveActive.Benchmarks.Peer;

/// <summary>A silo of a local world that answers HTTP itself, as the peer does. The world's gateway reaches the same grains.</summary>
internal static class CounterSilo
{
    public static async Task<int> ServeAsync(string settingsFile, CancellationToken cancellationToken)
    {
        var builder = BenchmarkWorld.SiloBuilder(settingsFile);
        var (port, _) = BenchmarkSilo.FreePorts();
        var address = $"http://127.0.0.1:{port}";
        builder.WebHost.UseUrls(address);
        builder.AddActiveActiveSilo();
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.MapActiveActive();
        var grains = app.Services.GetRequiredService<IGrainFactory>();
        app.MapPost(Counters.Route, (string key, CounterDelta change) =>
            grains.GetGrain<IReplicatedCounterGrain>(key).Add(change.Delta, default, CancellationToken.None));
        app.MapGet(Counters.Route, (string key) => grains.GetGrain<IReplicatedCounterGrain>(key).Get(CancellationToken.None));
        await app.StartAsync(cancellationToken);
        await BenchmarkProcess.ServeAsync(address, cancellationToken);
        await app.StopAsync(cancellationToken);
        return 0;
    }
}
