namespace ActiveActive;

/// <summary>The replication status of one site. Its parts are read one after another, not atomically.</summary>
[GenerateSerializer, Immutable, Alias("aa.ReplicationReport")]
public sealed record ReplicationReport
{
    /// <summary>The site.</summary>
    [Id(0)]
    public required SiteId Site { get; init; }

    /// <summary>The silo that put the report together.</summary>
    [Id(1)]
    public required string Silo { get; init; }

    /// <summary>When it was taken, UTC by that silo's clock.</summary>
    [Id(2)]
    public required DateTimeOffset At { get; init; }

    /// <summary>The site's store.</summary>
    [Id(3)]
    public required ReplicationStoreFigures Store { get; init; }

    /// <summary>Writes waiting to be shipped.</summary>
    [Id(4)]
    public required OutboxFigures Outbox { get; init; }

    /// <summary>Received events that could not be applied.</summary>
    [Id(5)]
    public required ParkedFigures Parked { get; init; }

    /// <summary>What would be lost if the site died now and never came back.</summary>
    [Id(6)]
    public required LossFigures LostIfDied { get; init; }

    /// <summary>Events shipped since the current silos started, by grain type.</summary>
    [Id(7)]
    public required IReadOnlyList<ShippedFigures> Shipped { get; init; }

    /// <summary>Events received, by origin site.</summary>
    [Id(8)]
    public required IReadOnlyList<ReceivedFigures> Received { get; init; }

    /// <summary>Silos that did not answer in time: the figures that only they know are missing.</summary>
    [Id(9)]
    public required IReadOnlyList<string> SilentSilos { get; init; }

    /// <summary>Tombstones of emptied grains.</summary>
    [Id(10)]
    public required TombstoneFigures Tombstones { get; init; }

    /// <summary>
    /// Up to 16 grains, active in the last half minute, that did not accept another site's writes because their code blocks or hangs. Those
    /// writes are stored without the grain.
    /// </summary>
    [Id(11)]
    public IReadOnlyList<string> SilentGrains { get; init; } = [];
}

/// <summary>The store of a site's replicated state.</summary>
/// <param name="Incarnation">The store incarnation; a new one may have lost the previous one's data.</param>
/// <param name="Durability">What an acknowledged write survives: <c>none</c>, <c>process-death</c> or <c>power-loss</c>; the
/// same after <c>declared-</c> if only an operator says so; or <c>unknown</c>.</param>
/// <param name="IsPowerSafe">Whether acknowledged writes are known or declared to survive a loss of power.</param>
/// <param name="Grains">States it holds.</param>
[GenerateSerializer, Immutable, Alias("aa.ReplicationStoreFigures")]
public sealed record ReplicationStoreFigures(
    [property: Id(0)] string Incarnation, [property: Id(1)] string Durability, [property: Id(2)] bool IsPowerSafe,
    [property: Id(3)] long Grains);

/// <summary>The backlog for the local hub. Counts grains, not writes: further writes to a waiting grain are shipped with it.</summary>
/// <param name="Grains">Grains waiting or in flight.</param>
/// <param name="OldestMilliseconds">How long the oldest has waited, in ms; 0 if there is none.</param>
/// <param name="FullestPartition">Grains in the fullest partition.</param>
/// <param name="PartitionLimit">Limit per partition; at the limit, writes to additional grains are rejected.</param>
[GenerateSerializer, Immutable, Alias("aa.OutboxFigures")]
public sealed record OutboxFigures(
    [property: Id(0)] long Grains, [property: Id(1)] long OldestMilliseconds, [property: Id(2)] long FullestPartition,
    [property: Id(3)] int PartitionLimit);

/// <summary>Events that were received and could not be applied.</summary>
/// <param name="Events">How many.</param>
/// <param name="FullestPartition">Events in the fullest partition.</param>
/// <param name="PartitionLimit">Maximum parked events per partition.</param>
/// <param name="FullPartitions">Partitions at that limit. Each stops at the next event it must park, until some are replayed or
/// dropped.</param>
[GenerateSerializer, Immutable, Alias("aa.ParkedFigures")]
public sealed record ParkedFigures(
    [property: Id(0)] long Events, [property: Id(1)] long FullestPartition, [property: Id(2)] int PartitionLimit,
    [property: Id(3)] IReadOnlyList<int> FullPartitions);

/// <summary>
/// Writes acknowledged at a site but not known to be durable at another: the loss if the site died for good now. Errs on the high side of
/// what is known: a write that is both waiting and in flight counts twice.
/// </summary>
[GenerateSerializer, Immutable, Alias("aa.LossFigures")]
public sealed record LossFigures
{
    /// <summary><see cref="OutboxGrains"/> and <see cref="UnconfirmedEvents"/> together.</summary>
    [Id(0)]
    public required long Total { get; init; }

    /// <summary>Grains with writes not yet in the local hub.</summary>
    [Id(1)]
    public required long OutboxGrains { get; init; }

    /// <summary>Events in the local hub that no other site is known to have applied or durably parked.</summary>
    [Id(2)]
    public required long UnconfirmedEvents { get; init; }

    /// <summary>
    /// False if the figures are a lower bound: a silo did not answer, or the other site has not yet reported its progress on events shipped
    /// before this silo took over the partition.
    /// </summary>
    [Id(3)]
    public required bool IsComplete { get; init; }

    /// <summary>
    /// True if a power loss may also lose acknowledged writes: the store is not known to flush before it acknowledges.
    /// </summary>
    [Id(4)]
    public required bool PowerLossTakesMore { get; init; }

    /// <summary>
    /// Time since the other site last reported its progress, in ms: the maximum over all silos awaiting confirmation. Null if none is.
    /// </summary>
    [Id(5)]
    public required long? ConfirmedMillisecondsAgo { get; init; }

    /// <summary>The same by grain type. Types in parentheses stand for what is not counted by type.</summary>
    [Id(6)]
    public required IReadOnlyList<LossOfType> Types { get; init; }

    /// <summary>How long the oldest of <see cref="UnconfirmedEvents"/> has waited, in ms, to within seconds; 0 if there is none.</summary>
    [Id(7)]
    public long UnconfirmedMilliseconds { get; init; }
}

/// <summary>What was shipped of one grain type.</summary>
/// <param name="Type">The grain type.</param>
/// <param name="Events">Events the local hub has acknowledged.</param>
/// <param name="Bytes">Their bytes.</param>
[GenerateSerializer, Immutable, Alias("aa.ShippedFigures")]
public sealed record ShippedFigures([property: Id(0)] string Type, [property: Id(1)] long Events, [property: Id(2)] long Bytes);

/// <summary>What arrived from one site.</summary>
/// <param name="Origin">The site that shipped it.</param>
/// <param name="Gaps">Gaps in the event stream detected since the current silos started.</param>
/// <param name="StatePending">Partitions whose state must still be fetched over the site link, because data is or may be missing
/// here.</param>
/// <param name="Types">By grain type.</param>
/// <param name="Repair">Repair progress.</param>
[GenerateSerializer, Immutable, Alias("aa.ReceivedFigures")]
public sealed record ReceivedFigures(
    [property: Id(0)] SiteId Origin, [property: Id(1)] long Gaps, [property: Id(2)] int StatePending,
    [property: Id(3)] IReadOnlyList<ReceivedOfType> Types,
    [property: Id(4)] RepairProgress Repair);

/// <summary>Tombstones of emptied grains.</summary>
/// <param name="Grains">Grains tracked until all sites have forgotten them; some may hold data again.</param>
/// <param name="OldestMilliseconds">How long the oldest has been unchanged, in ms; 0 if there is none.</param>
/// <param name="RetiredIntervals">Intervals that record the lives of forgotten grains, so their data cannot reappear.</param>
[GenerateSerializer, Immutable, Alias("aa.TombstoneFigures")]
public sealed record TombstoneFigures(
    [property: Id(0)] long Grains, [property: Id(1)] long OldestMilliseconds, [property: Id(2)] long RetiredIntervals);

/// <summary>A grain type's part of <see cref="LossFigures"/>.</summary>
/// <param name="Type">The grain type.</param>
/// <param name="OutboxGrains">Grains with writes not yet in the local hub.</param>
/// <param name="UnconfirmedEvents">Events in the local hub that no other site is known to have.</param>
[GenerateSerializer, Immutable, Alias("aa.LossOfType")]
public sealed record LossOfType(
    [property: Id(0)] string Type, [property: Id(1)] long OutboxGrains, [property: Id(2)] long UnconfirmedEvents);

/// <summary>Events of one grain type received from one site since the current silos started.</summary>
/// <param name="Type">The grain type.</param>
/// <param name="Applied">Events with new data.</param>
/// <param name="Duplicates">Events that did not.</param>
/// <param name="Bytes">Bytes of all of them.</param>
/// <param name="LagP50">Median age of an event's oldest write when it became durable here, in ms by the origin's clock, over each silo's
/// latest 512 events.</param>
/// <param name="LagP99">99th percentile of the same.</param>
/// <param name="Conflicts">Conflicts with concurrent writes, excluding those that lost nothing.</param>
[GenerateSerializer, Immutable, Alias("aa.ReceivedOfType")]
public sealed record ReceivedOfType(
    [property: Id(0)] string Type, [property: Id(1)] long Applied, [property: Id(2)] long Duplicates, [property: Id(3)] long Bytes,
    [property: Id(4)] long LagP50, [property: Id(5)] long LagP99, [property: Id(6)] long Conflicts);

/// <summary>
/// A site's progress in fetching what it knows to be missing: a gap in the log, or everything if the site is empty or was away for long.
/// </summary>
/// <param name="GrainsDone">States exchanged since data last went missing.</param>
/// <param name="BytesDone">Bytes transferred for them.</param>
/// <param name="GrainsLeft">Estimated grains left to check or exchange; 0 if nothing is missing, null while unknown.</param>
/// <param name="BytesLeft">Bytes left, extrapolated from the work so far; null while unknown.</param>
[GenerateSerializer, Immutable, Alias("aa.RepairProgress")]
public sealed record RepairProgress(
    [property: Id(0)] long GrainsDone, [property: Id(1)] long BytesDone, [property: Id(2)] long? GrainsLeft,
    [property: Id(3)] long? BytesLeft)
{
    /// <summary>Nothing was ever missing.</summary>
    public static RepairProgress None { get; } = new(0, 0, 0, 0);

    /// <summary>Adds the progress of two silos.</summary>
    public static RepairProgress operator +(RepairProgress one, RepairProgress other) =>
        new(one.GrainsDone + other.GrainsDone, one.BytesDone + other.BytesDone, one.GrainsLeft + other.GrainsLeft,
            one.BytesLeft + other.BytesLeft);
}
