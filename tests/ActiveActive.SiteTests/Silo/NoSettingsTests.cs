using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Silo;

/// <summary>An application without any setting of a site.</summary>
public sealed class NoSettingsTests
{
    /// <summary>O14.</summary>
    [Fact]
    public async Task Application_SaysNothingOfItsSiteInProduction_IsRefusedByName()
    {
        var builder = WebApplication.CreateSlimBuilder(["--environment=Production"]);
        builder.Logging.ClearProviders();
        builder.AddActiveActiveSilo().Services.PostConfigure<SharingOptions>(sharing => sharing.OnlyWarns = false);
        await using var app = builder.Build();

        var refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() => app.StartAsync(TestContext.Current.CancellationToken));

        Assert.Contains("Silo:Site is not set in the environment Production", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Application_SaysNothingOfItsSiteInDevelopment_IsOneInMemoryWithBothKindsOfState()
    {
        var ports = FreePorts.Take(2);
        var builder = WebApplication.CreateBuilder(
            [$"--urls=http://127.0.0.1:{ports[0]}", $"--Silo:OperationsUrl=http://127.0.0.1:{ports[1]}", "--environment=Development"]);
        using var log = new TestLog();
        builder.Logging.AddProvider(log);
        // What an application does at its start may need its grains.
        builder.AddActiveActiveSilo(silo => silo.AddStartupTask((services, _) =>
            services.GetRequiredService<IGrainFactory>().GetGrain<ISeats>("hall").Take(1, OperationId.Parse("the house"))));
        await using var app = builder.Build();
        await app.StartAsync(TestContext.Current.CancellationToken);
        var grains = app.Services.GetRequiredService<IGrainFactory>();

        Assert.Equal(1, await grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("ann")));
        Assert.Equal(97, await grains.GetGrain<ISeats>("hall").Take(2, OperationId.Parse("ann")));
        Assert.Equal(97, await grains.GetGrain<ISeats>("hall").Take(2, OperationId.Parse("ann")));
        Assert.Contains("is in memory until the process exits", log.ToString(), StringComparison.Ordinal);
        Assert.DoesNotMatch("(?i)power-?loss", log.ToString());
    }
}
