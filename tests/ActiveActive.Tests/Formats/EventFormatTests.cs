using System.Text;
using ActiveActive.EventHubs.Events;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Silo.Streams;
using Confluent.Kafka;
using Orleans.Runtime;
using static ActiveActive.Tests.Formats.FormatSamples;

namespace ActiveActive.Tests.Formats;

/// <summary>What replicated state sends through hubs and over the site link, and keeps of it (F20, F21).</summary>
public sealed class EventFormatTests
{
    private static readonly ShippedDelta Delta = new()
    {
        Origin = SiteId.Parse("a"), Incarnation = "a0", Partition = 7, Number = new ShipNumber(12, 11), Grain = "cart/1", State = "cart",
        Schema = 2,
        Interval = new ShipInterval("a/a0/1", 3, 5), Since = 1_700_000_000_000, Delta = "delta"u8.ToArray(),
    };

    [Fact]
    public void Envelope()
    {
        var codec = new EnvelopeCodec(
            new EnvelopeKeys([.. Enumerable.Range(0, EnvelopeKeys.MinBytes).Select(i => (byte)i)]), maxDeltaBytes: 1024);

        Capture.Holds("envelope", EnvelopeCodec.Format, codec.Write(Delta, "replication"), Read, $"Read {Show(Delta)}");

        string Read(byte[] bytes)
        {
            var status = codec.TryRead(bytes, "replication", out var delta);
            return $"{status} {(delta is null ? "" : Show(delta))}";
        }
    }

    /// <summary>S5.</summary>
    [Fact]
    public void Operations_InAnEventAndOverTheSiteLink()
    {
        var codec = new EnvelopeCodec(new EnvelopeKeys([.. Enumerable.Range(0, EnvelopeKeys.MinBytes).Select(i => (byte)i)]), 1024);
        var operation = new OperationSlot(0, 7, 8, 9);
        var shipped = Delta with { Operations = operation.Encode() };

        Capture.Holds(
            "envelope-operations", EnvelopeCodec.Format, codec.Write(shipped, "replication"),
            bytes => codec.TryRead(bytes, "replication", out var read) == EnvelopeStatus.Read ? Parts(EncodedDelta.Of(read!)) : default,
            ("delta", operation));
        Capture.Holds(
            "apply-request-operations", 1, ApplyRequest.Write("cart/1", "cart", EncodedDelta.Of(shipped)),
            bytes => ApplyRequest.TryRead(bytes, out _, out _, out var read) ? Parts(read) : default, ("delta", operation));

        static (string, OperationSlot) Parts(EncodedDelta delta) =>
            (Encoding.UTF8.GetString(delta.Bytes.Span), SentOperations.Decode(delta.Operations.Span).Single());
    }

    /// <summary>O7. An earlier release verifies the hub's name alone.</summary>
    [Fact]
    public void Event_OfAnotherInstallation_IsRefusedOnceNoEarlierReleaseRuns()
    {
        var codec = new EnvelopeCodec(new EnvelopeKeys([.. Enumerable.Range(0, EnvelopeKeys.MinBytes).Select(i => (byte)i)]), 1024);
        var production = new SignedEvents(codec, new Installation("production"));
        var staging = new SignedEvents(codec, new Installation("staging"));
        var updating = new SignedEvents(codec, new Installation("production", HasEarlierRelease: true));

        Capture.Holds("envelope-of-installation", EnvelopeCodec.Format, production.Write(Delta, "replication"), Read, EnvelopeStatus.Read);
        Assert.Equal(EnvelopeStatus.Forged, Read(staging.Write(Delta, "replication")));
        Assert.Equal(EnvelopeStatus.Read, Read(codec.Write(Delta, "replication")));
        Assert.Equal(EnvelopeStatus.Read, codec.TryRead(updating.Write(Delta, "replication"), "replication", out _));

        EnvelopeStatus Read(byte[] bytes) => production.TryRead(bytes, "replication", out _);
    }

    /// <summary>Several events in one message of a hub.</summary>
    [Fact]
    public void Pack() => Capture.Holds(
        "envelope-pack", EnvelopePack.Format, EnvelopePack.Pack(["\u0001one"u8.ToArray(), "\u0001more"u8.ToArray()]).Single(),
        bytes => string.Join(' ', EnvelopePack.Unpack(bytes).Select(e => Encoding.UTF8.GetString(e.Span[1..]))), "one more");

    [Fact]
    public void ParkedEvent()
    {
        var parked = new ParkedEvent
        {
            Origin = "a", Reason = "SchemaTooNew", Grain = "cart/1", State = "cart", Offset = 9,
            At = DateTimeOffset.UnixEpoch.AddDays(20_000), Event = "event"u8.ToArray()
        };

        Capture.Holds("parked-event", 1, parked.Encode(), bytes => Show(ActiveActive.Replication.ParkedEvent.Decode(bytes)!), Show(parked));

        static string Show(ParkedEvent e) =>
            $"{e.Origin} {e.Reason} {e.Grain} {e.State} {e.Offset} {e.At:O} {Encoding.UTF8.GetString(e.Event)}";
    }

    [Fact]
    public void DeltaOverTheSiteLink() => Capture.Holds(
        "apply-request", 1, ApplyRequest.Write("cart/1", "cart", new EncodedDelta(2, "delta"u8.ToArray())),
        bytes =>
        {
            return ApplyRequest.TryRead(bytes, out var grain, out var state, out var delta) && delta.Operations.IsEmpty
                ? $"{grain} {state} {delta.Schema} {Encoding.UTF8.GetString(delta.Bytes.Span)}" : "none";
        },
        "cart/1 cart 2 delta");

    [Fact]
    public void RememberedOperation()
    {
        var slot = new OperationSlot(3, OperationMemory.DigestOf(OperationId.Parse("op-1")), 0x0102030405060708, 1_700_000_000_000);

        Capture.Holds("operation-slot", 1, slot.Encode(), bytes => OperationSlot.Decode(3, bytes), slot);
    }

    [Fact]
    public void TurnAtABrokersQueue()
    {
        var turn = new StoredTurn(IsDrained: true, "reader");

        Capture.Holds("queue-turn", 1, turn.Encode(), bytes => StoredTurn.Decode(bytes), turn);
    }

    [Fact]
    public void ConflictOfTheLedger() =>
        Capture.Holds("conflict-record", 1, Conflict.Encode(), bytes => Show(ConflictRecord.Decode(bytes)!), Show(Conflict));

    /// <summary>The headers that carry a stream event in a hub message.</summary>
    [Fact]
    public void HubMessage()
    {
        var stream = StreamId.Create("replication", "7");
        var headers = EventEnvelope.HeadersFor(stream, EventEncoding.Orleans).Select(h => $"{h.Key}={Printable.Write(h.GetValueBytes())}");

        Capture.Holds("hub-headers", 1, Encoding.ASCII.GetBytes(string.Join('\n', headers)), Read, $"{stream} {EventEncoding.Orleans}");

        static string Read(byte[] bytes)
        {
            var message = new Message<byte[], byte[]> { Key = "7"u8.ToArray(), Headers = [] };
            foreach (var line in Encoding.ASCII.GetString(bytes).Split('\n').Select(l => l.Split('=', 2)))
                message.Headers.Add(line[0], Printable.Read(line[1]));
            return $"{EventEnvelope.StreamOf(message, 0, default)} {EventEnvelope.EncodingOf(message)}";
        }
    }

    private static string Show(ConflictRecord c) =>
        $"{c.Id} {c.At:O} {c.Rule} {c.Path} {c.Schema} {c.Kept} {c.Discarded} {Encoding.UTF8.GetString(c.Replay!)}";

    private static string Show(ShippedDelta d) =>
        $"{d.Origin} {d.Incarnation} {d.Partition} {d.Number} {d.Grain} {d.State} {d.Schema} {d.Interval} {d.Since} "
        + $"{Encoding.UTF8.GetString(d.Delta.Span)}";

    private sealed record Installation(string? Id, bool HasEarlierRelease = false) : IInstallation
    {
        public Task LearnAsync() => throw new InvalidOperationException("its id is known.");

        public Task WaitForIdAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
