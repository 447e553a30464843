namespace ActiveActive.Simulation.Transactions;

/// <summary>Known bugs in transactions. Each is injected into the wiring around the unchanged classes, and must fail a run.</summary>
public enum TransactionMutant
{
    /// <summary>No mutation.</summary>
    None = 0,

    /// <summary>"Aborted" is said without a fence.</summary>
    NoFence,

    /// <summary>The fence is kept only in memory, so an earlier owner's decision can resurface.</summary>
    FenceNotStored,

    /// <summary>A state votes yes without storing what it has prepared.</summary>
    PreparedNotStored,

    /// <summary>A coordinator forgets a commit before its states have stored it.</summary>
    ForgetsEarly,

    /// <summary>An owner whose lease has ended goes on voting and confirming.</summary>
    NoLease,

    /// <summary>Locks on read-only states are not validated.</summary>
    ReadsNotChecked,

    /// <summary>Read-only states are unlocked before the written ones are prepared, so a plain read does not wait.</summary>
    ReadsReleasedEarly,

    /// <summary>A state trusts the caller about which lock it held, and how often it used it.</summary>
    LockNotCompared,

    /// <summary>An ordinary read does not wait for the outcome of a prepared state.</summary>
    ReadPastPrepared,

    /// <summary>An ordinary write does not take the lock.</summary>
    WritePastLock,

    /// <summary>Commits are not remembered by their ids.</summary>
    NoDeduplication,

    /// <summary>Every lock requester counts as the youngest, so deadlocks are never broken. Needs a calm world.</summary>
    NobodyWounds,
}
