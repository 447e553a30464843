using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Raises an event for every change of this silo's part in ownership, in order. A singleton.</summary>
public sealed class StrongDiagnostics
{
    /// <summary>Raised under the machine's lock: must return at once and not call back.</summary>
    public event Action<StrongEvent>? Changed;

    internal void Raise(StrongEvent change) => Changed?.Invoke(change);
}

/// <summary>Something that changed in this silo's part of ownership.</summary>
public abstract record StrongEvent
{
    private StrongEvent()
    {
    }

    /// <summary>This silo holds a group from now on, and recovers it.</summary>
    /// <param name="Group">The group.</param>
    /// <param name="Epoch">The term.</param>
    public sealed record Held(GroupId Group, Epoch Epoch) : StrongEvent;

    /// <summary>The group is served here from now on.</summary>
    /// <param name="Group">The group.</param>
    /// <param name="Epoch">The term.</param>
    public sealed record Serving(GroupId Group, Epoch Epoch) : StrongEvent;

    /// <summary>The hold is over.</summary>
    /// <param name="Group">The group.</param>
    /// <param name="Epoch">The term.</param>
    /// <param name="Reason">Why.</param>
    public sealed record Closed(GroupId Group, Epoch Epoch, CloseReason Reason) : StrongEvent;

    /// <summary>The silo's session is over; it goes on as another incarnation.</summary>
    /// <param name="Reason">Why.</param>
    public sealed record IncarnationEnded(CloseReason Reason) : StrongEvent;
}
