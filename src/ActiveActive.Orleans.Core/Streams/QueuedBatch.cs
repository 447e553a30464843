using Orleans.Providers.Streams.Common;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// A provider's own batch in a shared stream, with that stream's tokens. Some providers deserialize an event only once a subscriber names
/// its type, so their events cannot be taken out.
/// </summary>
[GenerateSerializer, Alias("aa.QueuedBatch")]
internal sealed record QueuedBatch([property: Id(0)] IBatchContainer Own, [property: Id(1)] long Position = 0) : IBatchContainer
{
    /// <summary>Its alias, which its serialized form contains. Looking for that spares all other events a deserialization.</summary>
    public static ReadOnlySpan<byte> Mark => "aa.QueuedBatch"u8;

    public StreamId StreamId => Own.StreamId;

    public StreamSequenceToken SequenceToken => new EventSequenceToken(Position);

    /// <summary>The events to store for a batch: its own, if they are known to be what was published, and otherwise one of these.</summary>
    public static object[] EventsOf(IBatchContainer batch)
    {
        if (OrleansRegistrations.IsOrleans(batch.GetType().Assembly)) return Unpack(batch);
        try
        {
            if (Unpack(batch) is [_, ..] events && events.All(one => one.GetType().IsDefined(typeof(GenerateSerializerAttribute), false)))
                return events;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // It may well give them to a subscriber that names their type.
        }

        return [new QueuedBatch(batch)];
    }

    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() =>
        Own.GetEvents<T>().Select((one, index) => Tuple.Create(one.Item1, (StreamSequenceToken)new EventSequenceToken(Position, index)));

    public bool ImportRequestContext() => Own.ImportRequestContext();

    private static object[] Unpack(IBatchContainer batch) => [.. batch.GetEvents<object>().Select(item => item.Item1)];
}
