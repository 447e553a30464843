using ActiveActive.EventHubs;
using ActiveActive.Operations;
using ActiveActive.Replication;

namespace ActiveActive.Silo;

/// <summary>The errors of the hubs that a silo replicates through, which no instrument can say.</summary>
internal sealed class HubConcerns(IServiceProvider services, TimeProvider time) : IConcernSource
{
    /// <summary>A hub that restarts, or moves a partition, fails for less.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public IEnumerable<Concern> Read()
    {
        if (services.GetService<ReplicationPeers>() is not { } peers) return [];
        Concern?[] all = [Sending(), .. peers.Members.Select(Reading)];
        return all.OfType<Concern>();
    }

    private Concern? Reading(SiteId origin) => Lasting(
        Hub(ReplicationStreams.ReaderName(origin)).Reading, "HubNotRead", origin.Value, $"cannot read the hub of site {origin}",
        "check that hub, the network to it, and this site's credentials for it");

    private Concern? Sending() => Hub(ReplicationStreams.WriterName).Sending switch
    {
        { IsThrottled: true } throttled => Lasting(
            throttled, "HubThrottled", "", "is slowed down by its site's hub",
            "raise the hub's throughput units (Kafka: its quota), or lengthen Replication:ShipInterval"),
        var trouble => Lasting(
            trouble, "HubNotWritten", "", "cannot write to its site's hub", "check that hub, the network to it, and the credentials"),
    };

    private HubHealth Hub(string provider) => services.GetRequiredKeyedService<HubHealth>(provider);

    private Concern? Lasting(HubTrouble? trouble, string kind, string subject, string what, string remedy) =>
        trouble is not null && time.GetUtcNow() - trouble.Since is var age && age >= Grace
            ? new(kind, subject, $"{what}: {ConcernLog.Cut(trouble.Error)}", remedy, IsCurrent: true, age) : null;
}
