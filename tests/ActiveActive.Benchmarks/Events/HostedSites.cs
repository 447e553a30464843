using System.Diagnostics;
using ActiveActive.Arbitration;
using ActiveActive.Benchmarks.Worlds;
using Orleans.Streams;

namespace ActiveActive.Benchmarks.Events;

/// <summary>A world of the services profile whose two silos run in this process, so that they share a clock with the benchmark.</summary>
internal sealed class HostedSites : IAsyncDisposable
{
    public const string Streams = "bench.events";

    private readonly List<WebApplication> _silos = [];
    private BenchmarkWorld _world = null!;

    /// <summary>Those of site a.</summary>
    public IClusterClient Grains => _silos[0].Services.GetRequiredService<IClusterClient>();

    public IReadOnlyList<Process> Processes => _world.Processes;

    public Deliveries Deliveries { get; } = new();

    public static async Task<HostedSites> StartAsync()
    {
        var sites = new HostedSites();
        sites._world = await BenchmarkWorld.StartAsync(
            "services", [$"Sharing:Strong:0={typeof(HostedSites).Namespace}", $"Sharing:Strong:1=stream:{Streams}", "Sharing:Import=None"],
            sites.StartSilosAsync, "--own-silos", "--silos", "1");
        return sites;
    }

    /// <summary>Grains that site a holds, or site b.</summary>
    public TGrain[] Owned<TGrain>(string name, int count, bool inA = true) where TGrain : IGrainWithStringKey
    {
        var ownership = _silos[0].Services.GetRequiredService<IGroupOwnership>();
        return
        [
            .. Enumerable.Range(0, 1000 * count).Select(i => Grains.GetGrain<TGrain>($"{name}-{i}"))
                .Where(grain => ownership.Find(StrongGroups.Of(grain.GetGrainId(), ownership.Groups))!.IsServedHere == inA).Take(count),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_silos.Select(silo => silo.StopAsync()));
        foreach (var silo in _silos) await silo.DisposeAsync();
        _world.Dispose();
    }

    private Task StartSilosAsync(string data)
    {
        foreach (var file in BenchmarkWorld.SiloFiles(data))
        {
            var builder = BenchmarkWorld.SiloBuilder(file);
            builder.Services.AddSingleton(Deliveries);
            builder.AddActiveActiveSilo(silo => silo.AddLogStorageBasedLogConsistencyProvider()
                .AddMemoryStreams(Streams, streams => streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly)));
            builder.Logging.ClearProviders();
            _silos.Add(builder.Build());
        }

        return Task.WhenAll(_silos.Select(silo => silo.StartAsync()));
    }
}

/// <summary>Counts the events that are on their way. Thread-safe.</summary>
internal sealed class Deliveries
{
    private long _missing;

    /// <summary>When the last one reached its subscriber.</summary>
    public long ArrivedAt { get; set; }

    public void OnSent() => Interlocked.Increment(ref _missing);

    public void OnHandled() => Interlocked.Decrement(ref _missing);

    public async Task DrainAsync()
    {
        while (Interlocked.Read(ref _missing) > 0) await Task.Delay(1);
    }
}
