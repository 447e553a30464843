using ActiveActive.Testing;

namespace ActiveActive.Tests.Silo;

/// <summary>O10: a hook that only smooths a stop or a crash does not keep a silo from running.</summary>
public sealed class ChangedOrleansTests
{
    [Fact]
    public async Task Silos_WithoutAnyOptionalHook_WarnServeAndStopWithTheirData()
    {
        using var log = new TestLog();
        var stop = TestContext.Current.CancellationToken;
        var hooks = new OptionalHooks(internals => throw OrleansMembers.Changed($"a member of {internals.Name}"));
        await using var sites = await TwoSites.StartAsync(silo => silo.Services.AddSingleton(hooks), new() { Silos = 2, Log = log }, stop);
        await sites.A.Grains.GetGrain<ISeats>("hall").Take(1, OperationId.Parse("ann"));

        await sites.A.StopAsync(stop);

        Assert.Equal(98, await sites.B.Grains.GetGrain<ISeats>("hall").Take(1, OperationId.Parse("bob")));
        Assert.All(
            [nameof(StopInternals), nameof(GatewayInternals), nameof(CrashInternals)],
            (string name) => Assert.Contains($"has changed a member of {name}, so", $"{log}", StringComparison.Ordinal));
    }
}
