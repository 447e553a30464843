using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>
/// The constructor arguments that all <see cref="ReplicatedStateFacet{T}"/>s of a silo have in common, so that an activation pays one
/// look-up and one field for them. Every other class takes what it needs; a test keeps it so.
/// </summary>
internal sealed record FacetDependencies(
    StoreConnection Connection, LifeNumbers Lives, RetiredLivesCache Retired, MissingStates Missing,
    ReplicaLimits Limits, StateKinds Kinds, ClassFormats Formats,
    ReplicaDirectory Directory, RememberedStates Remembered, StandIns StandIns, MemoryKeeper Keeper,
    RelayAgent Relay, RemoteAcks Acks,
    MergeReporter Merges, ReplicationMetrics Metrics, TimeProvider Time)
{
    public ReplicatedStore Store => Connection.Store;
}
