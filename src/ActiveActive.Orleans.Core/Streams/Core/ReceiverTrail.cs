using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>Some of the events that one receiver has read. Another receiver that comes to one of them reads the same log (S17).</summary>
/// <param name="Receiver">Unique to it.</param>
/// <param name="Marks">Its first event, the first of its latest turn, and its last. One that follows it meets one of those first.</param>
/// <param name="IsOpen">Whether it still reads the queue.</param>
[GenerateSerializer, Immutable, Alias("aa.ReceiverTrail")]
internal sealed record ReceiverTrail(
    [property: Id(0)] Guid Receiver, [property: Id(1)] EventMark[] Marks, [property: Id(2)] bool IsOpen)
{
    /// <summary>The trail after a read.</summary>
    /// <param name="first">The read's first event.</param>
    /// <param name="last">Its last.</param>
    /// <param name="beginsTurn">Whether the turn has had no event before.</param>
    public ReceiverTrail After(EventMark first, EventMark last, bool beginsTurn) =>
        this with { Marks = Marks is [var ofAll, var ofTurn, _] ? [ofAll, beginsTurn ? first : ofTurn, last] : [first, first, last] };

    /// <param name="batch">What another receiver has read.</param>
    /// <param name="digest">Gives its <see cref="EventMark.Digest"/>.</param>
    public bool Has(IBatchContainer batch, Func<IBatchContainer, ulong?> digest) => Marks.Any(
        mark => mark.Stream == batch.StreamId && mark.Token?.Equals(batch.SequenceToken) == true && mark.Digest == digest(batch));
}

/// <summary>Identifies an event of a broker. Its position is not enough: two brokers number their events alike.</summary>
/// <param name="Stream">Its stream.</param>
/// <param name="Token">Its position.</param>
/// <param name="Digest">A hash of its content.</param>
[GenerateSerializer, Immutable, Alias("aa.EventMark")]
internal sealed record EventMark(
    [property: Id(0)] StreamId Stream, [property: Id(1)] StreamSequenceToken? Token, [property: Id(2)] ulong? Digest);
