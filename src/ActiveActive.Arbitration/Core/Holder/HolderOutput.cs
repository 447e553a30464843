using System.ComponentModel;

namespace ActiveActive.Protocol.Ownership;

/// <summary>A holder's command or notification.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record HolderOutput;

/// <summary>
/// Send a request to a site's store; whatever comes back goes to <see cref="GroupHolder.OnReply"/>. Silence needs no report.
/// </summary>
/// <param name="Site">Whose store.</param>
/// <param name="Request">The request. Its executor fills in a snapshot's content; see <see cref="StoreRequestKind.Install"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SendToStore(SiteId Site, StoreRequest Request) : HolderOutput;

/// <summary>
/// The local store is fenced, and this is its log. The grains' states are the stored ones plus the entries up to the watermark; later
/// entries arrive as <see cref="HolderCommitted"/> once recommitted.
/// </summary>
/// <param name="Log">The log.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HolderRecovered(LogCopy Log) : HolderOutput;

/// <summary>These are committed now: apply and acknowledge them, in this order.</summary>
/// <param name="Entries">The next entries.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HolderCommitted(IReadOnlyList<LogEntry> Entries) : HolderOutput;

/// <summary>From now on the group is served here, as long as the lease lasts.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HolderServing : HolderOutput;

/// <summary>The hold ended: unacknowledged writes have an unknown outcome.</summary>
/// <param name="Reason">Why.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HolderClosed(CloseReason Reason) : HolderOutput;

/// <summary>Why a holder stopped.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CloseReason
{
    /// <summary>Not closed.</summary>
    None = 0,

    /// <summary>The silo has given up its lease without a handover. One that only runs out suspends the hold.</summary>
    LeaseLapsed = 1,

    /// <summary>The session was ended by a challenger.</summary>
    SessionEnded = 2,

    /// <summary>The arbiter's record names another holder or epoch.</summary>
    Superseded = 3,

    /// <summary>A store has been fenced by a later epoch.</summary>
    Fenced = 4,

    /// <summary>The local store is not the one in the set.</summary>
    OwnStoreLost = 5,

    /// <summary>Given away as planned.</summary>
    HandedOver = 6,

    /// <summary>
    /// A store in the set has committed writes that this holder never saw: the arbiter has lost data. The group stays closed on this silo;
    /// an operator compares the stores and decides.
    /// </summary>
    Diverged = 7,

    /// <summary>
    /// The host cannot read the log's entries: a newer version wrote them. The group stays closed on this silo, which holds it until its
    /// session ends.
    /// </summary>
    Unreadable = 8,

    /// <summary>The arbiter has lost acknowledged data, e.g. after a restore from backup.</summary>
    ArbiterForgot = 9,
}

/// <summary>Limits on log entries in flight and in memory.</summary>
/// <param name="MaxEntries">Maximum entries per append; at least 1.</param>
/// <param name="MaxBytes">Maximum total body bytes; a larger entry is sent alone.</param>
/// <param name="MaxUnderWay">Maximum appends in flight to another site's store; at least 1. Further entries are batched into the next
/// one.</param>
/// <param name="MaxJoinerLag">How many entries a joining store may lag before the attempt is abandoned.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppendLimits(int MaxEntries, int MaxBytes, int MaxUnderWay, int MaxJoinerLag)
{
    /// <summary>
    /// How many of a silo's groups are copied to a returning store at once; at least 1, default 4. The others wait their turn.
    /// </summary>
    public int MaxCopies { get; init; } = 4;

    /// <summary>256 entries, 256 KiB, 16 appends in flight, 8,192 entries of lag.</summary>
    public static AppendLimits Default { get; } = new(256, 256 << 10, 16, 8_192);
}

/// <summary>The phase of a holder.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum HolderPhase
{
    /// <summary>Fencing its own store and reading what is there.</summary>
    Fencing = 0,

    /// <summary>Committing the entries that it found uncommitted.</summary>
    Recovering = 1,

    /// <summary>Reading and writing.</summary>
    Serving = 2,

    /// <summary>About to hand over: accepts nothing new, finishes operations in flight.</summary>
    Draining = 3,

    /// <summary>Over. A holder never opens again; the silo would need a new epoch.</summary>
    Closed = 4,
}
