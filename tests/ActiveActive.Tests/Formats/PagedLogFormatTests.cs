using ActiveActive.Arbitration;
using ActiveActive.Silo.Journals;
using ActiveActive.Silo.Streams;

namespace ActiveActive.Tests.Formats;

/// <summary>The stored forms of journals and shared streams.</summary>
public sealed class PagedLogFormatTests
{
    private static readonly Subscriber Reader = new(new("01234567-89ab-cdef-0123-456789abcdef"), GrainId.Create("r", "x"), "b", "f", 7);
    private static readonly LogPage Page = new(40, [new StreamEntry(1000, "one"u8.ToArray()).Encode()]);

    [Fact]
    public void Page_OfALog_IsAsCaptured() => Capture.Holds(
        "paged-page", LogPage.Format, Page.Encode(), bytes => Show(LogPage.Decode(bytes)), "41 1000 6F6E65");

    [Fact]
    public void Head_OfALog_IsAsCaptured() => Capture.Holds(
        "paged-head", LogHead.Format,
        new LogHead(9, Page) { Swept = 1, FirstPage = 2, NextPage = 3, BytesInPages = 4, Note = "note."u8.ToArray() }.Encode(),
        bytes => Show(LogHead.Decode(bytes)), "9 1 2 3 4 5 41 1000 6F6E65");

    [Fact]
    public void Snapshot_OfAJournal_IsAsCaptured() => Capture.Holds(
        "paged-snapshot", JournalSnapshot.Format, new JournalSnapshot(5, 40, "state"u8.ToArray()).Encode(),
        bytes => JournalSnapshot.Decode(bytes) is var (code, position, state) ? (code, position, state.Length) : default, (5L, 40L, 5));

    [Fact]
    public void Subscribers_OfAStream_AreAsCaptured() => Capture.Holds(
        "paged-subscribers", Subscribers.Format, new Subscribers(IsImported: true, [Reader]).Encode(),
        bytes => Subscribers.Decode(bytes) is (true, [var only]) ? only : null, Reader);

    [Fact]
    public void Progress_OfAStream_IsAsCaptured() => Capture.Holds(
        "paged-progress", StreamProgress.Format, StreamProgress.At(0).With([(Reader, 3)], end: 9).With(new HubRange("hub", 1, 2)).Encode(),
        bytes => (StreamProgress.Decode(bytes).Of(Reader), StreamProgress.Decode(bytes).Taken.Single()), (3L, new HubRange("hub", 1, 2)));

    [Fact]
    public void List_OfBusyStreams_IsAsCaptured()
    {
        var id = new QualifiedStreamId("news", StreamId.Create("a/b"u8, [0xff, (byte)'\n']));
        Capture.Holds("paged-busy", 1, BusyStreams.Encode([StreamKey.Of(id)]), bytes => StreamKey.Parse(BusyStreams.Decode(bytes)[0]), id);
    }

    private static string Show(LogHead head) =>
        $"{head.Start} {head.Swept} {head.FirstPage} {head.NextPage} {head.BytesInPages} {head.Note.Length} {Show(head.Tail)}";

    private static string Show(LogPage page) =>
        $"{page.End} {StreamEntry.Decode(page[40]).At} {Convert.ToHexString(StreamEntry.Decode(page[40]).Body.Span)}";
}
