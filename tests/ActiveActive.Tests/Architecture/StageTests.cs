using System.Reflection;
using System.Text.RegularExpressions;
using ActiveActive.Tests.Documentation;

namespace ActiveActive.Tests.Architecture;

/// <summary>What <c>tests/README.md</c> says of the test projects: every test runs somewhere, and does the same each time.</summary>
public sealed partial class StageTests
{
    private static readonly string[] Quick = ["tests/ActiveActive.Tests", "tests/ActiveActive.SiteTests"];

    [Fact]
    public void Projects_WithTests_AreInTheSolutionAndInAStage()
    {
        string[] projects = [.. Having(TestAttribute(), "tests").Select(ProjectOf).Except(["tests/ActiveActive.TestFixtures"])];
        var staged = RunByCi().Matches(Manual.Read(".ci/run")).Select(run => $"tests/ActiveActive.{run.Groups[1].Value}");

        Assert.Equal(projects.Order(), Quick.Union(staged).Order());
        Assert.All(projects, project => Assert.Contains(
            $"{Path.GetFileName(project)}.csproj", Manual.Read("ActiveActive.Orleans.sln"), StringComparison.Ordinal));
        Assert.Equal(Quick.Order(), projects.Where(IsRunByDotnetTest).Order());

        static bool IsRunByDotnetTest(string project) => !Manual.Read($"{project}/{Path.GetFileName(project)}.csproj")
            .Contains("<IsTestingPlatformApplication>false", StringComparison.Ordinal);
    }

    /// <summary>It is a library, which nothing runs.</summary>
    [Fact]
    public void Fixtures_HaveNoTestsButThoseToInherit() => Assert.DoesNotContain(
        typeof(Until).Assembly.GetExportedTypes(),
        type => !type.IsAbstract && type.GetMethods().Any(method => method.IsDefined(typeof(FactAttribute))));

    /// <summary>CI has every tool, so it would not notice.</summary>
    [Fact]
    public void Tests_ThatNeedAnotherProgram_AreAmongTheToolTests() =>
        Assert.Empty(Having(NeedsATool(), [.. Quick, "tests/ActiveActive.ScenarioTests", "tests/ActiveActive.CampaignTests"]));

    [Fact]
    public void Properties_AllHaveAFixedSeed() => Assert.Empty(Having(UnseededProperty(), "tests"));

    [Fact]
    public void Guarantees_AreCitedByASiteTest_OrListedWithWhereTheyRun()
    {
        var promised = Manual.Rows("docs/guarantees.md").Select(row => row[0]).Where(cell => Guarantee().IsMatch(cell));
        var cited = Manual.Files("*.cs", "tests/ActiveActive.SiteTests").SelectMany(file => Guarantee().Matches(Manual.Read(file)));

        Assert.Equal(
            Manual.Rows("tests/README.md", "What `dotnet test` covers").Select(row => row[0]),
            promised.Except(cited.Select(code => code.Value)));
    }

    private static string ProjectOf(string file) => string.Join('/', file.Split('/').Take(2));

    private static IEnumerable<string> Having(Regex code, params string[] folders) => Manual.Files("*.cs", folders)
        .Where(file => Path.GetFileNameWithoutExtension(file) != nameof(StageTests) && code.IsMatch(Manual.Read(file)));

    [GeneratedRegex(@"^\s*\[(Fact|Theory)\b", RegexOptions.Multiline)]
    private static partial Regex TestAttribute();

    [GeneratedRegex(@"^[^#\n]*\btests built (\w+)", RegexOptions.Multiline)]
    private static partial Regex RunByCi();

    [GeneratedRegex(@"Tool\.(Require|Find)|ThrowawayRedis|isOnRedis")]
    private static partial Regex NeedsATool();

    [GeneratedRegex(@"using CsCheck;.*(?<!\.Seeded\(\))\.Sample\w*\(", RegexOptions.Singleline)]
    private static partial Regex UnseededProperty();

    [GeneratedRegex(@"\b[GOSTVX]\d\d?\b")]
    private static partial Regex Guarantee();
}
