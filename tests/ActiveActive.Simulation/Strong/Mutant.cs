namespace ActiveActive.Simulation.Strong;

/// <summary>
/// Known bugs in strong state. Each is injected into the wiring around the unchanged state machines, and must fail the simulation: an
/// invariant that no mutant breaks proves nothing.
/// </summary>
public enum Mutant
{
    /// <summary>No mutation.</summary>
    None = 0,

    /// <summary>Stores take writes of any epoch.</summary>
    NoFence,

    /// <summary>
    /// Stores compare the epoch and not the nonce. Shows only when the arbiter forgets (see <see cref="StrongOptions.ArbiterForgets"/>).
    /// </summary>
    FenceWithoutNonce,

    /// <summary>A silo reads as long as any silo of its site has a lease.</summary>
    SiteWideLease,

    /// <summary>Writes waiting for a silent peer are acknowledged when the shrink is requested, instead of confirmed.</summary>
    AcknowledgeBeforeShrink,

    /// <summary>The lease counts from the answer to a renewal.</summary>
    DeadlineFromAnswer,

    /// <summary>A silo takes over although its store is not in the set.</summary>
    TakeOverFromOutside,

    /// <summary>A take-over by the other site leaves the lost site in the recorded set.</summary>
    TakeOverKeepsLostSite,

    /// <summary>A take-over does not end the old holder's session.</summary>
    TakeOverWithoutTombstone,

    /// <summary>A returning store's snapshot is taken before it starts receiving, and the gap goes unnoticed.</summary>
    CopyBeforeReceipt,

    /// <summary>Reads show what is not committed yet.</summary>
    ReadUncommitted,

    /// <summary>The arbiter applies writes without comparing.</summary>
    BlindPut,

    /// <summary>A timed-out transaction is retried against the current revisions.</summary>
    BlindRetry,

    /// <summary>Reads do not ask for the lease.</summary>
    ReadWithoutLease,

    /// <summary>Operation ids are ignored: a retry is a new operation.</summary>
    NoDeduplication,

    /// <summary>A store that lost data keeps its incarnation.</summary>
    SameIncarnationAfterLoss,

    /// <summary>A new holder drops uncommitted entries.</summary>
    DropUncommittedSuffix,

    /// <summary>A store accepts an append that overtook its predecessor, after an earlier holder's leftover entries.</summary>
    AppendBehindForeignEntries,

    /// <summary>One site's silos wait less than the other site's lease duration.</summary>
    ImpatientChallenger,

    /// <summary>Silos take over from the other site regardless of operators. Needs <see cref="StrongOptions.TakeOversByHand"/>.</summary>
    TakeOverUnasked,

    /// <summary>A patch builds on the last committed state. This and all below need <see cref="StrongOptions.HasCells"/>.</summary>
    PatchOnWrongBase,

    /// <summary>A store gets changes alone although deletions that it missed are forgotten.</summary>
    HorizonIgnored,

    /// <summary>A store gets changes alone although it has another history.</summary>
    LineageIgnored,

    /// <summary>A part moves the copy's cursor although an earlier one has not been answered.</summary>
    CursorPassesUnansweredPart,

    /// <summary>A copy is installed beneath a log that was trimmed further.</summary>
    InstallOfIncompleteCopy,

    /// <summary>A late part replaces a later version of its cell.</summary>
    LatePartPutsCellBack,

    /// <summary>A takeover counts a third site's store as in sync although it had left the set. Needs three sites, and no cells.</summary>
    TakeOverKeepsThirdSiteUnasked,

    /// <summary>A grain goes on under its silo's next hold. This and the next need <see cref="StrongOptions.HasGrains"/>.</summary>
    ActivationOutlivesHold,

    /// <summary>Grains are let in again once the last has deactivated.</summary>
    DepartureEndsBeforeHandOver,

    /// <summary>A sublease lasts a whole lease from its renewal. This and all below need <see cref="StrongOptions.HasGuests"/>.</summary>
    SubleaseOutlastsLease,

    /// <summary>A guest keeps an activation although the next holder has admitted another.</summary>
    TwoActivationsAcrossHandOver,

    /// <summary>The holder takes a write without a look at its roster.</summary>
    WriteFromPausedSilo,

    /// <summary>A group is handed over when its guests have been told to pause, and not when they have.</summary>
    HandOverWithoutPause,

    /// <summary>A guest whose sublease has lapsed goes on under the next holder, although another activation has run.</summary>
    ResumesAfterAnotherHasRun,

    /// <summary>A silent silo counts as dead. Needs <see cref="StrongOptions.OnlyStalls"/>.</summary>
    SlowIsDead,

    /// <summary>A successor serves at once, while the last holder still does without the arbiter.</summary>
    TakeOverIgnoresHeartbeats,
}
