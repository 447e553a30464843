using System.Collections.Concurrent;
using System.Net;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Runtime.Hosting;
using Orleans.Serialization;
using Orleans.Storage;

namespace ActiveActive.Simulation.Programs;

/// <summary>One cluster of plain Orleans. It has no sites: a silo restarts in place of one, and none is lost.</summary>
internal sealed class PlainWeek : IWeekVenue
{
    private readonly ConcurrentDictionary<GrainId, byte[]> _rows = [];
    private readonly ReservedPorts _ports = new();
    private readonly Meetings _meetings = new();
    private readonly List<IHost> _silos = [];
    private IPEndPoint? _primary;
    private volatile Task _storeStall = Task.CompletedTask;
    private int _release = 1;

    public IClusterClient Front => _silos[0].Services.GetRequiredService<IClusterClient>();

    public IGrainFactory Updated { get; private set; } = null!;

    public async Task<IGrainFactory?> BeginAsync(ChoreKind day)
    {
        while (_silos.Count < 2) await JoinAsync();
        if (day == ChoreKind.Deploy)
        {
            _release++;
            await JoinAsync();
            Updated = _silos[^1].Services.GetRequiredService<IGrainFactory>();
            _silos.Reverse(_silos.Count - 2, 2);
        }

        return Stops(day) ? _silos[^1].Services.GetRequiredService<IGrainFactory>() : null;
    }

    public async Task DisturbAsync(ChoreKind day)
    {
        if (Stops(day) || day == ChoreKind.Deploy) await StopLastAsync(CancellationToken.None);
        if (day is ChoreKind.Join or ChoreKind.Restart or ChoreKind.StopSite) await JoinAsync();
    }

    public Task StallAsync(Chore stall, Task over)
    {
        if (stall.Kind == ChoreKind.SlowSilo) SiloStall.Begin(_silos[^1].Services, stall);
        if (stall.Kind == ChoreKind.SlowStore) _storeStall = over;
        return over;
    }

    public string? HarmOf(ChoreKind day) => null;

    public async ValueTask DisposeAsync()
    {
        while (_silos.Count > 0) await StopLastAsync(new(canceled: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ports.Dispose();
    }

    private static bool Stops(ChoreKind day) => day is ChoreKind.StopSilo or ChoreKind.Restart or ChoreKind.StopSite;

    private async Task StopLastAsync(CancellationToken cancellationToken)
    {
        using var silo = _silos[^1];
        _silos.Remove(silo);
        await silo.StopAsync(cancellationToken);
    }

    private async Task JoinAsync()
    {
        var port = _ports.Take();
        _primary ??= new(IPAddress.Loopback, port);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddSingleton(_meetings)
            .AddGrainStorage("Default", (services, _) => new Database(_rows, () => _storeStall, services.GetRequiredService<Serializer>()));

        // A silo that is voted out would end this process.
        builder.UseOrleans(silo => new Release(_release).AddTo(silo).AddConnectionGate()
            .UseLocalhostClustering(port, gatewayPort: 0, _primary)
            .UseInMemoryReminderService().Configure<ClusterMembershipOptions>(membership => membership.LivenessEnabled = false));
        _silos.Add(builder.Build());
        await _silos[^1].StartAsync();
    }

    /// <summary>Orleans' memory storage would end with a silo.</summary>
    private sealed class Database(ConcurrentDictionary<GrainId, byte[]> rows, Func<Task> stall, Serializer serializer) : IGrainStorage
    {
        public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await stall();
            grainState.RecordExists = rows.TryGetValue(grainId, out var row);
            grainState.State = row is null ? Activator.CreateInstance<T>() : serializer.Deserialize<T>(row)!;
        }

        public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await Task.Yield();
            await stall();
            rows[grainId] = serializer.SerializeToArray(grainState.State);
        }

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            throw new NotSupportedException("no chore clears a state.");
    }
}
