using System.Diagnostics;
using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;
using ActiveActive.Tests.SiteLink;

namespace ActiveActive.Tests.Deployment;

/// <summary>The alert rules are valid for Prometheus, fire when they should, and match the docs (O1).</summary>
public sealed partial class AlertRulesTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "deploy", "prometheus");

    [Fact]
    public Task Configuration_WithItsRules_IsLegal() => PromtoolAsync(Folder, "check", "config", "prometheus.yml");

    [Theory]
    [InlineData("replication.test.yml")]
    [InlineData("ownership.test.yml")]
    [InlineData("paths.test.yml")]
    [InlineData("outlook.test.yml")]
    public Task Rules_OnRecordedSeries_FireWhenTheyShould(string tests) =>
        PromtoolAsync(Path.Combine(Folder, "alerts"), "test", "rules", tests);

    [Fact]
    public void Rules_AreTheOnesTheDocumentsName() =>
        Assert.Equal(Names(AlertName()), Names(DocumentedName(), Path.Combine(Repository.Root, "docs/reference/alerts.md")));

    [Fact]
    public void Rules_EachHaveACaseInWhichTheyFire() => Assert.Equal(Names(AlertName()), Names(FiringName()).Distinct());

    /// <summary>The names in the rule files, including their test cases, or in another file.</summary>
    private static IEnumerable<string> Names(Regex name, string? file = null) =>
        (file is null ? Directory.GetFiles(Path.Combine(Folder, "alerts"), "*.yml") : [file])
            .SelectMany(f => name.Matches(File.ReadAllText(f))).Select(m => m.Groups[1].Value).Order(StringComparer.Ordinal);

    private static async Task PromtoolAsync(string folder, params string[] arguments)
    {
        Tool.Require("promtool", "prometheus");
        var (code, output, error) = await Tool.RunAsync(new ProcessStartInfo("promtool", arguments) { WorkingDirectory = folder });
        Assert.True(code == 0, $"promtool {string.Join(' ', arguments)} ended with {code}: {output}{error}");
    }

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex AlertName();

    [GeneratedRegex(@"alertname: (\w+)\s+exp_alerts:\s+- ")]
    private static partial Regex FiringName();

    [GeneratedRegex(@"^### (\w+)$", RegexOptions.Multiline)]
    private static partial Regex DocumentedName();
}
