using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Brings a returning store up to date in format 2, for one step of one attempt to join.</summary>
/// <remarks>
/// The bulk is copied before the join begins, so the store buffers new entries only while the last few changes follow. It keeps what it
/// has received, so a later attempt or holder goes on from there. Its own cells stay as they were until the install, since an operator
/// may still force a takeover from them.
/// </remarks>
/// <param name="ends">The two stores.</param>
/// <param name="request">The holder's <see cref="StoreRequestKind.BeginJoin"/> or <see cref="StoreRequestKind.Install"/>.</param>
internal sealed class GroupCopier(ICopyEnds ends, StoreRequest request)
{
    /// <summary>Parts in flight. More would delay the writes that share the link and the store.</summary>
    private const int MostParts = 8;

    private const int MostBytes = 1 << 20;

    /// <summary>Results in a cell beyond this size travel in further parts.</summary>
    private const int ResultBytes = 256 << 10;

    private readonly Queue<(Task<CellStanding?> Answer, int Bytes, long? Cursor)> _inFlight = [];
    private string _joiner = request.StoreIncarnation;
    private long _confirmed;
    private bool _hasCells;

    /// <returns>The joining store's answer; null if the attempt has failed.</returns>
    /// <exception cref="ActiveActiveException">A store did not answer.</exception>
    public async Task<LogReply?> RunAsync()
    {
        try
        {
            return request.Kind == StoreRequestKind.Install ? await InstallAsync() : await BeginAsync();
        }
        finally
        {
            foreach (var part in _inFlight) part.Answer.Ignore();
        }
    }

    private async Task<LogReply?> BeginAsync()
    {
        // If the store refuses, its answer to the join tells the holder why.
        if (await SettleJoinerAsync() is { } joiner)
        {
            // The joiner may have trimmed further than the source has been allowed to.
            await ends.AskSourceAsync(ToSource(StoreRequestKind.Append));
            if (await OpenAsync(joiner) is not { } copy
                || await SendAsync(copy, copy.Cursor, new CopyChase(copy.Cursor)) is not { } last
                || !await SendLastAsync(copy, last)) return null;
        }

        return await ends.AskJoinerAsync(new StoreRequest(request.Id, request.Kind, request.Epoch, request.Nonce)
        {
            Attempt = request.Attempt,
        });
    }

    private async Task<LogReply?> InstallAsync()
    {
        if (await SettleJoinerAsync() is not { } joiner || await OpenAsync(joiner) is not { } copy) return null;
        for (var after = copy.Cursor; ;)
        {
            if (await SendAsync(copy, after) is not { } last
                || (await ends.AskSourceAsync(ToSource(StoreRequestKind.Fence))).Log is not { } log) return null;
            if (log.Base == last.UpTo) return await SendLastAsync(copy, last) ? await CompleteAsync(copy, last.Source, log) : null;
            // It was trimmed in between.
            if (!await SendAsync(copy, last, isLast: false)) return null;
            after = last.UpTo;
        }
    }

    private async Task<LogReply?> CompleteAsync(StagedCopy copy, CellStanding source, LogCopy log)
    {
        var reply = await ends.AskJoinerAsync(
            request with { Copy = log.UpTo(request.After), Completion = new(copy.Id, source.Horizon, source.Lineage) });
        // It counts only once a silo could serve from it at once.
        return reply.Status != LogStatus.Accepted || copy.IsFull || await SettleJoinerAsync() is not null ? reply : null;
    }

    private async Task<CellStanding?> SettleJoinerAsync()
    {
        var standing = await SettleAsync(() => ends.AskJoinerAsync(_joiner, TidyCells.Nothing));
        _joiner = standing?.Incarnation ?? _joiner;
        _hasCells = standing?.Base > 0;
        if (_hasCells) ends.OnFound(_joiner);
        return standing;
    }

    private async Task<CellStanding?> SettleAsync(Func<Task<CellStanding?>> tidy)
    {
        while (await tidy() is { } standing && ends.OnAdvanced())
            if (standing.IsSettled) return standing;
        return null;
    }

    private async Task<StagedCopy?> OpenAsync(CellStanding joiner)
    {
        // What is in the cells need not travel with the log.
        for (var (place, before) = (0L, -1L); place < request.After && place > before;)
            (place, before) = ((await ends.AskSourceAsync(ToSource(StoreRequestKind.Trim) with { Trim = request.After })).Confirmed, place);
        if (await SettleAsync(() => ends.AskSourceAsync(TidyCells.Nothing)) is not { } source) return null;
        if (CopyPlan.Choose(joiner, source, request.Attempt) is not { } begin) return joiner.Copy;
        ends.OnBegun(begin);
        return (await ends.AskJoinerAsync(_joiner, begin))?.Copy;
    }

    /// <summary>Sends what was changed after a position.</summary>
    /// <param name="copy">The copy.</param>
    /// <param name="after">The position.</param>
    /// <param name="chase">May end it before the source's base; null to go all the way.</param>
    /// <returns>The last page, not yet sent.</returns>
    private async Task<ChangePage?> SendAsync(StagedCopy copy, long after, CopyChase? chase = null)
    {
        while (await ends.ReadChangesAsync(after) is { } page && CopyPlan.KnowsDeletions(page.Source, copy.Since, after))
        {
            if (page.IsLast || chase?.Gains(page.UpTo, page.Source.Base) == false) return page;
            // The holder could not put its trims off for so long, and the joining store would buffer entries without end.
            if (request.Kind == StoreRequestKind.Install && page.Source.Base > request.After + TrimLag.MostEntries) return null;
            if (!await SendAsync(copy, page, isLast: false)) return null;
            after = page.UpTo;
        }

        return null;
    }

    private async Task<bool> SendLastAsync(StagedCopy copy, ChangePage page) =>
        page.UpTo == copy.Cursor || (await SendAsync(copy, page, isLast: true) && await DrainAsync(0, 0));

    private async Task<bool> SendAsync(StagedCopy copy, ChangePage page, bool isLast)
    {
        var (reach, term) = (page.Source.Base, page.Source.Lineage.TermAt(page.Source.Base));
        var parts = Parts(page);
        if (_hasCells) await ends.BeforeOverwritingAsync(_joiner, page);
        foreach (var (cells, batches) in parts)
        {
            var endsPage = cells == parts[^1].Cells;
            // The store's cursor passes a page only once every earlier part has been answered.
            var endsCopy = isLast && endsPage;
            if (!await DrainAsync(endsCopy ? 0 : MostParts - 1, MostBytes)) return false;
            var part = new ReceiveChanges(copy.Id, endsCopy ? page.UpTo : _confirmed, reach, term, cells, batches);
            var bytes = cells.Sum(cell => cell.Bytes) + batches.Sum(batch => batch.Records.Sum(record => record.Value.Length));
            _inFlight.Enqueue((ends.AskJoinerAsync(_joiner, part), bytes, endsPage ? page.UpTo : null));
        }

        return true;
    }

    private async Task<bool> DrainAsync(int parts, int bytes)
    {
        // Answers that are there count at once, or attempts that break off early would never move the cursor.
        while (_inFlight.TryPeek(out var oldest)
            && (oldest.Answer.IsCompleted || _inFlight.Count > parts || _inFlight.Sum(part => part.Bytes) > bytes))
        {
            var (answer, _, cursor) = _inFlight.Dequeue();
            if (await answer is null || !ends.OnAdvanced()) return false;
            _confirmed = cursor ?? _confirmed;
        }

        return true;
    }

    internal static List<(List<StoredCell> Cells, IReadOnlyList<RecordBatch> Batches)> Parts(ChangePage page)
    {
        List<(List<StoredCell> Cells, IReadOnlyList<RecordBatch> Batches)> parts = [([], page.Batches)];
        foreach (var cell in page.Cells)
        {
            var isSplit = (cell with { State = default, Patches = [] }).Bytes > ResultBytes;
            parts[0].Cells.Add(isSplit ? cell with { Results = [] } : cell);
            if (isSplit)
                parts.AddRange(GroupStores.Parts([new StoredCell(cell.Name, cell.Place, default, cell.Results) { HasOnlyResults = true }])
                    .Select(part => (part.ToList(), (IReadOnlyList<RecordBatch>)[])));
        }

        return parts;
    }

    private StoreRequest ToSource(StoreRequestKind kind) => new(request.Id, kind, request.Epoch, request.Nonce)
    {
        StoreIncarnation = request.SourceIncarnation, After = request.After, Committed = request.Committed, Trim = request.Trim,
    };
}

/// <summary>The holder's own store and the joining one, for one group and one holder.</summary>
internal interface ICopyEnds
{
    Task<LogReply> AskSourceAsync(StoreRequest request);

    Task<CellStanding?> AskSourceAsync(CellRequest request);

    Task<ChangePage?> ReadChangesAsync(long after);

    Task<LogReply> AskJoinerAsync(StoreRequest request);

    /// <param name="incarnation">Empty for whichever it is.</param>
    /// <param name="request">The request.</param>
    Task<CellStanding?> AskJoinerAsync(string incarnation, CellRequest request);

    /// <summary>The joining store has answered, and has cells of its own.</summary>
    void OnFound(string incarnation)
    {
    }

    /// <summary>A page is about to be sent to such a store.</summary>
    Task BeforeOverwritingAsync(string incarnation, ChangePage page) => Task.CompletedTask;

    /// <summary>A new copy is about to begin.</summary>
    void OnBegun(BeginCopy copy);

    /// <summary>Reports progress to the holder.</summary>
    /// <returns>Whether the attempt goes on.</returns>
    bool OnAdvanced();
}
