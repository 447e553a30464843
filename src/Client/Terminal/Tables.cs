using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ActiveActive.Client.Terminal;

/// <summary>Tables in a uniform style.</summary>
internal static class Tables
{
    /// <summary>A table with these columns; one that begins with <c>&gt;</c> is aligned right.</summary>
    public static FittedTable New(params string[] columns) => new(columns);

    /// <summary>A value verbatim: user input is never parsed as markup.</summary>
    public static string Text(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
}

/// <summary>
/// A table that never truncates on a narrow screen. It has a frame if there is room; otherwise it has none and wraps long texts. If even
/// that does not fit, each row becomes a paragraph of named values.
/// </summary>
internal sealed class FittedTable(string[] columns) : Renderable
{
    private const string Gap = "  ";

    /// <summary>A value up to this length, such as a date with its time, stays on one line.</summary>
    private const int Unbroken = 20;

    private readonly string[] _heads = [.. columns.Select(c => c.TrimStart('>'))];
    private readonly List<string[]> _rows = [];

    public bool IsEmpty => _rows.Count == 0;

    /// <summary>Adds a row of values of any type. Null, and cells that are left out at the end, are empty.</summary>
    public void AddRow(params IEnumerable<object?> cells) => _rows.Add(
    [
        // Made visible here, so that the columns are measured as they are shown.
        .. cells.Select(c => VisibleWriter.Show(Tables.Text(c).ReplaceLineEndings(" ")))
            .Concat(Enumerable.Repeat("", _heads.Length)).Take(_heads.Length),
    ]);

    protected override IEnumerable<Segment> Render(RenderOptions options, int maxWidth)
    {
        int[] whole = [.. _heads.Select((head, i) => _rows.Select(row => row[i]).Append(head).Max(Width))];
        if (whole.Sum() + (3 * whole.Length) + 1 <= maxWidth) return ((IRenderable)Framed()).Render(options, maxWidth);
        var lines = Share(whole, maxWidth - (Gap.Length * (whole.Length - 1))) is { } widths ? Bare(widths) : Paragraphs(maxWidth);
        return lines.Append("").SelectMany(line => new[] { new Segment(line.TrimEnd()), Segment.LineBreak });
    }

    private Table Framed()
    {
        var table = new Table { Border = TableBorder.Rounded };
        foreach (var (i, head) in _heads.Index())
            table.AddColumn(new TableColumn(new Text(head)) { NoWrap = true, Alignment = IsRight(i) ? Justify.Right : null });
        foreach (var row in _rows) table.AddRow(row.Select(cell => new Text(cell)));
        return table;
    }

    /// <summary>
    /// Each column gets its minimum width, and the rest goes to the narrowest that want more. Null if there is too little room.
    /// </summary>
    private int[]? Share(int[] whole, int room)
    {
        int[] widths = [.. _heads.Select((head, i) => _rows.Select(row => Math.Max(Math.Min(Width(row[i]), Unbroken), LongestWord(row[i])))
            .Append(LongestWord(head)).Max())];
        if (widths.Sum() > room) return null;
        for (var left = Math.Min(room, whole.Sum()) - widths.Sum(); left > 0; left--)
            widths[Enumerable.Range(0, widths.Length).Where(i => widths[i] < whole[i]).MinBy(i => widths[i])]++;
        return widths;
    }

    private IEnumerable<string> Bare(int[] widths)
    {
        foreach (var row in _rows.Prepend([.. widths.Select(width => new string('─', width))]).Prepend(_heads))
        {
            List<string>[] cells = [.. row.Select((cell, i) => Fill(cell.Split(' '), widths[i]))];
            for (var line = 0; line < cells.Max(c => c.Count); line++)
                yield return string.Join(Gap, cells.Select((cell, i) => Pad(cell.ElementAtOrDefault(line) ?? "", i)));
        }

        string Pad(string text, int column) =>
            new string(' ', widths[column] - Width(text)) is var rest && IsRight(column) ? rest + text : text + rest;
    }

    private IEnumerable<string> Paragraphs(int width)
    {
        var room = width - Gap.Length;
        foreach (var row in _rows)
        {
            string[] named = [.. _heads.Zip(row).Where(c => c.Second.Length > 0)
                .Select(c => c.First.Length > 0 ? $"{c.First}: {c.Second}" : c.Second)];
            // A value stays beside its name where both fit into a line.
            var words = named.Select((text, i) => i < named.Length - 1 ? $"{text};" : text)
                .SelectMany(text => Width(text) <= room ? [text] : text.Split(' '));
            foreach (var (i, line) in Fill(words, room).Index()) yield return i == 0 ? line : Gap + line;
        }
    }

    /// <summary>Wraps words into lines; a word longer than a line gets its own.</summary>
    private static List<string> Fill(IEnumerable<string> words, int width)
    {
        var lines = new List<string>();
        foreach (var word in words)
        {
            if (lines.Count > 0 && Width(lines[^1]) + 1 + Width(word) <= width) lines[^1] += $" {word}";
            else lines.Add(word);
        }

        return lines;
    }

    private bool IsRight(int column) => columns[column].StartsWith('>');

    private static int LongestWord(string text) => text.Split(' ').Max(Width);

    private static int Width(string text) => text.GetCellWidth();
}
