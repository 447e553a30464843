namespace ActiveActive.Arbitration;

/// <summary>
/// What a cell keeps beside its state, so that one entry commits all of it. Stores, copies, backups and transactions see only bytes.
/// </summary>
/// <param name="Events">Those of its changes that may be nowhere else yet (S18), oldest first.</param>
/// <param name="Receipts">For each group, the last of its events that the state reflects (S19).</param>
/// <remarks>The mark; then, little-endian and each with its length: the state, the receipts, the events.</remarks>
[GenerateSerializer, Immutable, Alias("aa.Envelope")]
internal sealed record Envelope([property: Id(0)] OutboxEvent[] Events, [property: Id(1)] Receipt[] Receipts)
{
    /// <summary>Each write repeats the events that its cell still has. Beyond this, it waits until they have been moved out.</summary>
    public const int CrowdedBytes = 32 << 10;

    public static Envelope None { get; } = new([], []);

    public bool IsEmpty => Events.Length == 0 && Receipts.Length == 0;

    public bool HasUnstamped => Events is [.., { Stamp.IsNone: true }];

    public Envelope WithoutEvents => Events is [] ? this : this with { Events = [] };

    public long EventBytes => Events.Sum(static one => (long)one.Bytes);

    /// <inheritdoc cref="PreparedState.Mark"/>
    private static ReadOnlySpan<byte> Mark => [0xff, (byte)'a', (byte)'a', (byte)'.', (byte)'m', (byte)'a', (byte)'i', (byte)'l', 1];

    /// <exception cref="FormatException">It has the mark, and is damaged.</exception>
    public static (ReadOnlyMemory<byte> State, Envelope Envelope) Open(ReadOnlyMemory<byte> stored)
    {
        if (!stored.Span.StartsWith(Mark)) return (stored, None);
        var reader = new BodyReader(stored[Mark.Length..]);
        var (state, receipts) = (reader.Bytes(), new Receipt[reader.Count(least: 18)]);
        for (var i = 0; i < receipts.Length; i++) receipts[i] = new(reader.Short(), EventStamp.Read(ref reader));
        var events = new OutboxEvent[reader.Count(OutboxEvent.LeastBytes)];
        for (var i = 0; i < events.Length; i++) events[i] = OutboxEvent.Read(ref reader);
        reader.RequireEnd();
        return (state, new(events, receipts));
    }

    /// <summary>The stored form. An empty envelope leaves no trace.</summary>
    public ReadOnlyMemory<byte> Around(ReadOnlyMemory<byte> state) => IsEmpty ? state : Write(new FieldWriter().Raw(Mark).Bytes(state));

    /// <summary>A group delivers to each subscriber in the order of its stamps, so the last one stands for all before it.</summary>
    public bool Has(Receipt receipt) => Array.Exists(Receipts, own => own.Group == receipt.Group && own.Stamp >= receipt.Stamp);

    public Envelope With(Envelope added) => added.IsEmpty ? this : IsEmpty ? added : new(
        [.. Events, .. added.Events],
        added.Receipts is [] ? Receipts : [.. added.Receipts.UnionBy(Receipts, one => one.Group).OrderBy(one => one.Group)]);

    /// <summary>Why a cell cannot have both this and a state; null if it can.</summary>
    public ActiveActiveException? Exceeds(string cell, int stateBytes, int most, string setting) =>
        Events is [] || stateBytes + EventBytes <= most ? null
        : stateBytes + Events.Where(one => one.Stamp.IsNone).Sum(one => (long)one.Bytes) > most
            ? new StrongStateTooLargeException($"{cell} and the events of its change would have more than {most} bytes ({setting}).")
        : stateBytes + EventBytes > most + CrowdedBytes
            ? new OverloadedException($"{cell} is full of events that have yet to be passed on ({setting}).", TimeSpan.FromSeconds(1))
        : null;

    private byte[] Write(FieldWriter writer) =>
        writer.Each(Receipts, one => one.Stamp.WriteTo(writer.Short(one.Group))).Each(Events, one => one.WriteTo(writer)).ToArray();
}

/// <summary>Names an event that a subscriber has applied.</summary>
/// <param name="Group">Its publisher's.</param>
/// <param name="Stamp">Its own.</param>
[GenerateSerializer, Immutable, Alias("aa.Receipt")]
internal readonly record struct Receipt([property: Id(0)] int Group, [property: Id(1)] EventStamp Stamp);

/// <summary>A handler tried to write a state that has its event already. Nothing changed.</summary>
[GenerateSerializer, Alias("aa.EventApplied")]
internal sealed class EventAppliedException(string message) : ActiveActiveException(ErrorSlugs.Conflict, CallOutcome.NotApplied, message)
{
    public static EventAppliedException In(string cell) => new($"{cell} has applied this event already: a handler commits once.");
}
