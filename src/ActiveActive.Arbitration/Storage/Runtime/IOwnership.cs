using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// A silo's ownership of groups. Its state machine changes one step at a time, and is seen only in a <see cref="SiloView"/>. Functions that
/// get one hold up all steps: they must be short, and call no code of the application. Thread-safe.
/// </summary>
internal interface IOwnership : ISiloContext
{
    /// <summary>Raised within a step whenever time has passed, or a lease, a phase or a record may have changed.</summary>
    event Action<SiloView> Stepped;

    GroupLocator Locator { get; }

    OwnershipReports Reports { get; }

    StalledPeers StalledPeers { get; }

    StrongFormat Format { get; }

    SiteList Sites { get; }

    GroupStores Stores { get; }

    TimeSpan LeaseRemaining { get; }

    /// <inheritdoc cref="SiloOwnership.IsArbiterAway"/>
    bool IsArbiterAway { get; }

    /// <summary>Whether it takes no more steps.</summary>
    bool IsStopped { get; }

    /// <summary>Why the machine last had to restart, for the health check; null if it never did.</summary>
    string? Trouble { get; }

    /// <summary>Looks at the state between two steps.</summary>
    T Read<T>(Func<SiloView, T> read);

    /// <summary>Between two steps, changes what is kept in step with the machine: admissions, rosters and subleases.</summary>
    void Change(Action<SiloView> change);

    /// <inheritdoc cref="Change"/>
    T Change<T>(Func<SiloView, T> change);

    /// <summary>Gives the machine an input, and carries out what it then asks for.</summary>
    /// <param name="change">The input.</param>
    /// <param name="only">The only holds that it can affect, if any are given. The others, possibly hundreds, are then skipped.</param>
    void Step(Action<SiloView> change, params ReadOnlySpan<HeldGroup> only);

    /// <summary>The same without a closure.</summary>
    /// <returns>The default if the machine has stopped.</returns>
    TResult? Step<TInput, TResult>(TInput input, Func<SiloView, TInput, TResult> change, params ReadOnlySpan<HeldGroup> only);

    /// <summary>Lets time pass.</summary>
    void Tick();

    /// <summary>Hands over what is held and ends the session.</summary>
    void Leave();

    /// <summary>The hold of a group, in whatever phase; null when it is not held here.</summary>
    HeldGroup? FindHeld(GroupId group);

    /// <summary>The published end of a hold's lease.</summary>
    long DeadlineTicksOf(HeldGroup held);

    bool HasLease(HeldGroup held);

    /// <summary>Whether a hold may be read and written at this instant (S4). Takes no lock.</summary>
    bool Serves(HeldGroup held);

    /// <inheritdoc cref="SiloOwnership.HasOrExpectsLease"/>
    bool HasOrExpectsLease(GroupId group);

    /// <summary>Waits until a hold is served again: for a short while, or for as long as a late renewal is expected.</summary>
    /// <returns>Whether it is served now.</returns>
    Task<bool> WaitAsync(HeldGroup held);
}

/// <summary>A silo's ownership at one instant. It is valid only within the function that has got it.</summary>
internal readonly struct SiloView(
    SiloOwnership machine, IReadOnlyDictionary<GroupId, HeldGroup> held, MonotonicTime now, List<Action> effects)
{
    /// <summary>The current incarnation's state machine.</summary>
    public SiloOwnership Machine => machine;

    public IReadOnlyDictionary<GroupId, HeldGroup> Held => held;

    public MonotonicTime Now => now;

    /// <summary>Within a step: defers an action until that has ended.</summary>
    public void AfterStep(Action effect) => effects.Add(effect);
}
