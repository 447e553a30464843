using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.InMemory;
using ActiveActive.Store;
using ActiveActive.WorldTests.Operators;
using Microsoft.Extensions.Logging;

[assembly: RegisterProvider("lab", "Store", "ActiveActive", typeof(LabProvider))]
[assembly: RegisterProvider("lab", "Arbiter", "ActiveActive", typeof(LabProvider))]

namespace ActiveActive.WorldTests.Operators;

/// <summary>Gives stores and arbiters in memory addresses, and shows a <see cref="CommandRun"/> what is written to them.</summary>
internal sealed class LabProvider : IStoreProvider, IStrongStoreProvider, IReplicatedStoreProvider, IArbiterProvider
{
    private static readonly ConcurrentDictionary<string, MemoryStore> Stores = [];
    private static readonly ConcurrentDictionary<string, VolatileArbiter> Arbiters = [];

    static LabProvider() => NamedProviders.Add(typeof(LabProvider).Assembly);

    public static string NewStore() => $"lab://{Guid.NewGuid():n}";

    public static MemoryStore StoreAt(string address) => Stores.GetOrAdd(address, _ => new());

    public static string AddressOf(VolatileArbiter arbiter)
    {
        var host = $"{Guid.NewGuid():n}.invalid";
        Arbiters[host] = arbiter;
        return $"http://{host}";
    }

    public static VolatileArbiter ArbiterAt(string address) => Arbiters[new Uri(address).Host];

    public IArbiter Open(ArbiterConnection connection, TimeProvider time, ILogger logger) =>
        CommandRun.Watch<IArbiter>(Arbiters[connection.Endpoints[0].Host], connection.Endpoints[0].Host);

    public StoreAddress AddressOf(string connectionString) => StoreAt(connectionString).AddressOf(connectionString);

    public ISiteStates OpenSiteStates(ScriptedStoreOptions options, string serviceId, ILogger logger) =>
        CommandRun.Watch<IWatchedStates>(
            StoreAt(options.ConnectionString).OpenSiteStates(options, serviceId, logger), options.ConnectionString);

    public async Task<IStrongData> ConnectAsync(
        ScriptedStoreOptions options, string serviceId, StrongStoreAdmission admission, ILogger logger)
    {
        var data = await StoreAt(options.ConnectionString).ConnectAsync(options, serviceId, admission, logger);
        return CommandRun.Watch<IStrongData>(data, options.ConnectionString);
    }

    public async Task<IStrongInspection> InspectAsync(
        ScriptedStoreOptions options, string serviceId, bool mayFence, CancellationToken cancellationToken)
    {
        var inspection = await StoreAt(options.ConnectionString).InspectAsync(options, serviceId, mayFence, cancellationToken);
        return CommandRun.Watch<IStrongInspection>(inspection, options.ConnectionString);
    }

    public async Task<IReplicatedData> ConnectAsync(
        ReplicatedStoreOptions options, Incarnations? incarnations, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        var address = options.Connection.ConnectionString;
        if (incarnations is not null) CommandRun.Current?.BeforeWrite($"{address} admission");
        return CommandRun.Watch<IReplicatedData>(
            await StoreAt(address).ConnectAsync(options, incarnations, time, logger, cancellationToken), address);
    }
}

public interface IWatchedStates : ISiteStates, ISiteRecords;
