using System.Text.RegularExpressions;

namespace ActiveActive.Tests.Architecture;

/// <summary>Work at an interval runs on <see cref="Periodic"/>, so that it ticks together and stops in one way.</summary>
public sealed partial class PeriodicWorkTests
{
    /// <summary>The folders of <c>src</c> that the rule covers, without those in <see cref="SkippedFolders"/>.</summary>
    private const string Projects = "ActiveActive.*";

    private static readonly string[] SkippedFolders = ["ActiveActive.Abstractions/Time/", "ActiveActive.Replication/"];

    /// <summary>The files that have a timer of their own, and why.</summary>
    private static readonly Dictionary<string, string> OwnTimers = new()
    {
        ["ActiveActive.Conformance/HubConformance.cs"] = "its project has no access to the internals of Abstractions",
        ["ActiveActive.Gateway/Admin/Drills/DrillWatch.cs"] = "an early first tick would skip a due drill before the sites are known",
        ["ActiveActive.Gateway/Admin/History/HistoryRecorder.cs"] = "it samples in the middle of a chart's step",
        ["ActiveActive.SiteLink/Peers/SiteLinkPeer.cs"] = "it waits for the tick or the end of a session, whichever comes first",
        ["ActiveActive.Traffic/Health/ClusterProbes.cs"] = "failed probes count as time, so the first two must be a whole period apart",
        ["ActiveActive.Traffic/Policy/AgreedPolicyFollower.cs"] = "its period changes once it knows the policy",
    };

    [Fact]
    public void Sources_WithoutAReason_HaveNoTimerOfTheirOwn()
    {
        var source = Path.Combine(Repository.Root, "src");
        var found = Directory.EnumerateDirectories(source, Projects)
            .SelectMany(project => Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories))
            .Where(file => Timer().IsMatch(File.ReadAllText(file)))
            .Select(file => Path.GetRelativePath(source, file).Replace('\\', '/'))
            .Where(file => !SkippedFolders.Any(folder => file.StartsWith(folder, StringComparison.Ordinal)));

        Assert.Equal(OwnTimers.Keys.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@"\b(PeriodicTimer|SharedTicks)\b")]
    private static partial Regex Timer();
}
