namespace ActiveActive.Protocol.Ownership;

/// <summary>Something a holder wants done or tells.</summary>
public abstract record HolderOutput;

/// <summary>
/// Send a request to a site's store; whatever comes back goes to <see cref="GroupHolder.OnReply"/>. Silence needs no report.
/// </summary>
/// <param name="Site">Whose store.</param>
/// <param name="Request">The request. A snapshot's content is filled in by whoever carries it out, see
/// <see cref="StoreRequestKind.Install"/>.</param>
public sealed record SendToStore(SiteId Site, StoreRequest Request) : HolderOutput;

/// <summary>
/// The own store is fenced, and this is its log. The grains' states are what the store has of them, and the entries up to the watermark on
/// top; those behind it come as <see cref="HolderCommitted"/> once they are committed anew.
/// </summary>
/// <param name="Log">The log.</param>
public sealed record HolderRecovered(LogCopy Log) : HolderOutput;

/// <summary>These are committed now: apply and acknowledge them, in this order.</summary>
/// <param name="Entries">The next places.</param>
public sealed record HolderCommitted(IReadOnlyList<LogEntry> Entries) : HolderOutput;

/// <summary>From now on the group is served here, as long as the lease lasts.</summary>
public sealed record HolderServing : HolderOutput;

/// <summary>It is over: what is not acknowledged has an unknown outcome.</summary>
/// <param name="Reason">Why.</param>
public sealed record HolderClosed(CloseReason Reason) : HolderOutput;

/// <summary>Why a holder stopped.</summary>
public enum CloseReason
{
    /// <summary>Not closed.</summary>
    None = 0,

    /// <summary>The lease ran out before a renewal succeeded.</summary>
    LeaseLapsed = 1,

    /// <summary>The session was ended by a challenger.</summary>
    SessionEnded = 2,

    /// <summary>The arbiter's record names another holder or epoch.</summary>
    Superseded = 3,

    /// <summary>A store has been fenced by a later epoch.</summary>
    Fenced = 4,

    /// <summary>The own store is not the one that is in the set.</summary>
    OwnStoreLost = 5,

    /// <summary>Given away as planned.</summary>
    HandedOver = 6,

    /// <summary>
    /// A store of the set has committed writes that this holder never saw: the arbiter has lost memory. The group stays closed on this
    /// silo; an operator compares the stores and decides.
    /// </summary>
    Diverged = 7,

    /// <summary>
    /// The host cannot read the log's entries: a newer version wrote them. The group stays closed on this silo, which holds it until its
    /// session ends.
    /// </summary>
    Unreadable = 8,

    /// <summary>The arbiter knows less than it has acknowledged, as one that was restored from a backup does.</summary>
    ArbiterForgot = 9,
}

/// <summary>How much of a log travels and is kept at a time.</summary>
/// <param name="MaxEntries">Most entries of one append; at least 1.</param>
/// <param name="MaxBytes">Most bytes of their bodies; a single larger entry goes alone.</param>
/// <param name="MaxUnderWay">Most appends that another site's store has not answered yet; at least 1. What comes meanwhile shares the next
/// one.</param>
/// <param name="MaxJoinerLag">How many entries a store that is joining may be behind before the attempt is given up.</param>
public sealed record AppendLimits(int MaxEntries, int MaxBytes, int MaxUnderWay, int MaxJoinerLag)
{
    /// <summary>
    /// How many groups of a silo copy themselves to a returning store at once; at least 1, default 4. The others wait for their turn.
    /// </summary>
    public int MaxCopies { get; init; } = 4;

    /// <summary>256 entries, 256 KiB, 16 appends under way, 8,192 entries behind.</summary>
    public static AppendLimits Default { get; } = new(256, 256 << 10, 16, 8_192);
}

/// <summary>Where a holder stands with its group.</summary>
public enum HolderPhase
{
    /// <summary>Fencing its own store and reading what is there.</summary>
    Fencing = 0,

    /// <summary>Committing the entries that it found uncommitted.</summary>
    Recovering = 1,

    /// <summary>Reading and writing.</summary>
    Serving = 2,

    /// <summary>About to give the group away: nothing new is taken, what is under way is finished.</summary>
    Draining = 3,

    /// <summary>Over. A holder never opens again; the silo would need a new epoch.</summary>
    Closed = 4,
}
