using Orleans.Streams;

namespace ActiveActive.EventHubs;

/// <summary>
/// An event's position: hub partition and offset. Passed to subscribers with each event, for applications that store their own checkpoint.
/// </summary>
[GenerateSerializer, Immutable, Alias("aa.EventHubSequenceToken")]
public sealed class EventHubSequenceToken : StreamSequenceToken
{
    /// <summary>For the serializer.</summary>
    public EventHubSequenceToken()
    {
    }

    internal EventHubSequenceToken(HubPartition partition, int generation, long offset)
    {
        (Partition, Generation, SequenceNumber) = (partition, generation, offset);
    }

    /// <summary>The partition. Its hub identity changes when the hub is recreated.</summary>
    [Id(0)]
    public HubPartition Partition { get; private set; }

    /// <summary>The offset in the partition.</summary>
    public long Offset => SequenceNumber;

    /// <summary>Same as <see cref="Offset"/>.</summary>
    [Id(1)]
    public override long SequenceNumber { get; protected set; }

    /// <summary>Always 0: an event is one message of the hub.</summary>
    public override int EventIndex
    {
        get => 0;
        protected set { }
    }

    /// <summary>How often the reader has seen the hub recreated. Orders one reader's tokens when offsets restart.</summary>
    [Id(2)]
    internal int Generation { get; private set; }

    internal PartitionPosition Position => new(Generation, SequenceNumber);

    /// <inheritdoc/>
    public override bool Equals(StreamSequenceToken? other) =>
        other is EventHubSequenceToken token && token.Partition == Partition && token.SequenceNumber == SequenceNumber;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as StreamSequenceToken);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Partition, SequenceNumber);

    /// <inheritdoc/>
    /// <exception cref="ArgumentException">The other token is from a different provider.</exception>
    public override int CompareTo(StreamSequenceToken? other) => other switch
    {
        null => 1,
        EventHubSequenceToken token => Position.CompareTo(token.Position),
        _ => throw new ArgumentException(
            $"a {other.GetType().Name} cannot be compared with an {nameof(EventHubSequenceToken)}", nameof(other)),
    };

    /// <inheritdoc/>
    public override string ToString() => $"{Partition}@{SequenceNumber}";
}

/// <summary>A position in a partition as one reader sees it: offsets restart whenever the hub is recreated.</summary>
internal readonly record struct PartitionPosition(int Generation, long Offset) : IComparable<PartitionPosition>
{
    public PartitionPosition Next => this with { Offset = Offset + 1 };

    public static bool operator <(PartitionPosition left, PartitionPosition right) => left.CompareTo(right) < 0;

    public static bool operator >(PartitionPosition left, PartitionPosition right) => left.CompareTo(right) > 0;

    public static bool operator <=(PartitionPosition left, PartitionPosition right) => left.CompareTo(right) <= 0;

    public static bool operator >=(PartitionPosition left, PartitionPosition right) => left.CompareTo(right) >= 0;

    public int CompareTo(PartitionPosition other) =>
        Generation != other.Generation ? Generation.CompareTo(other.Generation) : Offset.CompareTo(other.Offset);
}
