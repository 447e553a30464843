using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>Bounds of one grain's replicated state.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplicaLimits
{
    /// <summary>The highest limit that any silo may have. A state must fit in one message of the site link.</summary>
    internal const int MostStateBytes = 8 << 20;

    /// <summary>The most operations that one write takes from elsewhere. A server limits the fields that a script can write.</summary>
    internal const int MostOperationsAtOnce = 200;

    /// <summary>The defaults.</summary>
    public static ReplicaLimits Default { get; } = new();

    /// <summary>
    /// What local writes may grow the encoded state to, in bytes; merges may go further. Default 4 MiB. With overhead, twice this must fit
    /// in one store write.
    /// </summary>
    public int MaxStateBytes { get; init; } = 4 << 20;

    /// <summary>
    /// Whether the host's store has an archive for operations (<see cref="GrainWrite.Eviction"/>, <see cref="ReplicaStepKind.LookUp"/>).
    /// Default false: what leaves the ring is forgotten.
    /// </summary>
    internal bool ArchivesOperations { get; init; }

    /// <summary>Slots in the ring of operations; constant for the life of the data. Default and maximum 1,000.</summary>
    internal int RingSlots { get; init; } = OperationMemory.Capacity;

    /// <summary>How many operations of another site one write remembers.</summary>
    internal int OperationsPerMerge => Math.Min(RingSlots, MostOperationsAtOnce);

    /// <summary>Maximum changes per write. Default 256.</summary>
    public int MaxChangesPerWrite { get; init; } = 256;

    /// <summary>Maximum queued changes; more are rejected. Default 4,096.</summary>
    public int MaxQueue { get; init; } = 4096;

    /// <summary>Attempts to learn a write's outcome before it is reported to its callers as unknown. Default 7.</summary>
    public int SettleAttempts { get; init; } = 7;

    /// <summary>
    /// Pause before the first of these attempts; it doubles each time, up to 16 times as long. Default 100 ms, or 6.3 s for seven attempts:
    /// the client library has taken up to 3.2 s to reconnect to a store that restarted immediately.
    /// </summary>
    public TimeSpan SettlePause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Total time for attempts that the store does not answer. Default 7 s, so that callers hear <i>unknown</i> before they time out.
    /// </summary>
    public TimeSpan SettleTime { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>How far ahead of the wall clock a stamp may be for later writes to follow it. Default 1 min.</summary>
    public TimeSpan MaxClockAhead { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Decoding limits. Never below what may have been written, so a grain stays readable if <see cref="MaxStateBytes"/> is lowered, or is
    /// lower here than in the site that wrote it.
    /// </summary>
    public CrdtLimits Decoding => CrdtLimits.Default with { MaxBytes = ReadableBytes };

    /// <summary>The largest state that is decoded.</summary>
    internal int ReadableBytes => Math.Max(MostStateBytes, MaxStateBytes);
}

/// <summary>
/// How stale an activation's copy of the stored state may be when a call begins (G8). Pure: instants and spans use any one unit of a
/// monotonic clock.
/// </summary>
/// <param name="Most">Maximum age a call may see.</param>
/// <remarks>Age counts from just before the request behind the store's last confirmation was sent
/// (<see cref="GrainReplica{T}.Confirmations"/>): a reply can go stale before it is processed, e.g. in a paused process.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct MemoryAge(long Most)
{
    /// <summary>
    /// Whether no action is needed. A comparison starts early, in the last fifth, so that a grain in use never waits for one.
    /// </summary>
    /// <param name="confirmed">Just before the request was sent.</param>
    /// <param name="now">Now.</param>
    public bool IsRecent(long confirmed, long now) => now - confirmed < Most / 5 * 4;

    /// <summary>Whether a call may see it.</summary>
    /// <param name="confirmed">Just before the request was sent.</param>
    /// <param name="began">When the call began.</param>
    public bool MayBeShown(long confirmed, long began) => began - confirmed < Most;

    /// <summary>
    /// Whether to ask the store ahead of any call: early enough for the reply to arrive before <see cref="IsRecent"/> ends.
    /// </summary>
    /// <param name="confirmed">Just before the request was sent.</param>
    /// <param name="now">Now.</param>
    public bool IsAging(long confirmed, long now) => now - confirmed >= Most / 5 * 3;

    /// <summary>
    /// Whether a grain is called often enough to ask the store ahead of its calls. Limits wasted requests after the last call to ten.
    /// </summary>
    /// <param name="called">When the last call began.</param>
    /// <param name="now">Now.</param>
    public bool IsInUse(long called, long now) => now - called < Most * 6;
}

/// <summary>State or delta was written by code newer than this. Not applied; deploy the newer code here too.</summary>
[GenerateSerializer, Alias("aa.SchemaTooNew")]
public sealed class SchemaTooNewException(string grain, int found, int known) : ActiveActiveException(
    ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied,
    $"{grain} has schema {found}, this code knows {known}: run the newer version here too.");

/// <summary>A write exceeds the configured size. Nothing changed.</summary>
[GenerateSerializer, Alias("aa.StateTooLarge")]
public sealed class StateTooLargeException : ActiveActiveException
{
    /// <summary>A write exceeds <see cref="ReplicaLimits.MaxStateBytes"/>.</summary>
    /// <param name="actual">Its size in bytes.</param>
    /// <param name="limit">The limit in bytes.</param>
    public StateTooLargeException(int actual, int limit) : this(actual, SizeLimit.Configured(limit))
    {
    }

    internal StateTooLargeException(int actual, SizeLimit limit) : base(
        ErrorSlugs.InvalidRequest, CallOutcome.NotApplied,
        $"the write is {actual} bytes and at most {limit.Bytes} are allowed: split the state over several grains, or {limit.Remedy}.") =>
        (Actual, Limit) = (actual, limit.Bytes);

    /// <summary>Size of the write in bytes.</summary>
    [Id(0)]
    public int Actual { get; }

    /// <summary>The limit in bytes.</summary>
    [Id(1)]
    public int Limit { get; }
}
