using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>One partition's events that go to the hub together, signed and in order.</summary>
internal sealed class PartitionShipment(PartitionRelay relay, HubRoom hub)
{
    public PartitionRelay Relay => relay;

    /// <summary>The hub's limit.</summary>
    public HubRoom Hub => hub;

    /// <summary>The events.</summary>
    public List<byte[]> Events { get; } = [];

    /// <summary>What each event says, in the same order.</summary>
    public List<Sent> Grains { get; } = [];

    /// <summary>Marked grains with nothing to ship, and how far the store knows them to be shipped.</summary>
    public List<(string Grain, string Life, long Dot)> Idle { get; } = [];

    /// <summary>Grains for which there was no room.</summary>
    public List<string> Later { get; } = [];

    /// <summary>Size of the events.</summary>
    public int Bytes { get; set; }

    /// <summary>One grain's event.</summary>
    public readonly record struct Sent(string Grain, string Type, PendingShipment Pending, IReplica? Replica, long Number, int Bytes);
}
