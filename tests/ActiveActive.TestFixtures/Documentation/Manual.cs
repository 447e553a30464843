using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Documentation;

/// <summary>Reads the pages of the manual, and compares their tables with the code.</summary>
internal static partial class Manual
{
    /// <summary>The text of a file, by its path from the root of the repository.</summary>
    public static string Read(string page) => File.ReadAllText(Path.Combine(Repository.Root, page));

    /// <summary>The files below these folders that the repository keeps, by their path from its root.</summary>
    public static IEnumerable<string> Files(string pattern, params string[] folders) => folders
        .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), pattern, SearchOption.AllDirectories))
        .Select(file => Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'))
        .Where(file => !file.Split(Path.DirectorySeparatorChar).Any(part => part is "node_modules" or "bin" or "obj"))
        .Order(StringComparer.Ordinal);

    /// <summary>The rows of all tables of a page, or of those below one second-level heading, without the tables' heads.</summary>
    public static string[][] Rows(string page, string? heading = null)
    {
        var text = Read(page);
        if (heading is not null) text = text.Split("\n## ").Single(part => part.StartsWith($"{heading}\n", StringComparison.Ordinal));
        return [.. Row().Matches(text).Select(row => row.Groups[1].Value.Split('|', StringSplitOptions.TrimEntries))];
    }

    /// <summary>Fails unless the page has each row once and no other. The message has the rows to paste.</summary>
    /// <param name="page">Where the rows stand.</param>
    /// <param name="printed">Its rows.</param>
    /// <param name="real">The rows that the code calls for.</param>
    /// <param name="compared">How many cells must agree. The rest are prose.</param>
    public static void AssertRows(string page, IEnumerable<string[]> printed, IEnumerable<string[]> real, int compared)
    {
        var (has, needs) = (printed.ToArray(), real.ToArray());
        Assert.NotEmpty(needs);
        string[] problems =
        [
            .. List($"add to {page}:", needs.ExceptBy(has.Select(Key), Key)),
            .. List($"remove from {page}, since the code does not have it so:", has.ExceptBy(needs.Select(Key), Key)),
            .. List($"twice in {page}:", has.GroupBy(Key).SelectMany(same => same.Skip(1))),
        ];
        if (problems.Length > 0) Assert.Fail(string.Join('\n', problems));

        string Key(string[] row) => string.Join('|', row.Take(compared));

        static IEnumerable<string> List(string what, IEnumerable<string[]> rows) =>
            rows.Select(row => $"| {string.Join(" | ", row)} |").Order(StringComparer.Ordinal).ToArray() is [_, ..] lines
                ? [what, .. lines] : [];
    }

    [GeneratedRegex(@"^\|(?! ?---)(.*)\|$(?!\n\| ?---)", RegexOptions.Multiline)]
    private static partial Regex Row();
}
