namespace ActiveActive.Silo;

/// <summary>A stand-in for the silo's lifecycle, so that a single participant can be started or stopped separately.</summary>
internal sealed class SiloParts : ISiloLifecycle, IDisposable
{
    private readonly List<ILifecycleObserver> _parts = [];

    private SiloParts()
    {
    }

    /// <inheritdoc/>
    public int HighestCompletedStage => ServiceLifecycleStage.Active;

    /// <inheritdoc/>
    public int LowestStoppedStage => int.MaxValue;

    /// <summary>The observers that a participant subscribes.</summary>
    public static IReadOnlyList<ILifecycleObserver> Of(ILifecycleParticipant<ISiloLifecycle> participant)
    {
        using var life = new SiloParts();
        participant.Participate(life);
        return life._parts;
    }

    /// <inheritdoc/>
    public IDisposable Subscribe(string observerName, int stage, ILifecycleObserver observer)
    {
        _parts.Add(observer);
        return this;
    }

    /// <summary>Nothing to unsubscribe: the caller of <see cref="Of"/> drives the observers.</summary>
    public void Dispose()
    {
    }
}
