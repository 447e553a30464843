using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>
/// The one record of a log that changes: its newest entries, and which numbered pages have the others. A page counts only once a head names
/// it, so a change of any size commits with one write.
/// </summary>
/// <param name="Start">The position of the oldest entry.</param>
/// <param name="Tail">The entries that are in no page yet.</param>
/// <remarks>Little-endian: <see cref="Format"/>, the five numbers, the note with its length, and the tail.</remarks>
internal sealed record LogHead(long Start, LogPage Tail)
{
    /// <inheritdoc cref="LogPage.Format"/>
    public const byte Format = 3;

    /// <summary>Every append copies the tail, and every page costs a write and a read.</summary>
    public const int PageBytes = 8 << 10;

    /// <summary>All but the note and the entries.</summary>
    private const int FieldBytes = 1 + (5 * sizeof(long)) + sizeof(int) + 1 + sizeof(long) + sizeof(int);

    /// <summary>The pages from here to <see cref="FirstPage"/> are dropped, but may still be stored.</summary>
    public long Swept { get; init; }

    public long FirstPage { get; init; }

    public long NextPage { get; init; }

    public long BytesInPages { get; init; }

    /// <summary>What the log's owner commits with it.</summary>
    public ReadOnlyMemory<byte> Note { get; init; }

    public long End => Tail.End;

    public long Bytes => BytesInPages + Tail.Bytes;

    public static LogHead EmptyAt(long position) => new(position, new(position, []));

    /// <exception cref="FormatException">It is none.</exception>
    public static LogHead Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        if (reader.Byte() != Format) throw new FormatException("the log has a format that this version does not know.");
        var (start, swept, first, next, size) = (reader.Long(), reader.Long(), reader.Long(), reader.Long(), reader.Long());
        var (note, tail) = (reader.Bytes(), LogPage.Decode(reader.Rest));
        return swept < 0 || first < swept || next < first || tail.Start < start
            ? throw new FormatException("the log's positions contradict each other.")
            : new(start, tail) { Swept = swept, FirstPage = first, NextPage = next, BytesInPages = size, Note = note };
    }

    public byte[] Encode() => EncodeAfter(this, [], out _);

    /// <summary>Takes over the entries that an earlier head's stored form has, if they are still in the tail.</summary>
    /// <param name="before">The head that this was made of.</param>
    /// <param name="stored">Its stored form, or nothing.</param>
    /// <param name="kept">What the two have in common.</param>
    public byte[] EncodeAfter(LogHead before, ReadOnlySpan<byte> stored, out CommonRuns.Run kept)
    {
        var bytes = new byte[FieldBytes + Note.Length + Tail.Bytes];
        var writer = new BodyWriter(bytes);
        writer.Byte(Format);
        foreach (var number in (ReadOnlySpan<long>)[Start, Swept, FirstPage, NextPage, BytesInPages]) writer.Long(number);
        writer.Bytes(Note.Span);
        writer.Byte(LogPage.Format);
        writer.Long(Tail.Start);
        writer.Size(Tail.Entries.Count);
        var (count, length) = !stored.IsEmpty && Tail.Start == before.Tail.Start && End >= before.End
            ? (before.Tail.Entries.Count, (int)before.Tail.Bytes) : (0, 0);
        kept = new(stored.Length - length, writer.Written, length);
        writer.Raw(stored[kept.From..]);
        for (var i = count; i < Tail.Entries.Count; i++) writer.Bytes(Tail.Entries[i].Span);
        return bytes;
    }

    /// <returns>The next head, and the pages from <see cref="NextPage"/> on that must be stored before it.</returns>
    public (LogHead Head, IReadOnlyList<LogPage> Pages) Append(IEnumerable<ReadOnlyMemory<byte>> entries)
    {
        var (pages, start, tail, size) =
            (new List<LogPage>(), Tail.Start, new List<ReadOnlyMemory<byte>>(Tail.Entries.Count + 1), Tail.Bytes);
        tail.AddRange(Tail.Entries);
        foreach (var entry in entries)
        {
            tail.Add(entry);
            if ((size += LogPage.SizeOf(entry)) < PageBytes) continue;
            pages.Add(new(start, tail, size));
            (start, tail, size) = (start + tail.Count, [], 0);
        }

        var inPages = BytesInPages + pages.Sum(page => page.Bytes);
        return (this with { Tail = new(start, tail, size), NextPage = NextPage + pages.Count, BytesInPages = inPages }, pages);
    }

    /// <summary>Drops the oldest page, or the tail if there is none.</summary>
    public LogHead Without(LogPage oldest) => oldest.IsGap ? this with { Start = oldest.End }
        : FirstPage == NextPage
        ? Emptied() : this with { Start = oldest.End, FirstPage = FirstPage + 1, BytesInPages = BytesInPages - oldest.Bytes };

    /// <summary>Leaves the positions up to a later one unused.</summary>
    /// <returns>The next head, and the page that its tail has become, if any.</returns>
    public (LogHead Head, IReadOnlyList<LogPage> Pages) SkipTo(long position) => position <= End ? (this, [])
        : Tail.Entries.Count == 0 ? (this with { Tail = new(position, []) }, [])
        : (this with { Tail = new(position, []), NextPage = NextPage + 1, BytesInPages = Bytes }, [Tail]);

    public LogHead Emptied() => this with { Start = End, Tail = new(End, []), FirstPage = NextPage, BytesInPages = 0 };
}
