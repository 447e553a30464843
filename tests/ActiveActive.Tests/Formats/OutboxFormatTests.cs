using ActiveActive.Arbitration;
using Orleans.Serialization;

namespace ActiveActive.Tests.Formats;

/// <summary>The stored forms of the outbox.</summary>
public sealed class OutboxFormatTests
{
    private static readonly GrainId Subscriber = GrainId.Create("to", "x");

    [Fact]
    public void Envelope_OfAState_IsAsCaptured()
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var serializer = services.GetRequiredService<Serializer<TypedEvent>>();
        OutboxEvent sent = new(new(3, 4), Subscriber, GrainId.Create("by", "y"), 9, serializer.SerializeToArray(new TypedEvent<int>(1)));

        Capture.Holds(
            "outbox-envelope", 1, new Envelope([sent], [new(7, new(1, 2))]).Around("state"u8.ToArray()).ToArray(),
            bytes => Envelope.Open(bytes) is (var state, ([var one], [var receipt]))
                ? (state.Length, one with { Body = sent.Body }, serializer.Deserialize(one.Body) is TypedEvent<int>, receipt) : default,
            (5, sent, true, new Receipt(7, new(1, 2))));
    }

    [Fact]
    public void Head_OfAGroup_IsAsCaptured() => Capture.Holds(
        "outbox-head", OutboxHead.Format, new OutboxHead(12, new(3, 4), new HashSet<string> { OutboxHead.KeyOf(Subscriber) }).Encode(),
        bytes => OutboxHead.Decode(bytes) is ({ } after, var settled, var queues) ? (after, settled, queues.Single()) : default,
        (12L, new EventStamp(3, 4), OutboxHead.KeyOf(Subscriber)));

    [Fact]
    public void Note_OfAQueue_IsAsCaptured()
    {
        var note = new QueueNote(Subscriber, new(1, 2), new(3, 4), "why");
        Capture.Holds("outbox-queue", QueueNote.Format, note.Encode(), bytes => QueueNote.Decode(bytes), note);
    }
}
