using ActiveActive.Operations;
using Microsoft.Extensions.Time.Testing;
using Orleans.TestingHost;

namespace ActiveActive.Tests.Testing;

/// <summary>What an existing suite does with its test cluster, in two sites.</summary>
public sealed class TwoSiteClusterTests
{
    [Fact]
    public async Task InProcessTestCluster_InTwoSites_RunsItsConfigurationInBoth()
    {
        await using var cluster = VisitConfigurator.InProcess().UseTwoSites().Build();
        await cluster.DeployAsync();

        await ClusterChecks.UseAsync(cluster.Client, cluster.DeactivateAsync);
    }

    [Fact]
    public async Task SiteB_HasAsManySilosAsTheCluster()
    {
        var started = new System.Collections.Concurrent.ConcurrentQueue<string>();
        var builder = VisitConfigurator.InProcess().UseTwoSites();
        await using var cluster = builder.ConfigureSilo((_, silo) => silo.AddStartupTask((services, _) =>
        {
            started.Enqueue(services.GetRequiredService<ISiteIdentity>().Site.Value);
            return Task.CompletedTask;
        })).Build();

        await cluster.DeployAsync();

        Assert.Equal(["a", "a", "b", "b"], started.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Ownership_MovesWhileTheTestRuns_NoCallFailsAndNoEventIsLost()
    {
        await using var cluster = VisitConfigurator.Classic().UseTwoSites(sites => sites.MoveOwnershipEvery = TimeSpan.Zero).Build();
        await cluster.DeployAsync();
        var (grain, heard) = (cluster.Client.GetGrain<IVisitGrain>("tea"), await ClusterChecks.ListenAsync(cluster.Client, "tea"));
        var (last, moves) = (await grain.VisitAsync(), 0);

        await Until.AnswerAsync("the grain to move five times", VisitAsync, moved => moved >= 5);

        await Until.TrueAsync("the client to hear every visit", () => heard.Count >= last.Count);
        Assert.Equal(Enumerable.Range(1, last.Count), heard);

        async Task<int> VisitAsync()
        {
            var visit = await grain.VisitAsync();
            Assert.Equal(last.Count + 1, visit.Count);
            moves += visit.Site == last.Site ? 0 : 1;
            last = visit;
            return moves;
        }
    }

    [Fact]
    public async Task OnlySilo_IsRestarted_AndAnotherJoins_StateStays()
    {
        await using var cluster = VisitConfigurator.Classic(silos: 1).UseTwoSites().Build();
        await cluster.DeployAsync();
        Assert.All(await VisitAsync(), visit => Assert.Equal(1, visit.Count));

        await cluster.RestartSiloAsync(cluster.Primary!);
        await cluster.InitializeClientAsync();
        await cluster.StartAdditionalSiloAsync();
        await cluster.WaitForLivenessToStabilizeAsync();

        Assert.All(await VisitAsync(), visit => Assert.Equal(2, visit.Count));

        Task<Visit[]> VisitAsync() =>
            Task.WhenAll(Enumerable.Range(0, 10).Select(key => cluster.Client.GetGrain<IVisitGrain>($"{key}").VisitAsync()));
    }

    [Fact]
    public async Task Clock_StandsStill_IsRefusedByName()
    {
        await using var cluster = VisitConfigurator.InProcess(silos: 1).UseTwoSites()
            .ConfigureSilo((_, silo) => silo.Services.AddSingleton<TimeProvider>(new FakeTimeProvider())).Build();

        var refusal = await Assert.ThrowsAsync<OrleansConfigurationException>(() => cluster.DeployAsync());

        Assert.Contains("TimeProvider is a FakeTimeProvider", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Mistakes_AreRefusedByName()
    {
        Assert.Throws<InvalidOperationException>(() => VisitConfigurator.Classic().UseTwoSites().UseTwoSites());
        Assert.Throws<InvalidOperationException>(() => VisitConfigurator.InProcess().UseTwoSites().UseTwoSites());
        Assert.Throws<ArgumentOutOfRangeException>(
            () => VisitConfigurator.Classic().UseTwoSites(sites => sites.MoveOwnershipEvery = TimeSpan.FromSeconds(-1)));
        await using var cluster = VisitConfigurator.Classic().UseTwoSites(sites => sites.Settings["Sharing:Defualt"] = "Strong").Build();

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => cluster.DeployAsync());

        Assert.Contains("Sharing:Defualt", refusal.Message, StringComparison.Ordinal);
    }
}
