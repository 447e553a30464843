using System.Collections.Concurrent;
using System.Globalization;
using ActiveActive.Store;

namespace ActiveActive.Silo.Export;

/// <summary>
/// Remembers in the site's store what the rows had that an export has yet to write (O11). If it is interrupted or gives a row up, a later
/// run can so tell such a row from one that somebody else has written. Thread-safe, with one caller at a time for each part.
/// </summary>
/// <remarks>A part's survey is a run of numbered pages, of which the last is whole. Until then nothing is written.</remarks>
internal sealed class SurveyedRows(ISiteNotes notes, SiloSettings settings)
{
    /// <summary>The surveys of the parts that are being compared, which each of their pages needs whole.</summary>
    private readonly ConcurrentDictionary<ExportPart, SortedSet<ulong>> _inUse = new();

    /// <summary>Surveys one page of a part, unless an earlier run of the pause has come to the part's end.</summary>
    /// <param name="part">The part.</param>
    /// <param name="step">Collects the page's rows.</param>
    /// <param name="after">Null, and then what this has returned.</param>
    /// <param name="run">Walks the page at a position, and returns the next.</param>
    /// <returns>Null after the last page, or one that has failed.</returns>
    public async Task<string?> TakeAsync(ExportPart part, ExportStep step, string? after, Func<string?, Task<string?>> run)
    {
        if (after is null && await ReadAsync(part) is not null) return null;
        var (page, position) = after is null ? (0, null) : Parse(after);
        var next = await run(position);
        if (step.HasFailed) return null;
        await WriteAsync(part, page, new(part.Pause, IsWhole: next is null, step.Surveyed));
        return next is null ? null : FormattableString.Invariant($"{page + 1}:{next}");
    }

    /// <summary>Compares one page of a part with its survey.</summary>
    /// <param name="part">The part.</param>
    /// <param name="step">Is given the survey.</param>
    /// <param name="after">Null, and then what this has returned.</param>
    /// <param name="run">Walks the page at a position, and returns the next.</param>
    /// <returns>Null after the last page, or if there is no survey.</returns>
    public async Task<string?> CompareAsync(ExportPart part, ExportStep step, string? after, Func<string?, Task<string?>> run)
    {
        if (!_inUse.TryRemove(part, out var rows) || after is null) rows = await ReadAsync(part);
        if (rows is null) return null;
        step.Surveyed = rows;
        var next = await run(after);
        if (next is not null) _inUse[part] = rows;
        return next;
    }

    /// <summary>All rows of a part are written, so none may have what it had before.</summary>
    public async Task EmptyAsync(ExportPart part)
    {
        for (var page = 0; await ReadAsync(part, page) is { } rows; page++)
        {
            if (rows is not { IsWhole: true, Unwritten.Count: 0 }) await WriteAsync(part, page, new(part.Pause, IsWhole: true, []));
            if (rows.IsWhole) return;
        }
    }

    private static (int Page, string? Position) Parse(string after) =>
        after.Split(':', 2) is [var number, var position] && int.TryParse(number, NumberStyles.None, null, out var page)
            ? (page, position) : throw new InvalidRequestException("after", "use the 'next' of the page before.");

    /// <returns>Null unless the survey has come to its end.</returns>
    private async Task<SortedSet<ulong>?> ReadAsync(ExportPart part)
    {
        var all = new SortedSet<ulong>();
        for (var page = 0; await ReadAsync(part, page) is { } rows; page++)
        {
            foreach (var row in rows.Unwritten) all.Add(row);
            if (rows.IsWhole) return all;
        }

        return null;
    }

    private async Task<WrittenPart?> ReadAsync(ExportPart part, int page) =>
        WrittenPart.During(part.Pause, await notes.ReadNoteAsync(KeyOf(part), NameOf(page)));

    private Task WriteAsync(ExportPart part, int page, WrittenPart rows) => notes.WriteNoteAsync(KeyOf(part), NameOf(page), rows.Encode());

    private static string NameOf(int page) => page.ToString(CultureInfo.InvariantCulture);

    private string KeyOf(ExportPart part) =>
        FormattableString.Invariant($"{settings.Silo.ServiceId}/export/survey/{part.Kind}/{part.Number}");
}

/// <summary>A part of the data during one pause.</summary>
/// <param name="Kind">Its kind of data.</param>
/// <param name="Number">Which of that kind's parts.</param>
/// <param name="Pause">The revision of the pause.</param>
internal readonly record struct ExportPart(string Kind, int Number, long Pause);
