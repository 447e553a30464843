namespace ActiveActive.Arbitration;

/// <summary>One state within a hold, as its <see cref="Participant"/> needs it.</summary>
internal interface IParticipantCell
{
    string Name { get; }

    /// <summary>The encoded state that counts, without what is prepared; empty when it was never written.</summary>
    ReadOnlyMemory<byte> Committed { get; }

    /// <summary>Whether it may be read at this instant (S4).</summary>
    bool IsServed { get; }

    /// <summary>Cancelled when the hold ends.</summary>
    CancellationToken OwnershipLost { get; }

    /// <summary>Why it is not served; known not applied.</summary>
    ActiveActiveException Refusal();

    /// <summary>Makes a state count whose transaction has committed. Nothing is written: the decision is durable.</summary>
    void Adopt(ReadOnlyMemory<byte> state);

    /// <summary>Commits a prepared state to the group's log.</summary>
    Task StoreAsync(PreparedState prepared);

    /// <summary>
    /// Runs an ordinary operation that changes nothing, which stores the state if <see cref="Participant.IsStoredAsPrepared"/>.
    /// </summary>
    Task RewriteAsync();
}

/// <summary>What the participants of a silo share.</summary>
/// <param name="Limits">Of their locks.</param>
/// <param name="MostWaiting">How many may wait for one state.</param>
/// <param name="Time">The clock.</param>
/// <param name="NextGrant">A number above 0 that no owner of a state has given before.</param>
/// <param name="HasCommitted">Asks a coordinator what became of an attempt.</param>
/// <param name="Waiting">Is told by how many the number of those who wait has changed.</param>
internal sealed record ParticipantContext(
    LockLimits Limits, int MostWaiting, TimeProvider Time, Func<long> NextGrant, Func<int, Guid, Task<bool>> HasCommitted,
    Action<int> Waiting);
