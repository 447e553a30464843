namespace ActiveActive.Arbitration;

/// <summary>One state within a hold, as its <see cref="Participant"/> needs it.</summary>
internal interface IParticipantCell
{
    string Name { get; }

    /// <summary>The effective encoded state, without prepared changes; empty if never written.</summary>
    ReadOnlyMemory<byte> Committed { get; }

    /// <summary>Whether it may be read at this instant (S4).</summary>
    bool IsServed { get; }

    /// <summary>Cancelled when the hold ends.</summary>
    CancellationToken OwnershipLost { get; }

    /// <summary>Why it is not served; known not applied.</summary>
    ActiveActiveException Refusal();

    /// <summary>Adopts the state of a committed transaction. Nothing is written: the decision is already durable.</summary>
    void Adopt(ReadOnlyMemory<byte> state);

    /// <summary>Commits a prepared state to the group's log.</summary>
    Task StoreAsync(PreparedState prepared);

    /// <summary>
    /// Runs an ordinary operation that changes nothing, which stores the state if <see cref="Participant.IsStoredAsPrepared"/>.
    /// </summary>
    Task RewriteAsync();
}
