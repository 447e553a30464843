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
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(own => new FirstStage(() => DelaySecondAsync(own))));

        Assert.All([sites.A, sites.B], site => Assert.True(site.Services.GetRequiredService<IOutbox>().IsAvailable));

        async Task DelaySecondAsync(IServiceProvider services)
        {
            if (services.GetRequiredService<ISiteIdentity>().Site.Value == "b") await firstRuns.Task;
            else services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(firstRuns.SetResult);
        }
    }

    [Fact]
    public async Task Start_FirstSiteIsLate_StillOwnsEveryGroup()
    {
        var second = new TaskCompletionSource<OwnershipEngine>();
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(own => new FirstStage(() => DelayFirstAsync(own))),
            new() { Settings = { ["Strong:SiteGrace"] = "00:00:00", ["Strong:Groups"] = "2", ["Strong:LeaseDuration"] = "00:03:00" } });
        var ownership = sites.A.Services.GetRequiredService<IGroupOwnership>();

        await Until.TrueAsync("the groups to be taken", () => ownership.Snapshot().Groups.Count(group => group.IsOwnerLive) == 2);

        Assert.All(ownership.Snapshot().Groups, group => Assert.Equal(sites.A.Id, group.OwnerSite));

        async Task DelayFirstAsync(IServiceProvider services)
        {
            if (services.GetRequiredService<ISiteIdentity>().Site.Value == "b")
            {
                second.SetResult(services.GetRequiredService<StrongStateRuntime>().Engine);
                return;
            }

            // A silo takes what it may with each renewal.
            var (engine, deadlines) = (await second.Task, new HashSet<TimeSpan>());
            await Until.TrueAsync("site b to renew its lease twice", () =>
            {
                return deadlines.Add(engine.Read(silo => silo.Machine.LeaseDeadline.SinceStart)) && deadlines.Count > 3;
            });
        }
    }

    [Theory]
    [InlineData("a", "c")]
    [InlineData("a", "b")]
    public Task Stores_OfAnUnknownSiteOrOneForBoth_AreRefused(string one, string other) => Assert.ThrowsAsync<ArgumentException>(
        () => TwoSites.StartAsync(options: new() { Stores = { [one] = "127.0.0.1:1", [other] = "127.0.0.1:1" } }));

    /// <summary>A start-up task would not hold the silo back: it runs only once grains can be called.</summary>
    private sealed class FirstStage(Func<Task> start) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) =>
            lifecycle.Subscribe(nameof(FirstStage), ServiceLifecycleStage.First, _ => start());
    }
}
