namespace ActiveActive.Simulation.Transactions;

/// <summary>
/// Known ways to get transactions wrong. Each is planted in the wiring around the unchanged classes, and must turn a run red.
/// </summary>
public enum TransactionMutant
{
    /// <summary>The product as it is.</summary>
    None = 0,

    /// <summary>"Aborted" is said without a fence.</summary>
    NoFence,

    /// <summary>The fence is kept in memory, where it does not stop an earlier owner's decision from coming back.</summary>
    FenceNotStored,

    /// <summary>A state votes yes without storing what it has prepared.</summary>
    PreparedNotStored,

    /// <summary>A coordinator forgets a commit before its states have stored it.</summary>
    ForgetsEarly,

    /// <summary>An owner whose lease has ended goes on voting and confirming.</summary>
    NoLease,

    /// <summary>Nobody checks that the lock of a state that was only read has held.</summary>
    ReadsNotChecked,

    /// <summary>What was only read is unlocked before what was written is prepared, which an ordinary read does not wait for.</summary>
    ReadsReleasedEarly,

    /// <summary>A state takes the caller's word for which lock it had, and how often it was used.</summary>
    LockNotCompared,

    /// <summary>An ordinary read does not wait for the outcome of a prepared state.</summary>
    ReadPastPrepared,

    /// <summary>An ordinary write does not take the lock.</summary>
    WritePastLock,

    /// <summary>Commits are not remembered by their ids.</summary>
    NoDeduplication,

    /// <summary>Whoever comes to a lock counts as the youngest, so that nobody ends a deadlock. Shows in a calm world.</summary>
    NobodyWounds,
}
