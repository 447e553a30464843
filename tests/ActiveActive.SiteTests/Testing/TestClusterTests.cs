using Orleans.TestingHost;

namespace ActiveActive.Tests.Testing;

/// <summary>An application's own test cluster runs in two sites with one more call.</summary>
public sealed class TestClusterTests
{
    [Fact]
    public async Task TestCluster_InTwoSites_RunsItsConfiguratorsInBoth_AndDeactivatesEveryGrainAtItsEnd()
    {
        await using var cluster = VisitConfigurator.Classic().UseTwoSites().Build();
        await cluster.DeployAsync();

        var visits = await ClusterChecks.UseAsync(cluster.Client, cluster.DeactivateAsync);
        var management = cluster.Client.GetGrain<IManagementGrain>(0);
        Assert.Throws<OperationCanceledException>(() => management.GetActiveGrains(default, new(canceled: true)).AsTask().Ignore());
        await cluster.StopAllSilosAsync();

        Assert.All(visits, visit => Assert.Contains(visit.Activation, VisitGrain.Deactivated));
    }
}
