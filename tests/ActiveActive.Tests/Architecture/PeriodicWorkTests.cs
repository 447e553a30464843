using System.Text.RegularExpressions;

namespace ActiveActive.Tests.Architecture;

/// <summary>Work at an interval runs on <see cref="Periodic"/>, so that it ticks together and stops in one way.</summary>
public sealed partial class PeriodicWorkTests
{
    /// <summary>The files that have a timer of their own, and why.</summary>
    private static readonly Dictionary<string, string> OwnTimers = new()
    {
        ["ActiveActive.Conformance/HubConformance.cs"] = "its project has no access to the internals of Abstractions",
        ["ActiveActive.Gateway/Admin/Drills/DrillWatch.cs"] = "an early first tick would skip a due drill before the sites are known",
        ["ActiveActive.Gateway/Admin/History/HistoryRecorder.cs"] = "it samples in the middle of a chart's step",
        ["ActiveActive.Replication/Shipping/PartitionSweep.cs"] = "it waits for the shared tick between two sweeps, however long one took",
        ["ActiveActive.SiteLink/Peers/SiteLinkPeer.cs"] = "it waits for the tick or the end of a session, whichever comes first",
        ["ActiveActive.Traffic/Health/ClusterProbes.cs"] = "failed probes count as time, so the first two must be a whole period apart",
        ["ActiveActive.Traffic/Policy/AgreedPolicyFollower.cs"] = "its period changes once it knows the policy",
        ["Client/Commands/LoadCommand.cs"] = "it waits for the tick or the end of the load, whichever comes first",
        ["LocalBroker/Server/BrokerHost.cs"] = "its project references no other",
    };

    [Fact]
    public void Sources_WithoutAReason_HaveNoTimerOfTheirOwn()
    {
        var source = Path.Combine(Repository.Root, "src");
        var found = Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            .Where(file => Timer().IsMatch(File.ReadAllText(file)))
            .Select(file => Path.GetRelativePath(source, file).Replace('\\', '/'))
            .Where(file => !file.StartsWith("ActiveActive.Abstractions/Time/", StringComparison.Ordinal));

        Assert.Equal(OwnTimers.Keys.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@"\b(PeriodicTimer|SharedTicks)\b")]
    private static partial Regex Timer();
}
