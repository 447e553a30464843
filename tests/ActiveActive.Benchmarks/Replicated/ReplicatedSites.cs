using System.Diagnostics;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// Two sites with one silo each: the home site's in this process, the far one's in another, which a quota can hold together with the hubs.
/// </summary>
internal sealed class ReplicatedSites : IAsyncDisposable
{
    private const double QuotaCores = 0.25;
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);

    private readonly ReplicatedServices _services;
    private readonly BenchmarkProcess _far;
    private readonly IHost _home;
    private readonly ReplicatedStore _farStore;

    private ReplicatedSites(ReplicatedServices services, BenchmarkProcess far, IHost home, ReplicatedStore farStore)
    {
        (_services, _far, _home, _farStore) = (services, far, home, farStore);
        Relay = home.Services.GetRequiredService<RelayAgent>();
        Shipped = home.Services.GetRequiredService<ShippedTotals>();
        Grains = home.Services.GetRequiredService<IGrainFactory>();
        Others = [.. services.Processes, far.Process];
        Quota.Hold(far.Process, services.HubA.Process, services.HubB.Process, services.StoreB.Process);
    }

    /// <summary>How the machine is shared.</summary>
    public string Cores { get; private init; } = "";

    /// <summary>Grains of the home site.</summary>
    public IGrainFactory Grains { get; }

    /// <summary>Ships the home site's writes.</summary>
    public RelayAgent Relay { get; }

    /// <summary>What the home site has shipped.</summary>
    public ShippedTotals Shipped { get; }

    /// <summary>What the sites stand on.</summary>
    public ReplicatedServices Services => _services;

    /// <summary>Every process but this one: home store, far store, home hub, far hub, far silo.</summary>
    public IReadOnlyList<Process> Others { get; }

    /// <summary>Holds the far site and the hubs.</summary>
    public CpuQuota Quota { get; } = new(QuotaCores);

    public static async Task<ReplicatedSites> StartAsync()
    {
        var services = await ReplicatedServices.StartAsync();
        var far = await BenchmarkProcess.StartAsync(
            "replica", $"--redis={services.StoreB.Connection}", $"--hub={services.HubB.Address}", $"--other-hub={services.HubA.Address}");
        var home = await ReplicatedSilo.StartAsync("a", services.StoreA.Connection, services.HubA.Address, services.HubB.Address);
        var farStore = await ReplicatedStore.ConnectAsync(
            new ReplicatedStoreOptions
            {
                ServiceId = Connect.ServiceId,
                Connection = { ConnectionString = services.StoreB.Connection, Needed = StoreDurability.ProcessDeath }
            },
            () => Guid.NewGuid().ToString("n"), TimeProvider.System, NullLogger.Instance);
        using var self = Process.GetCurrentProcess();
        var cores = await Hosting.Cores.DivideAsync(
            [self, services.StoreA.Process], [services.HubA.Process, services.HubB.Process, services.StoreB.Process, far.Process]);
        return new ReplicatedSites(services, far, home, farStore) { Cores = cores };
    }

    /// <summary>Lifts the quota and waits until the far site has applied everything that was written.</summary>
    /// <remarks>Looks at memory first and at the far store last, so that looking costs next to nothing: it is on the account of what is
    /// measured.</remarks>
    public async Task AppliedAsync()
    {
        Quota.Lift();
        do await Task.Delay(Look);
        while (Relay.Owned.Any(relay => relay.Depth > 0));
        // What the store would hear a moment later belongs to the slice, too.
        await Relay.RecordAllAsync();
        var home = _home.Services.GetRequiredService<ISiteIdentity>().Site;
        foreach (var relay in Relay.Owned)
        {
            var (incarnation, last) = relay.Head;
            while (new PartitionInbox((await _farStore.ReadInboxAsync(relay.Partition, home)).Checkpoint).Highest(
                incarnation) < last) await Task.Delay(Look);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _home.StopAsync();
        _home.Dispose();
        await _farStore.DisposeAsync();
        _far.Dispose();
        _services.Dispose();
        Quota.Dispose();
    }
}
