namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// Known bugs in replicated state. Each is injected into the wiring around the unchanged state machines, or into the simulated store, and
/// must fail the simulation.
/// </summary>
public enum ReplicatedMutant
{
    /// <summary>No mutation.</summary>
    None = 0,

    /// <summary>The outbox is written in a second step, after the state.</summary>
    OutboxAfterState,

    /// <summary>The checkpoint moves before the events are applied.</summary>
    CheckpointBeforeApply,

    /// <summary>A store that lost data keeps its incarnation, so that dots are used again.</summary>
    SameIncarnationAfterLoss,

    /// <summary>A store takes writes made under an earlier incarnation.</summary>
    StaleIncarnationAccepted,

    /// <summary>Events are discarded unless their ship number is the highest so far.</summary>
    DiscardByShipNumber,

    /// <summary>A merge keeps what arrived and drops what this site added concurrently.</summary>
    MergeDropsConcurrentAdds,

    /// <summary>Shipping progress of an earlier life counts for the current one.</summary>
    ShippedMarkIgnoresLife,

    /// <summary>Missing events are not noticed.</summary>
    GapIgnored,

    /// <summary>A store accepts writes without checking the expected version.</summary>
    NoVersionCheck,

    /// <summary>Operation ids are ignored: a retry is a new operation.</summary>
    NoDeduplication,

    /// <summary>The whole pending delta is dropped once part of it has shipped.</summary>
    ShippedMarkClearsAll,

    /// <summary>
    /// Events that a site shipped before losing data are not reported back to it if they are applied after its request for state.
    /// </summary>
    LateEventsNotOwed,

    /// <summary>A store commits a merge but not its conflict ledger entries.</summary>
    ConflictsNotRecorded,

    /// <summary>An activation whose cache still holds data that its store lost reports that data as present.</summary>
    StaleActivationAnswers,

    /// <summary>Repaired state replaces local state instead of merging, so a returning site loses what only it had.</summary>
    RepairReplaces,

    /// <summary>A tombstone is forgotten before the other site has buried it.</summary>
    TombstoneCollectedEarly,

    /// <summary>Retired lives are not recorded.</summary>
    RetiredLivesForgotten,

    /// <summary>A site goes on writing under a life it has buried.</summary>
    BuriedLifeGoesOn,

    /// <summary>A store accepts a new grain or life even if lives were retired since the writer last checked.</summary>
    RetirementsNotChecked,

    /// <summary>After a write is refused because of retired lives, its life goes to another grain, although it was already used.</summary>
    LifeInUseGivenAway,

    /// <summary>A site that is refilled learns only the first page of the other's retired lives.</summary>
    OnlyFirstPageOfLivesLearned,

    /// <summary>An answer that ends within a range of a bucket counts for the whole range.</summary>
    ShortAnswerEndsRange,

    /// <summary>Cached state is returned without ever being checked against the store.</summary>
    MemoryNeverCompared,

    /// <summary>Cache age counts from the store's reply instead of from the request.</summary>
    MemoryCountedFromAnswer,

    /// <summary>A batched check confirms every grain's cache, whatever the store replied.</summary>
    LookNotCompared,

    /// <summary>A change that is a no-op on the cached state is acknowledged without asking the store.</summary>
    NothingDoneOnOldMemory,

    /// <summary>An activation that reads again keeps its own count of patches, and so writes one on the wrong base.</summary>
    PatchOnWrongBase,

    /// <summary>The archive forgets an operation before it has expired.</summary>
    OperationForgottenEarly,

    /// <summary>An activation that reads again keeps what it had looked up, although another may have archived it since.</summary>
    LookUpOutlivesRead,

    /// <summary>A tombstone is forgotten once two of three sites have buried it.</summary>
    ThirdSiteNotAsked,

    /// <summary>Sites that differ for no known cause do not exchange their retired lives.</summary>
    RetiredLivesNotCompared,
}
