using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>One step of comparing the stores of a held group, and of repairing them through its log (S28). Not thread-safe.</summary>
/// <remarks>
/// Only pages that all stores have read at one position are compared. They come in the order of last changes, so what is written
/// meanwhile comes again later: with the last page, everything is compared as of its position. No write waits for it.
/// </remarks>
internal sealed partial class CopyComparison(IStateHost engine, HeldGroup held, bool repairs, SiteId keep, ILogger logger)
{
    private const int Attempts = 20;
    private const int MostRemembered = 1_000;
    private const int JudgedAtOnce = 16;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Each store drops expired results in its own time, and earlier holders had their own clocks.</summary>
    private static readonly TimeSpan ExpiryMargin = TimeSpan.FromSeconds(30);

    private readonly InSyncMember[] _set = [.. held.Holder.Required];
    private readonly ComparedStep _step = new();
    private long _place;

    /// <summary>Compares at least one page, if the stores can be brought to one position.</summary>
    /// <exception cref="ActiveActiveException">A store does not answer, or the hold has ended.</exception>
    public async Task<ComparedStep> RunAsync(long after, TimeSpan duration)
    {
        (_step.UpTo, _step.Sites) = (after, [.. _set.Select(member => member.Site.Value)]);
        _step.Committed = held.Tail.End;
        _step.Behind = [.. engine.Read(silo => silo.Machine.Members.Select(site => site.Value).Except(_step.Sites).ToArray())];
        if (!engine.Format.IsTwo) return new() { Skipped = "it is in format 1, until every silo of every site has Strong:Format=2" };
        try
        {
            var began = engine.Now;
            while (await ComparePageAsync().ConfigureAwait(false))
                if (_step.IsLast || engine.Now - began >= duration)
                    break;

            return _step;
        }
        catch (SiteLinkException error) when (error.Error == SiteLinkError.UnknownHandler)
        {
            return new() { Skipped = "some silos run an earlier release" };
        }
    }

    private static bool AreSame(StoredCell one, StoredCell other) => one.Place == other.Place && TryWhole(one) is { } bytes
        && TryWhole(other) is { } others && bytes.State.Span.SequenceEqual(others.State.Span);

    private static StoredCell? TryWhole(StoredCell cell)
    {
        try
        {
            return cell.Whole();
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static CopyForm FormOf(StoredCell? whole) => whole is null ? CopyForm.Unreadable : whole.State.IsEmpty ? CopyForm.Absent
        : CellContent.IsWellFormed(whole.State) ? CopyForm.WellFormed : CopyForm.Unknown;

    /// <returns>The answer of each store, all at one position; null if they keep moving, or one may not follow yet.</returns>
    private async Task<ChangePage[]?> ReadAllAsync(Func<CopyRead, CopyRead> question)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            if (held.IsClosed) throw engine.Locator.Refusal(held.Group);
            var read = question(new(held.Group, held.Source, _place));
            var answers = await Task.WhenAll(_set.Select(member => ReadAsync(member, read))).ConfigureAwait(false);
            var place = _place = answers.Max(answer => answer?.Source.Base ?? 0);
            if (answers.All(answer => answer?.Source.Base == place)) return answers!;
        }

        return null;
    }

    /// <summary>Gateways do not know a store's own exceptions, and those do not name its site.</summary>
    private async Task<ChangePage?> ReadAsync(InSyncMember member, CopyRead read)
    {
        try
        {
            return await engine.Stores.ReadAsync(member, read, Patience).ConfigureAwait(false);
        }
        catch (Exception error)
            when (error is FormatException or ActiveActiveException and not SiteLinkException { Error: SiteLinkError.UnknownHandler })
        {
            throw new SiteUnavailableException($"the copy of site {member.Site} cannot be read: {error.Message}");
        }
    }

    private async Task<ChangePage[]> RequireAllAsync(Func<CopyRead, CopyRead> question) =>
        await ReadAllAsync(question).ConfigureAwait(false)
        ?? throw new SiteUnavailableException($"the stores of group {held.Group} did not come to one position. Try again.");

    private async Task<bool> ComparePageAsync()
    {
        var after = _step.UpTo;
        if (await ReadAllAsync(read => read with { After = after }).ConfigureAwait(false) is not { } pages) return false;
        var upTo = Math.Max(after, pages.Min(page => page.UpTo));
        var suspects = new List<StoredCell[]>();
        // A page ends where its store likes. A cell beyond its own page's end has a damaged position.
        var cells = pages.SelectMany(page => page.Cells.Where(cell => !cell.IsDeleted && (cell.Place <= upTo || cell.Place > page.UpTo)));
        foreach (var copies in cells.GroupBy(cell => cell.Name, (_, all) => all.ToArray()))
        {
            Count(CellContent.KindOf(copies[0]), copies[0].Bytes);
            if (copies.Length < _set.Length || !copies.Skip(1).All(copy => AreSame(copies[0], copy))) suspects.Add(copies);
        }

        var open = new ConcurrentQueue<CopyDifference>();
        foreach (var some in suspects.Chunk(JudgedAtOnce))
            await Task.WhenAll(some.Select(one => JudgeAsync(one, open))).ConfigureAwait(false);
        await CompareResultsAsync(pages, upTo, open).ConfigureAwait(false);
        if (_set.Length > 1) held.Tail.OnNames(after, upTo, pages.SelectMany(page => page.Cells));
        Remember(after, upTo, open);
        (_step.UpTo, _step.IsLast) = (upTo, upTo >= pages[0].Source.Base);
        return true;
    }

    private void Count(string kind, int bytes) =>
        (_step.Compared[kind], _step.Bytes) = (_step.Compared.GetValueOrDefault(kind) + 1, _step.Bytes + bytes);

    /// <summary>Replaces what the hold knows of a range of positions, for its metric.</summary>
    private void Remember(long after, long upTo, ConcurrentQueue<CopyDifference> open)
    {
        if (open.FirstOrDefault(one => !held.Differing.ContainsKey(one.Name)) is { } first)
            LogDiffer(logger, open.Count, held.Group, first.Name, first.How);
        foreach (var (name, place) in held.Differing)
            if (place > after && place <= upTo)
                held.Differing.TryRemove(name, out _);
        foreach (var one in open.Take(MostRemembered - held.Differing.Count)) held.Differing[one.Name] = upTo;
        _step.Differing += open.Count;
        _step.Differences.AddRange(open.Take(ComparedStep.MostListed - _step.Differences.Count));
    }

    /// <param name="listed">The copies that the pages had. A store that has none there may have it at another position.</param>
    /// <param name="open">Takes it if it still differs.</param>
    private async Task JudgeAsync(StoredCell[] listed, ConcurrentQueue<CopyDifference> open)
    {
        var (name, place) = (listed[0].Name, listed.Max(cell => cell.Place));
        if (held.Tail.Of(name).Exists(entry => entry.Place > place && !entry.Body.IsPatch)) return; // the log replaces it everywhere
        StoredCell[] cells =
            [.. (await RequireAllAsync(read => read with { Names = [name] }).ConfigureAwait(false)).Select(one => one.Cells[0])];
        if (cells.All(cell => cell.IsDeleted) || cells.All(cell => cell.Place > place && AreSame(cells[0], cell))) return;
        // A newer copy has its turn in a later page.
        if (cells.Any(cell => cell.Place > place && !cell.State.IsEmpty && cell.Place <= _place)) return;
        RecordCopy[] copies =
        [
            .. _set.Zip(cells, (member, cell) => TryWhole(cell) is { } whole
                ? new RecordCopy(member.Site, cell.Place, whole.State, FormOf(whole)) : new(member.Site, place, default, FormOf(null))),
        ];
        var verdict = CopyVerdict.Of(copies, keep);
        var good = _set.Where(member => verdict.Good.Contains(member.Site)).MaxBy(member => member.Site == engine.Site);
        if (!repairs) open.Enqueue(new(held.Group.Value, name, verdict.How));
        else if (good is null)
            open.Enqueue(new(held.Group.Value, name, verdict.How) { Copies = [.. copies.Select(c => c.Beside(copies))] });
        else if (await engine.Cells.TryRepairAsync(held, name, good).ConfigureAwait(false)) OnRepaired(1, name, verdict.How);
        else
            open.Enqueue(new(
                held.Group.Value, name,
                $"{verdict.How}, and its grain is using that: "
                + $"run 'activeactive ownership move {good.Site} --group {held.Group.Value}' first"));
    }

    /// <summary>Each store makes its own batches of results, so one that a page lacks is looked up before it counts as missing.</summary>
    private async Task CompareResultsAsync(ChangePage[] pages, long upTo, ConcurrentQueue<CopyDifference> open)
    {
        var expired = (engine.Clock.GetUtcNow() - engine.Options.ResultRetention + ExpiryMargin).ToUnixTimeMilliseconds();
        foreach (var record in ResultsIn(pages[0])) Count(StrongKinds.Results, record.Value.Length);
        foreach (var keys in Differing(pages).Chunk(2 * JudgedAtOnce))
        {
            var answers = await RequireAllAsync(read => read with { Keys = keys }).ConfigureAwait(false);
            var mended = new List<StoredRecord>();
            foreach (var key in Differing(answers))
            {
                StoredRecord[] records = [.. answers.Select(answer => ResultsIn(answer).FirstOrDefault(record => record.Key == key))];
                var verdict = CopyVerdict.Of(
                    [.. _set.Zip(records, (of, it) =>
                        new RecordCopy(of.Site, 0, it.Value, it.Value.IsEmpty ? CopyForm.Absent : CopyForm.Unknown))],
                    keep);
                if (repairs && verdict.Good is [var good, ..]) mended.Add(records[Array.FindIndex(_set, member => member.Site == good)]);
                else open.Enqueue(new(held.Group.Value, $"the result {key:x32}", verdict.How));
            }

            mended.RemoveAll(record => record.Value.IsEmpty);
            if (mended is []) continue;
            await CellWriter.CommitWithoutStateAsync(engine, held, mended).ConfigureAwait(false);
            OnRepaired(mended.Count, "results of operations", "a store lacks them");
        }

        IEnumerable<StoredRecord> ResultsIn(ChangePage page) => page.Batches.Where(batch => batch.Place <= upTo)
            .SelectMany(batch => batch.Records).Where(record => record.At > expired).DistinctBy(record => record.Key);

        UInt128[] Differing(ChangePage[] all)
        {
            var keys = all.SelectMany(ResultsIn).GroupBy(record => record.Key)
                .Where(copies => copies.Count(copy => copy.Value.Span.SequenceEqual(copies.First().Value.Span)) < _set.Length).ToArray();
            return [.. keys.Select(copies => copies.Key).Where(key => !held.Results.IsInLog(key))];
        }
    }

    private void OnRepaired(int count, string name, string how)
    {
        lock (_step) _step.Repaired += count;
        engine.Reports.OnRepaired(count, held.Group, name, how);
    }

    [LoggerMessage(61, LogLevel.Error, "the stores differ in {Count} records of group {Group}, such as {Name}: {How}")]
    private static partial void LogDiffer(ILogger logger, int count, GroupId group, string name, string how);
}
