using ActiveActive.Arbitration;
using ActiveActive.Testing;

namespace ActiveActive.Tests.Testing;

/// <summary>What tests may rely on, however busy their machine is.</summary>
public sealed class TestHostTests
{
    [Fact]
    public async Task Start_OneSiteIsLate_EndsOnlyWhenBothCanUseTheOutbox()
    {
        var firstRuns = new TaskCompletionSource();
        await using var sites = await TwoSites.StartAsync(silo => silo.AddStartupTask(
            async (services, _) =>
            {
                if (services.GetRequiredService<ISiteIdentity>().Site.Value == "b") await firstRuns.Task;
                else services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(firstRuns.SetResult);
            },
            ServiceLifecycleStage.First));

        Assert.All([sites.A, sites.B], site => Assert.True(site.Services.GetRequiredService<IOutbox>().IsAvailable));
    }

    [Theory]
    [InlineData("a", "c")]
    [InlineData("a", "b")]
    public Task Stores_OfAnUnknownSiteOrOneForBoth_AreRefused(string one, string other) => Assert.ThrowsAsync<ArgumentException>(
        () => TwoSites.StartAsync(options: new() { Stores = { [one] = "127.0.0.1:1", [other] = "127.0.0.1:1" } }));
}
