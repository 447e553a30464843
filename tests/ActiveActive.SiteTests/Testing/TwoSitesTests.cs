using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.Strong.Retry;

namespace ActiveActive.Tests.Testing;

/// <summary>What <c>docs/build/testing.md</c> says of both sites in one test.</summary>
public sealed class TwoSitesTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Write_InOneSite_IsReadInTheOther()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Cancellation);

        await VotesOf(sites.A).Cast(Id("1"));
        await sites.SettledAsync(Cancellation);

        Assert.Equal(2, await VotesOf(sites.B).Cast(Id("2")));
    }

    [Fact]
    public async Task Network_IsCut_SitesGoOnAloneAndAgreeWhenItIsHealed()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Cancellation);
        sites.Cut();
        using var hurry = new CancellationTokenSource(TimeSpan.FromMilliseconds(300));

        Assert.Equal(1, await VotesOf(sites.A).Cast(Id("1")));
        Assert.Equal(1, await VotesOf(sites.B).Cast(Id("2")));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sites.SettledAsync(hurry.Token));
        sites.Heal();
        await sites.SettledAsync(Cancellation);

        Assert.Equal(3, await VotesOf(sites.A).Cast(Id("3")));
        await sites.SettledAsync(Cancellation);
        Assert.Equal(4, await VotesOf(sites.B).Cast(Id("4")));
    }

    /// <summary>G4.</summary>
    [Theory]
    [InlineData(0, 50)]
    [InlineData(0.2, 0)]
    public async Task Network_IsSlowOrLosesSome_NothingIsLostOrCountedTwice(double lost, int lateMilliseconds)
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Cancellation);
        sites.Lose(lost);
        sites.Delay(TimeSpan.FromMilliseconds(lateMilliseconds));

        for (var i = 0; i < 20; i++) await VotesOf(i % 2 == 0 ? sites.A : sites.B).Cast(Id($"{i}"));
        sites.Heal();
        await sites.SettledAsync(Cancellation);

        Assert.Equal(21, await VotesOf(sites.A).Cast(Id("last")));
    }

    [Fact]
    public async Task Site_IsKilled_TheOtherTakesItsStrongStateOver_AndItComesBack()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Cancellation);
        Assert.Equal(98, await SeatsOf(sites.B).Take(2, Id("1")));

        await sites.A.KillAsync();
        // Skip past the lease instead of waiting for it.
        sites.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(97, await UntilOwnedAsync(() => SeatsOf(sites.B).Take(1, Id("2"))));

        await sites.A.StartAsync(Cancellation);
        Assert.Equal(96, await UntilOwnedAsync(() => SeatsOf(sites.A).Take(1, Id("3"))));
    }

    /// <summary>G3, G5: a write after the loss is not taken for the one before it.</summary>
    [Fact]
    public async Task Store_LosesEverything_IsFilledFromTheOtherSite()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Cancellation);
        await VotesOf(sites.A).Cast(Id("1"));
        await sites.SettledAsync(Cancellation);

        await sites.A.KillAsync();
        sites.A.LoseStore();
        await sites.A.StartAsync(Cancellation);

        // This must work even without a further write that would send an event.
        await sites.SettledAsync(Cancellation);
        Assert.Equal(2, await UntilOwnedAsync(() => VotesOf(sites.A).Cast(Id("2"))));
    }

    /// <summary>Each site owns a part of the grains that both fill, and neither has started without the other.</summary>
    [Fact]
    public async Task StartupTasks_OfBothSites_MayCallGrainsThatTheOtherOwns()
    {
        await using var sites = await TwoSites.StartAsync(
            silo => silo.AddStartupTask(async (services, _) =>
            {
                for (var hall = 0; hall < 20; hall++)
                    await services.GetRequiredService<IGrainFactory>().GetGrain<ISeats>($"{hall}")
                        .Take(1, Id($"{services.GetRequiredService<ISiteIdentity>().Site}"));
            }), cancellationToken: Cancellation);

        Assert.Equal(97, await sites.A.Grains.GetGrain<ISeats>("7").Take(1, Id("1")));
    }

    [Fact]
    public async Task Silo_IsAdded_ServesTheSiteWhenTheFirstStops()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Cancellation);
        await VotesOf(sites.A).Cast(Id("1"));

        var added = await sites.A.AddSiloAsync(Cancellation);
        await sites.A.StopSiloAsync(0, Cancellation);

        Assert.Equal(2, await VotesOf(sites.A).Cast(Id("2")));
        await sites.A.KillSiloAsync(added);
        Assert.False(sites.A.IsRunning);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => sites.A.KillSiloAsync(added + 1));
    }

    [Fact]
    public async Task Application_AddsToItsSilos_HasItInEach()
    {
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.AddSingleton<Greeting>(), new TwoSitesOptions { Silos = 2, Settings = { ["Strong:Groups"] = "8" } },
            Cancellation);

        Assert.NotNull(sites.A.Services.GetService<Greeting>());
        Assert.NotNull(sites.B.Services.GetService<Greeting>());
    }

    private static OperationId Id(string text) => OperationId.Parse(text);

    private static IVotes VotesOf(TestSite site) => site.Grains.GetGrain<IVotes>("x");

    private static ISeats SeatsOf(TestSite site) => site.Grains.GetGrain<ISeats>("x");

    private sealed class Greeting;
}
