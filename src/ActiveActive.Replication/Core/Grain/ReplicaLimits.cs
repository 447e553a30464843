using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>Bounds of one grain's replicated state.</summary>
public sealed record ReplicaLimits
{
    /// <summary>The defaults.</summary>
    public static ReplicaLimits Default { get; } = new();

    /// <summary>
    /// Largest encoded state, and largest delta, in bytes; a state that is larger already may not grow. Default 512 KiB. Twice this, with
    /// what surrounds it, must fit what the store takes in one write, and once what the hub carries in one event.
    /// </summary>
    public int MaxStateBytes { get; init; } = 512 << 10;

    /// <summary>Most changes in one write. Default 256.</summary>
    public int MaxChangesPerWrite { get; init; } = 256;

    /// <summary>Most changes that wait. Default 4,096; one more is refused.</summary>
    public int MaxQueue { get; init; } = 4096;

    /// <summary>How often a write of unknown outcome is looked into before its callers are told that it is unknown. Default 7.</summary>
    public int SettleAttempts { get; init; } = 7;

    /// <summary>
    /// Pause before the first of these attempts; before each further one it is twice as long, up to 16 times. Default 100 ms, which makes
    /// 6.3 s of seven: the client library has taken up to 3.2 s to connect to a store that was restarted at once.
    /// </summary>
    public TimeSpan SettlePause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Total time for attempts that the store does not answer. Default 7 s, so that callers hear <i>unknown</i> before they time out.
    /// </summary>
    public TimeSpan SettleTime { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>How far ahead of the wall clock a stamp from another site may be before it is quarantined. Default 1 min.</summary>
    public TimeSpan MaxClockAhead { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Caps on decoding. Not below what may ever have been written: a grain stays readable when <see cref="MaxStateBytes"/> is lowered, or
    /// lower here than in the site that wrote.
    /// </summary>
    public CrdtLimits Decoding => CrdtLimits.Default with { MaxBytes = Math.Max(CrdtLimits.Default.MaxBytes, MaxStateBytes) };
}

/// <summary>
/// How old what an activation remembers of its store may be when a call begins (G8). Pure: instants and spans are in any one unit of a
/// clock that only goes forward.
/// </summary>
/// <param name="Most">The oldest that may be shown.</param>
/// <remarks>It is as old as the question behind the store's last confirmation (<see cref="GrainReplica{T}.Confirmations"/>), counted from
/// before that was sent: an answer may lie about for longer than its content is true, in a process that was halted for instance.</remarks>
public readonly record struct MemoryAge(long Most)
{
    /// <summary>
    /// Whether nothing need be done: so that a grain that is in use waits for no comparison, one is made ahead of time, in the last fifth.
    /// </summary>
    /// <param name="confirmed">Before the question was sent.</param>
    /// <param name="now">Now.</param>
    public bool IsRecent(long confirmed, long now) => now - confirmed < Most / 5 * 4;

    /// <summary>Whether it may be shown to a call.</summary>
    /// <param name="confirmed">Before the question was sent.</param>
    /// <param name="began">When the call began.</param>
    public bool MayBeShown(long confirmed, long began) => began - confirmed < Most;

    /// <summary>
    /// Whether the store should be asked before a call has to: early enough that its answer is there when <see cref="IsRecent"/> ends.
    /// </summary>
    /// <param name="confirmed">Before the question was sent.</param>
    /// <param name="now">Now.</param>
    public bool IsAging(long confirmed, long now) => now - confirmed >= Most / 5 * 3;

    /// <summary>
    /// Whether a grain is called so often that the store is asked ahead of its calls. Bounds what is asked in vain behind the last of them:
    /// ten questions at most.
    /// </summary>
    /// <param name="called">When a call began last.</param>
    /// <param name="now">Now.</param>
    public bool IsInUse(long called, long now) => now - called < Most * 6;
}

/// <summary>State or delta was written by code newer than this. Not applied; deploy the newer code here too.</summary>
[GenerateSerializer, Alias("aa.SchemaTooNew")]
public sealed class SchemaTooNewException(string grain, int found, int known) : ActiveActiveException(
    ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied,
    $"{grain} has schema {found}, this code knows {known}: run the newer version here too.");

/// <summary>A write exceeds the configured size. Nothing changed.</summary>
/// <param name="actual">Its size in bytes.</param>
/// <param name="limit">The limit in bytes.</param>
[GenerateSerializer, Alias("aa.StateTooLarge")]
public sealed class StateTooLargeException(int actual, int limit) : ActiveActiveException(
    ErrorSlugs.InvalidRequest, CallOutcome.NotApplied,
    $"the write is {actual} bytes and at most {limit} are allowed: split the state over several grains, or raise "
    + $"Replication:MaxStateBytes if the hub carries it.")
{
    /// <summary>Size of the write in bytes.</summary>
    [Id(0)]
    public int Actual { get; } = actual;

    /// <summary>The limit in bytes.</summary>
    [Id(1)]
    public int Limit { get; } = limit;
}
