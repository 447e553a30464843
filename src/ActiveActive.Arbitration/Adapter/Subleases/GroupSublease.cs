using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Keeps one group's <see cref="Sublease"/> in step with the silo's ownership, and publishes what calls read. Thread-safe.
/// </summary>
internal sealed class GroupSublease(GroupId id, IOwnership ownership, GroupAdmission admission, LeaseTimings timings)
{
    private volatile SubleaseView _view = new(null, IsServing: false, null, MonotonicTime.Never, MonotonicTime.Never);
    private TaskCompletionSource? _changed;

    /// <summary>Raised when there may be something to send.</summary>
    public event Action<GroupSublease, SiloView>? Followed;

    /// <summary>Raised between steps, when this silo's own hold has ended and before another is published.</summary>
    public event Action? HoldEnded;

    public GroupId Id => id;

    /// <summary>Use it with a <see cref="SiloView"/>.</summary>
    public Sublease Machine { get; } = new(id, timings);

    /// <summary>Read it before an activation's state, which changes first.</summary>
    public SubleaseView View => _view;

    /// <summary>Completes when the view or an activation's state changes.</summary>
    public Task Changed => ownership.Change(_ => (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task);

    public void Change(Action<Sublease> change) => ownership.Change(silo =>
    {
        change(Machine);
        Follow(silo);
    });

    public void Follow(SiloView silo)
    {
        if (!Machine.IsIdle) Machine.Follow(silo.Machine, admission.Locate(silo.Machine, silo.Now), silo.Now);
        var (changed, before) = (Machine.TakeChanged(), _view);
        var held = Machine.Own is null ? null : silo.Held.GetValueOrDefault(id);
        if (before.Held is not null && before.Held != held) HoldEnded?.Invoke();
        if ((held, held?.IsServing == true, Machine.Location, Machine.ValidUntil, Machine.KeptUntil)
            != (before.Held, before.IsServing, before.Location, before.ValidUntil, before.KeptUntil))
            _view = new(held, held?.IsServing == true, Machine.Location, Machine.ValidUntil, Machine.KeptUntil);
        if (changed.Length > 0 || !ReferenceEquals(_view, before)) Interlocked.Exchange(ref _changed, null)?.SetResult();
        if (Array.Exists(changed, static one => ((ActivationLease)one).HasToLeave))
            ThreadPool.UnsafeQueueUserWorkItem(Dismiss, changed, preferLocal: false);
        Followed?.Invoke(this, silo);
    }

    private static void Dismiss(BookedActivation[] changed)
    {
        foreach (var lease in changed.Cast<ActivationLease>().Where(lease => lease.HasToLeave)) lease.Dismiss();
    }
}

/// <summary>A <see cref="Sublease"/> at one moment. <paramref name="Held"/> is null for a guest.</summary>
internal sealed record SubleaseView(
    HeldGroup? Held, bool IsServing, GroupLocation? Location, MonotonicTime ValidUntil, MonotonicTime KeptUntil);
