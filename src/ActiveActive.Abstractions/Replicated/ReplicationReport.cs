namespace ActiveActive;

/// <summary>How replicated state of one site stands. A snapshot: its parts are read one after the other.</summary>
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

    /// <summary>What waits to be shipped.</summary>
    [Id(4)]
    public required OutboxFigures Outbox { get; init; }

    /// <summary>What was received and could not be applied.</summary>
    [Id(5)]
    public required ParkedFigures Parked { get; init; }

    /// <summary>What would be lost if the site died now and never came back.</summary>
    [Id(6)]
    public required LossFigures LostIfDied { get; init; }

    /// <summary>What was shipped, by grain type, since the silos that run now have started.</summary>
    [Id(7)]
    public required IReadOnlyList<ShippedFigures> Shipped { get; init; }

    /// <summary>What arrived, by site of origin.</summary>
    [Id(8)]
    public required IReadOnlyList<ReceivedFigures> Received { get; init; }

    /// <summary>Silos that did not answer in time: the figures that only they know are missing.</summary>
    [Id(9)]
    public required IReadOnlyList<string> SilentSilos { get; init; }

    /// <summary>What is left of grains that were emptied.</summary>
    [Id(10)]
    public required TombstoneFigures Tombstones { get; init; }

    /// <summary>
    /// Grains, 16 at most, that were active in the last half minute and did not take what another site wrote, because their code blocks or
    /// hangs. It is stored without them.
    /// </summary>
    [Id(11)]
    public IReadOnlyList<string> SilentGrains { get; init; } = [];
}

/// <summary>The store of a site's replicated state.</summary>
/// <param name="Incarnation">Which life of the store it is; another one may have lost what the one before had.</param>
/// <param name="Durability">What an acknowledged write survives: <c>none</c>, <c>process-death</c> or <c>power-loss</c>.</param>
/// <param name="IsPowerSafe">Whether acknowledged writes survive a loss of power.</param>
/// <param name="Grains">States it holds.</param>
[GenerateSerializer, Immutable, Alias("aa.ReplicationStoreFigures")]
public sealed record ReplicationStoreFigures(
    [property: Id(0)] string Incarnation, [property: Id(1)] string Durability, [property: Id(2)] bool IsPowerSafe,
    [property: Id(3)] long Grains);

/// <summary>
/// What waits to be shipped to the own hub. Counts grains and not writes: what is written to a grain while it waits is shipped with it.
/// </summary>
/// <param name="Grains">Grains that wait or are under way.</param>
/// <param name="OldestMilliseconds">Since when the oldest of them waits, in ms; 0 when none does.</param>
/// <param name="FullestPartition">Grains in the partition that has most of them.</param>
/// <param name="PartitionLimit">Grains of one partition at which a first write of one more is refused.</param>
[GenerateSerializer, Immutable, Alias("aa.OutboxFigures")]
public sealed record OutboxFigures(
    [property: Id(0)] long Grains, [property: Id(1)] long OldestMilliseconds, [property: Id(2)] long FullestPartition,
    [property: Id(3)] int PartitionLimit);

/// <summary>Events that were received and could not be applied.</summary>
/// <param name="Events">How many.</param>
/// <param name="FullestPartition">Events in the partition that has most of them.</param>
/// <param name="PartitionLimit">Events of one partition that may be parked.</param>
/// <param name="FullPartitions">Partitions that have as many. Each stands still when it meets one more, until some are replayed or
/// dropped.</param>
[GenerateSerializer, Immutable, Alias("aa.ParkedFigures")]
public sealed record ParkedFigures(
    [property: Id(0)] long Events, [property: Id(1)] long FullestPartition, [property: Id(2)] int PartitionLimit,
    [property: Id(3)] IReadOnlyList<int> FullPartitions);

/// <summary>
/// What is acknowledged at a site and not known to be durable at another: what would be lost if the site died now and never came back.
/// Never too low by what is known; a write that waits and is under way at once counts twice.
/// </summary>
[GenerateSerializer, Immutable, Alias("aa.LossFigures")]
public sealed record LossFigures
{
    /// <summary><see cref="OutboxGrains"/> and <see cref="UnconfirmedEvents"/> together.</summary>
    [Id(0)]
    public required long Total { get; init; }

    /// <summary>Grains with writes that are not in the own hub.</summary>
    [Id(1)]
    public required long OutboxGrains { get; init; }

    /// <summary>Events in the own hub that no other site is known to have: applied or durably parked.</summary>
    [Id(2)]
    public required long UnconfirmedEvents { get; init; }

    /// <summary>
    /// False when the figures are a lower bound: a silo did not answer, or the other site has not yet said how far it is with what was
    /// shipped before this silo shipped the partition.
    /// </summary>
    [Id(3)]
    public required bool IsComplete { get; init; }

    /// <summary>
    /// True when a loss of power would take acknowledged writes besides, because the store does not flush before it acknowledges. How many
    /// cannot be known.
    /// </summary>
    [Id(4)]
    public required bool PowerLossTakesMore { get; init; }

    /// <summary>
    /// How long ago the other site last said how far it is, in ms: the longest of all silos that have something to be confirmed. Null when
    /// none has.
    /// </summary>
    [Id(5)]
    public required long? ConfirmedMillisecondsAgo { get; init; }

    /// <summary>The same by grain type. Types in parentheses stand for what is not counted by type.</summary>
    [Id(6)]
    public required IReadOnlyList<LossOfType> Types { get; init; }
}

/// <summary>What was shipped of one grain type.</summary>
/// <param name="Type">The grain type.</param>
/// <param name="Events">Events the own hub has acknowledged.</param>
/// <param name="Bytes">Their bytes.</param>
[GenerateSerializer, Immutable, Alias("aa.ShippedFigures")]
public sealed record ShippedFigures([property: Id(0)] string Type, [property: Id(1)] long Events, [property: Id(2)] long Bytes);

/// <summary>What arrived from one site.</summary>
/// <param name="Origin">The site that shipped it.</param>
/// <param name="Gaps">Times that events were found to be missing, since the silos that run now have started.</param>
/// <param name="StatePending">Partitions whose state is still to be received over the site link, because something of them is missing here
/// or may be.</param>
/// <param name="Types">By grain type.</param>
/// <param name="Repair">How far that is.</param>
[GenerateSerializer, Immutable, Alias("aa.ReceivedFigures")]
public sealed record ReceivedFigures(
    [property: Id(0)] SiteId Origin, [property: Id(1)] long Gaps, [property: Id(2)] int StatePending,
    [property: Id(3)] IReadOnlyList<ReceivedOfType> Types,
    [property: Id(4)] RepairProgress Repair);

/// <summary>What is left of grains that were emptied.</summary>
/// <param name="Grains">Grains that are remembered until all sites have forgotten them; some may hold something again.</param>
/// <param name="OldestMilliseconds">Since when the oldest of them has been the same, in ms; 0 when there is none.</param>
/// <param name="RetiredIntervals">Intervals in which the lives of forgotten grains are kept, so that nothing of them comes back.</param>
[GenerateSerializer, Immutable, Alias("aa.TombstoneFigures")]
public sealed record TombstoneFigures(
    [property: Id(0)] long Grains, [property: Id(1)] long OldestMilliseconds, [property: Id(2)] long RetiredIntervals);

/// <summary>A grain type's part of <see cref="LossFigures"/>.</summary>
/// <param name="Type">The grain type.</param>
/// <param name="OutboxGrains">Grains with writes that are not in the own hub.</param>
/// <param name="UnconfirmedEvents">Events in the own hub that no other site is known to have.</param>
[GenerateSerializer, Immutable, Alias("aa.LossOfType")]
public sealed record LossOfType(
    [property: Id(0)] string Type, [property: Id(1)] long OutboxGrains, [property: Id(2)] long UnconfirmedEvents);

/// <summary>What arrived of one grain type from one site, since the silos that run now have started.</summary>
/// <param name="Type">The grain type.</param>
/// <param name="Applied">Events that brought news.</param>
/// <param name="Duplicates">Events that did not.</param>
/// <param name="Bytes">Bytes of all of them.</param>
/// <param name="LagP50">Median age of the oldest write in an event when it was durable here, in ms by the origin's clock, over the latest
/// 512 events of each silo.</param>
/// <param name="LagP99">99th percentile of the same.</param>
/// <param name="Conflicts">Conflicts with writes that it had not seen; those that lost nothing are not counted.</param>
[GenerateSerializer, Immutable, Alias("aa.ReceivedOfType")]
public sealed record ReceivedOfType(
    [property: Id(0)] string Type, [property: Id(1)] long Applied, [property: Id(2)] long Duplicates, [property: Id(3)] long Bytes,
    [property: Id(4)] long LagP50, [property: Id(5)] long LagP99, [property: Id(6)] long Conflicts);

/// <summary>
/// A site's progress in fetching what it knows to be missing: a gap in the log, or everything if the site is empty or was away for long.
/// </summary>
/// <param name="GrainsDone">States exchanged since the last time that something became missing.</param>
/// <param name="BytesDone">Bytes that crossed for them.</param>
/// <param name="GrainsLeft">Grains still to be looked at or exchanged, as estimated; 0 when nothing is missing, null while it cannot be
/// told.</param>
/// <param name="BytesLeft">Bytes they will take, if the rest is like what was done; null while it cannot be told.</param>
[GenerateSerializer, Immutable, Alias("aa.RepairProgress")]
public sealed record RepairProgress(
    [property: Id(0)] long GrainsDone, [property: Id(1)] long BytesDone, [property: Id(2)] long? GrainsLeft,
    [property: Id(3)] long? BytesLeft)
{
    /// <summary>Nothing was ever missing.</summary>
    public static RepairProgress None { get; } = new(0, 0, 0, 0);

    /// <summary>What two silos say together.</summary>
    public static RepairProgress operator +(RepairProgress one, RepairProgress other) =>
        new(one.GrainsDone + other.GrainsDone, one.BytesDone + other.BytesDone, one.GrainsLeft + other.GrainsLeft,
            one.BytesLeft + other.BytesLeft);
}
