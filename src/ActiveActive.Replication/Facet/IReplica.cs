using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>One activation's replicated state, without its type: what extension, relay and directory need of it.</summary>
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

    /// <summary>The next shipment; null when there is none. Any thread.</summary>
    PendingShipment? Pending { get; }

    /// <summary>Everything of a life up to a dot is being sent to the hub. Any thread.</summary>
    void OnShipping(string life, long to);

    /// <summary>Everything of a life up to a dot is in the hub. Any thread.</summary>
    void OnShipped(string life, long to);

    /// <summary>Whether its activation takes calls. Any thread.</summary>
    bool IsActive { get; }

    /// <summary>What is remembered may be behind the store: the next call compares it first. Any thread.</summary>
    void Doubt();

    /// <summary>Merges what another site wrote, in order. On the grain's scheduler.</summary>
    /// <param name="deltas">The deltas.</param>
    /// <param name="incarnation">Incarnation of the own store they are to be durable under; null for any.</param>
    /// <exception cref="Store.StoreException">The store is another incarnation, or did not take them.</exception>
    Task<MergeAnswer[]> MergeAsync(EncodedDelta[] deltas, string? incarnation);

    /// <summary>Writes a value again that a merge discarded; false when it is shown already. On the grain's scheduler.</summary>
    Task<bool> RestoreAsync(int schema, ReadOnlyMemory<byte> replay);

    /// <summary>Buries the state if it is a tombstone (<see cref="BurialChange{T}"/>). On the grain's scheduler.</summary>
    /// <param name="incarnation">Incarnation of the own store it is to be durable under.</param>
    /// <param name="retired">Least version of the partition's retired lives it is to know.</param>
    Task<BuriedGrain?> BuryAsync(string incarnation, long retired);

    /// <summary>Forgets what it remembers of retired lives (<see cref="ForgettingChange{T}"/>). On the grain's scheduler.</summary>
    /// <param name="incarnation">Incarnation of the own store it is to be durable under.</param>
    /// <param name="retired">Least version of the partition's retired lives it is to know.</param>
    Task ForgetAsync(string incarnation, long retired);

    /// <summary>Waits until nothing is under way, before its activation ends. On the grain's scheduler.</summary>
    Task RestAsync(CancellationToken cancellationToken);

    /// <summary>Does so on the grain's scheduler, between its turns, without a message. Any thread.</summary>
    /// <returns>What became of each; null when the grain is not active yet or not any more, and has to be called.</returns>
    Task<MergeAnswer[]>? TryMergeAsync(EncodedDelta[] deltas);
}
