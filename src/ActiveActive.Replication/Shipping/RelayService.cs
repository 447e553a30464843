using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace ActiveActive.Replication;

/// <inheritdoc cref="IRelayService"/>
[Reentrant]
internal sealed class RelayService(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, RelayAgent relayAgent, ReplicationWatch watch)
    : GrainService(id, silo, loggers), IRelayService
{
    public Task Mark(int partition, List<string> grains)
    {
        foreach (var grain in grains) relayAgent.MarkOwn(partition, grain);
        return Task.CompletedTask;
    }

    public Task<SiloFigures> Read() => Task.FromResult(watch.Read());

    public Task Record() => relayAgent.RecordAllAsync();
}

/// <summary>Reaches the <see cref="RelayService"/> of a silo.</summary>
internal sealed class RelayServiceClient(IServiceProvider services) : GrainServiceClient<IRelayService>(services)
{
    public IRelayService At(SiloAddress silo) => GetGrainService(silo);
}

/// <summary>
/// Lets a silo tell a partition's shipper that a grain has something to ship (only needed for grains that are not where
/// <see cref="PartitionPlacement"/> would put them, after membership changes), and ask for its figures for a report.
/// </summary>
[Alias("aa.IRelayService")]
internal interface IRelayService : IGrainService
{
    /// <summary>These grains have something to ship. May be lost: the next sweep finds them in the store.</summary>
    [OneWay, Alias("Mark")]
    Task Mark(int partition, List<string> grains);

    /// <summary>What only this silo knows of replication.</summary>
    [Alias("Read")]
    Task<SiloFigures> Read();

    /// <summary>Tells the store now what is in the hub.</summary>
    [Alias("Record")]
    Task Record();
}
