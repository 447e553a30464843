namespace ActiveActive.Arbitration;

/// <summary>
/// A log of any length in strong state: a <see cref="LogHead"/> and its pages. All are ordinary cells, so stores, copies and backups know
/// nothing of logs. Used in one activation's turns, by one writer and any number of readers.
/// </summary>
internal sealed class PagedLog(GrainCells cells, string name)
{
    private const int MostCached = 4;
    private const int MostGuesses = 4;
    private const int DeletedAtOnce = 32;

    private readonly List<(long Number, LogPage Page)> _cached = [];
    private readonly string _cell = StateRecord.CellOf(cells.Grain, name);
    private string? _eTag;

    /// <summary>The stored form of <see cref="Head"/>; empty if the cell has another.</summary>
    private ReadOnlyMemory<byte> _stored;

    /// <summary>As committed.</summary>
    public LogHead Head { get; private set; } = LogHead.EmptyAt(0);

    public int MaxEntryBytes => MaxEntryBytesOf(cells.MaxBytes);

    /// <summary>A page has to fit into a cell.</summary>
    public static int MaxEntryBytesOf(int cellBytes) => cellBytes - LogHead.PageBytes - 64;

    public static string PageName(string log, long number) => FormattableString.Invariant($"{log}#{number}");

    /// <summary>Reads the head.</summary>
    /// <param name="start">Where the log begins if there is none.</param>
    /// <returns>What is stored in its place, which may be nothing; null if there is a log.</returns>
    public async Task<StateRecord?> OpenAsync(long start)
    {
        var record = await cells.ReadAsync(name);
        var isLog = record.Bytes.Span is [>= LogHead.Format, ..];
        (_eTag, Head) = (record.ETag, isLog ? cells.Decode(name, record.Bytes, LogHead.Decode) : LogHead.EmptyAt(start));
        _stored = isLog ? record.Bytes : default;
        _cached.Clear();
        return isLog ? null : record;
    }

    /// <summary>Commits all of the entries, the note and the envelope, or nothing.</summary>
    public async Task AppendAsync(
        IEnumerable<ReadOnlyMemory<byte>> entries, ReadOnlyMemory<byte> note = default, Envelope? envelope = null, long notBefore = 0)
    {
        var (first, (skipped, closed)) = (Head.NextPage, Head.SkipTo(notBefore));
        var (next, pages) = skipped.Append(entries);
        pages = [.. closed, .. pages];
        for (var i = 0; i < pages.Count; i++) await cells.WriteAsideAsync(PageName(first + i), pages[i].Encode());
        await CommitAsync(next with { Note = note }, envelope);
        if (pages.Count > 0) Cache(next.NextPage - 1, pages[^1]);
    }

    /// <summary>The page or the tail that has a position; null if it is not in the log, or no longer.</summary>
    public async ValueTask<LogPage?> FindAsync(long position)
    {
        var head = Head;
        if (position < head.Start || position >= head.End) return null;
        if (head.Tail.Has(position)) return head.Tail;
        if (_cached.Find(cached => cached.Page.Has(position)).Page is { } known) return known;
        var (low, high, start, end) = (head.FirstPage, head.NextPage - 1, head.Start, head.Tail.Start);
        var before = _cached.Find(cached => cached.Page.End == position);
        var hasAllPages = true;
        for (var reads = 0; low <= high; reads++)
        {
            // Most readers go on where a page has ended. Otherwise entries are taken to be of like size, until that has failed too often.
            var share = reads < MostGuesses ? (double)(position - start) / (end - start) : 0.5;
            var number = reads == 0 && before.Page is not null ? Math.Min(before.Number + 1, high)
                : low + (long)(share * (high - low + 1));
            var page = await ReadPageAsync(number);
            hasAllPages &= page is not null;
            if (page is null || page.End <= position) (low, start) = (number + 1, page?.End ?? start);
            else if (position < page.Start) (high, end) = (number - 1, page.Start);
            else return Cache(number, page);
        }

        return position < Head.Start ? null
            : hasAllPages ? new(end, []) { IsGap = true } : throw cells.Unreadable(name, $"no page has entry {position}.");
    }

    /// <summary>Drops the oldest pages, and at last the tail, as long as they are over.</summary>
    /// <param name="isOver">Gets what is left of the log, and its oldest page.</param>
    public async Task TrimAsync(Func<LogHead, LogPage, bool> isOver)
    {
        var next = Head;
        while (await FindAsync(next.Start) is { } oldest && isOver(next, oldest)) next = next.Without(oldest);
        if (next.Start > Head.Start) await CommitAsync(next);
        await SweepAsync();
    }

    /// <summary>Drops all entries in one commit. <see cref="SweepAsync"/> frees their room.</summary>
    public Task EmptyAsync(Envelope? envelope = null) => CommitAsync(Head.Emptied(), envelope);

    /// <summary>Deletes the dropped pages. The next commit records that; until then a new activation would do it again.</summary>
    public async Task SweepAsync()
    {
        while ((int)Math.Min(DeletedAtOnce, Head.FirstPage - Head.Swept) is > 0 and var count)
        {
            await Task.WhenAll(Enumerable.Range(0, count).Select(i => cells.WriteAsideAsync(PageName(Head.Swept + i), [])));
            Head = Head with { Swept = Head.Swept + count };
        }
    }

    /// <summary>Deletes an empty log, with the pages of an append that never committed. The next append stores it again.</summary>
    /// <param name="mark">What is left in its place.</param>
    public async Task DeleteAsync(byte[] mark)
    {
        await SweepAsync();
        var end = Head.NextPage;
        while (!(await cells.ReadAsideAsync(PageName(end))).IsEmpty) end++;
        while (end > Head.NextPage) await cells.WriteAsideAsync(PageName(--end), []);
        _stored = default;
        _eTag = await cells.WriteAsync(name, mark, _eTag);
    }

    private string PageName(long number) => PageName(name, number);

    private async Task CommitAsync(LogHead next, Envelope? envelope = null)
    {
        var bytes = next.EncodeAfter(Head, _stored.Span, out var kept);
        var answer = await cells.RunAsync(RecordRequest.ToWrite(_cell, bytes, _eTag, envelope ?? Envelope.None, kept));
        (Head, _stored, _eTag) = (next, bytes, answer.ETagOf(bytes));
    }

    private async Task<LogPage?> ReadPageAsync(long number) =>
        await cells.ReadAsideAsync(PageName(number)) is { IsEmpty: false } bytes ? cells.Decode(name, bytes, LogPage.Decode) : null;

    private LogPage Cache(long number, LogPage page)
    {
        if (_cached.Count == MostCached) _cached.RemoveAt(0);
        _cached.Add((number, page));
        return page;
    }
}
