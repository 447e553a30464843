using System.Globalization;

namespace ActiveActive.Arbitration;

/// <summary>One event for one subscriber.</summary>
/// <param name="Stamp">None until a commit of an ordinary write gives it one.</param>
/// <param name="Subscriber">Who gets it.</param>
/// <param name="Publisher">Whose change it was part of.</param>
/// <param name="At">Milliseconds of Unix time.</param>
/// <param name="Body">A <see cref="TypedEvent"/>, as Orleans serializes it.</param>
[GenerateSerializer, Immutable, Alias("aa.OutboxEvent")]
internal sealed record OutboxEvent(
    [property: Id(0)] EventStamp Stamp, [property: Id(1)] GrainId Subscriber, [property: Id(2)] GrainId Publisher,
    [property: Id(3)] long At, [property: Id(4)] ReadOnlyMemory<byte> Body)
{
    public const int LeastBytes = 44;

    public int Bytes => LeastBytes + SizeOf(Subscriber) + SizeOf(Publisher) + Body.Length;

    public static OutboxEvent Read(ref BodyReader reader) =>
        new(EventStamp.Read(ref reader), reader.Grain(), reader.Grain(), reader.Long(), reader.Bytes());

    /// <exception cref="FormatException">It is none.</exception>
    public static OutboxEvent Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        var read = Read(ref reader);
        reader.RequireEnd();
        return read;
    }

    public FieldWriter WriteTo(FieldWriter writer) => Stamp.WriteTo(writer).Grain(Subscriber).Grain(Publisher).Long(At).Bytes(Body);

    public ReadOnlyMemory<byte> Encode() => WriteTo(new()).ToArray();

    private static int SizeOf(GrainId grain) => grain.Type.AsSpan().Length + grain.Key.AsSpan().Length;
}

/// <summary>Orders the events of one group. Unlike a position of its log, none is used again after a forced takeover.</summary>
/// <param name="Epoch">That of the hold which gave it.</param>
/// <param name="Number">Rises within that hold, from 1 and with gaps.</param>
[GenerateSerializer, Immutable, Alias("aa.EventStamp")]
internal readonly record struct EventStamp([property: Id(0)] long Epoch, [property: Id(1)] long Number) : IComparable<EventStamp>
{
    /// <summary>Marks a number that also holds the group in which its event was published.</summary>
    private const long Regrouped = 1L << 62;

    public bool IsNone => this == default;

    public static bool operator <=(EventStamp left, EventStamp right) => left.CompareTo(right) <= 0;

    public static bool operator >=(EventStamp left, EventStamp right) => left.CompareTo(right) >= 0;

    public static bool operator <(EventStamp left, EventStamp right) => left.CompareTo(right) < 0;

    public static bool operator >(EventStamp left, EventStamp right) => left.CompareTo(right) > 0;

    public static EventStamp Read(ref BodyReader reader) => new(reader.Long(), reader.Long());

    public int CompareTo(EventStamp other) => (Epoch, Number).CompareTo((other.Epoch, other.Number));

    public FieldWriter WriteTo(FieldWriter writer) => writer.Long(Epoch).Long(Number);

    /// <summary>The event's id, as applications and operators see it.</summary>
    public string IdIn(int group) => Number >= Regrouped
        ? new EventStamp(Epoch, (Number - Regrouped) / StrongGroups.Max).IdIn((int)(Number % StrongGroups.Max))
        : string.Create(CultureInfo.InvariantCulture, $"{group}.{Epoch}.{Number}");

    /// <summary>The stamp with which an event of a group keeps its id and its order in any other.</summary>
    public EventStamp Leaving(int group) =>
        Number >= Regrouped ? this : this with { Number = Regrouped + (Number * StrongGroups.Max) + group };
}
