using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>A silo's ownership, for those who keep state of their own in step with it.</summary>
internal interface IOwnershipSteps
{
    /// <summary>Raised under <see cref="Gate"/> whenever time has passed, or a lease, a phase or a record may have changed.</summary>
    event Action<MonotonicTime> Stepped;

    Lock Gate { get; }

    /// <summary>Read it under <see cref="Gate"/>.</summary>
    SiloOwnership Machine { get; }

    MonotonicTime Now { get; }

    TimeProvider Clock { get; }

    GroupId GroupOf(GrainId grain);

    HeldGroup? FindHeld(GroupId group);

    void Tick();
}
