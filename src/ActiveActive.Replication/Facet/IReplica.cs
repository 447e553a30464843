using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>An untyped view of one activation's replicated state, for the extension, relay and directory.</summary>
internal interface IReplica
{
    /// <summary>The activation.</summary>
    IGrainContext Context { get; }

    /// <summary>Name of the state within the grain.</summary>
    string Name { get; }

    /// <summary>The grain: type and key.</summary>
    string Grain { get; }

    /// <summary>The grain's key in the store.</summary>
    string Key { get; }

    /// <summary>Schema of its bytes.</summary>
    int Schema { get; }

    /// <summary>Bytes of the state as it was last read or written. Any thread.</summary>
    int StoredBytes { get; }

    /// <summary>The next shipment; null when there is none. Any thread.</summary>
    PendingShipment? Pending { get; }

    /// <summary>A life's dots up to the given one are being sent to the hub. Any thread.</summary>
    void OnShipping(string life, long to);

    /// <summary>A life's dots up to the given one are in the hub. Any thread.</summary>
    void OnShipped(string life, long to);

    /// <summary>Whether its activation takes calls. Any thread.</summary>
    bool IsActive { get; }

    /// <summary>Memory may be stale: the next call compares it with the store first. Any thread.</summary>
    void Doubt();

    /// <summary>Merges what another site wrote, in order. On the grain's scheduler.</summary>
    /// <param name="deltas">The deltas.</param>
    /// <param name="incarnation">The local store incarnation they must be durable under; null for any.</param>
    /// <exception cref="Store.StoreException">The store has another incarnation, or did not accept them.</exception>
    Task<MergeAnswer[]> MergeAsync(EncodedDelta[] deltas, string? incarnation);

    /// <summary>Rewrites a value that a merge discarded; false if it is already visible. On the grain's scheduler.</summary>
    Task<bool> RestoreAsync(int schema, ReadOnlyMemory<byte> replay);

    /// <summary>Buries the state if it is a tombstone (<see cref="BurialChange{T}"/>). On the grain's scheduler.</summary>
    /// <param name="incarnation">The local store incarnation it must be durable under.</param>
    /// <param name="retired">Minimum version of the partition's retired lives it must know.</param>
    Task<BuriedGrain?> BuryAsync(string incarnation, long retired);

    /// <summary>Forgets retired lives (<see cref="ForgettingChange{T}"/>). On the grain's scheduler.</summary>
    /// <param name="incarnation">The local store incarnation it must be durable under.</param>
    /// <param name="retired">Minimum version of the partition's retired lives it must know.</param>
    Task ForgetAsync(string incarnation, long retired);

    /// <summary>Waits until nothing is in flight, before deactivation. On the grain's scheduler.</summary>
    Task RestAsync(CancellationToken cancellationToken);

    /// <summary>Merges on the grain's scheduler, between turns, without a message. Any thread.</summary>
    /// <returns>The outcome of each; null if the grain is not active and must be called instead.</returns>
    Task<MergeAnswer[]>? TryMergeAsync(EncodedDelta[] deltas);
}

/// <summary>A replica as the one who makes it for a grain sees it.</summary>
internal interface IActivatedReplica : IReplica, ILifecycleParticipant<IGrainLifecycle>
{
    IRememberedState Memory { get; }

    /// <summary>Ends when the store has answered all that it was asked. On the grain's scheduler.</summary>
    Task InFlight { get; }
}
