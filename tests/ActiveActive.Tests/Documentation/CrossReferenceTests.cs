using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Documentation;

/// <summary>What pages and comments refer to exists.</summary>
public sealed partial class CrossReferenceTests
{
    [Fact]
    public void Links_OfAllPages_LeadToAFileAndAHeading()
    {
        var inRoot = Directory.GetFiles(Repository.Root, "*.md").Select(file => Path.GetFileName(file));
        var links = (from page in Manual.Files("*.md", "docs", "src", "tests", "deploy", "samples").Concat(inRoot)
                     from link in Link().Matches(Prose(page))
                     select (Page: page, Target: link.Groups[1].Value)).ToArray();

        Assert.NotEmpty(links);
        AssertNone("these links lead nowhere", links.Where(l => !Resolves(l.Page, l.Target)).Select(l => $"{l.Page}: {l.Target}"));
    }

    [Fact]
    public void Pages_OfTheManual_AreAllInItsIndex()
    {
        var listed = Manual.Rows("docs/README.md").SelectMany(row => Link().Matches(row[0])).Select(m => $"docs/{m.Groups[1].Value}");

        AssertNone(
            "docs/README.md does not list",
            Manual.Files("*.md", "docs").Except(listed).Except(["docs/README.md", "docs/package/README.md"]));
    }

    [Fact]
    public void FaultCodes_CitedAnywhere_AreDefinedInTheGuarantees()
    {
        var defined = Manual.Rows("docs/guarantees.md").Select(row => row[0]).Where(cell => FaultCode().IsMatch(cell)).ToArray();
        var cited = (from pattern in (string[])["*.cs", "*.md", "*.py", "*.yml"]
                     from file in Manual.Files(pattern, "docs", "src", "tests", "deploy")
                     from code in FaultCode().Matches(Manual.Read(file))
                     select (File: file, Code: code.Value)).ToArray();

        Assert.NotEmpty(cited);
        AssertNone(
            "docs/guarantees.md has no row for", cited.Where(c => !defined.Contains(c.Code)).Select(c => $"{c.Code}, cited in {c.File}"));
        Assert.Equal(Enumerable.Range(1, defined.Length).Select(number => $"F{number}"), defined);
    }

    [Fact]
    public void Projects_WithTheirReferences_AreThoseOfTheArchitecturePage() => Manual.AssertRows(
        "docs/architecture.md", Manual.Rows("docs/architecture.md", "Projects"),
        from project in Repository.Sources().Values
        where Directory.Exists(Path.Combine(Repository.Root, "src", project.Name))
        let uses = project.Projects.Select(name => name.Replace("ActiveActive.", "", StringComparison.Ordinal)).Except(["Abstractions"])
        select new[] { $"`{project.Name}`", string.Join(", ", uses.Order(StringComparer.Ordinal)), "PURPOSE" },
        compared: 2);

    private static void AssertNone(string what, IEnumerable<string> found)
    {
        if (found.Distinct().ToArray() is [_, ..] lines) Assert.Fail($"{what}:\n{string.Join('\n', lines)}");
    }

    private static bool Resolves(string page, string target)
    {
        var parts = target.Split('#', 2);
        var file = parts[0].Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, parts[0]);
        return Path.Exists(Path.Combine(Repository.Root, file))
            && (parts is not [_, var anchor] || Heading().Matches(Prose(file)).Any(m => AnchorOf(m.Groups[1].Value) == anchor));
    }

    /// <summary>As GitHub derives it.</summary>
    private static string AnchorOf(string heading) =>
        string.Concat(heading.ToLowerInvariant().Replace(' ', '-').Where(c => char.IsLetterOrDigit(c) || c is '-' or '_'));

    private static string Prose(string page) => CodeBlock().Replace(Manual.Read(page), "");

    [GeneratedRegex(@"\]\((?![a-z]+:)([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    /// <summary>Not a format of numbers, nor a byte of an escaped text.</summary>
    [GeneratedRegex("""(?<![\w:"%\\-])F[1-9]\d?(?![\w"-])""")]
    private static partial Regex FaultCode();
}
