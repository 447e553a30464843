using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Testing;

namespace ActiveActive.Tests.Outbox;

/// <summary>S18: a subscriber that keeps failing blocks only itself, and loses nothing.</summary>
public sealed class ParkingTests
{
    [Fact]
    public async Task Subscriber_KeepsFailing_IsParkedReportedAndReplayedAfterTheSiteIsLost()
    {
        await using var sites = await Ledgers.StartAsync(LedgerSites.Impatient);
        var (from, bad, good) = (sites.B.Grains.Ledger("logged"), sites.B.Grains.Ledger("logged"), sites.B.Grains.Ledger("logged"));
        bad.Break();

        // More than a cell could hold.
        for (var i = 0; i < 50; i++) await from.AddAsync($"{i}{new string('.', i % 2 * 200_000)}", bad, good);

        Assert.Equal(await from.ReadAsync(), await good.UpToAsync("49"));
        var parked = await Backlogs.ParkedAsync(sites.B.Grains, bad);
        Assert.Equal((50, "FormatException: broken", $"{from.GetGrainId()}"), (parked.Events, parked.Failure, parked.Publisher));
        await FindingAsync(sites.A, "SubscriberParked");

        await TakeOverTests.OutboxOf(sites.A).Keeper.FlushAsync();
        bad.Mend();
        await sites.LoseAAsync();
        var outbox = sites.B.Grains.GetGrain<IOutboxGrain>(0);
        Assert.Equal([parked], (await outbox.ListAsync(parked.Subscriber)).Backlogs);
        Assert.Equal(50, (await outbox.ReplayAsync()).Events);
        await from.AddAsync("last", bad);
        Assert.Equal(await from.ReadAsync(), await bad.UpToAsync("last"));
    }

    [Fact]
    public async Task Backlog_IsFull_RefusesOnlyTheChangesForThatSubscriber()
    {
        await using var sites = await Ledgers.StartAsync(LedgerSites.Impatient, ("Strong:MaxOutboxBytes", "1024"));
        var (from, bad, good) = (sites.B.Grains.Ledger("shared"), sites.B.Grains.Ledger("moved"), sites.B.Grains.Ledger("changed"));
        bad.Break();
        await from.AddAsync($"one{new string('.', 1024)}", bad);

        var refusal = await Assert.ThrowsAsync<OverloadedException>(() => from.AddAsync("two", good, bad));
        await from.AddAsync("three", good);

        Assert.Contains("Strong:MaxOutboxBytes", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(["one three", "three"], [await from.ReadAsync(), await good.UpToAsync("three")]);
        await FindingAsync(sites.A, "SubscriberBacklogFull");

        await Backlogs.ParkedAsync(sites.A.Grains, bad);
        bad.Mend();
        Assert.Equal(1, (await sites.B.Grains.GetGrain<IOutboxGrain>(0).DropAsync("test.outbox.moved", null)).Events);
        await sites.LoseAAsync();
        await from.AddAsync("four", bad);
        Assert.Equal("four", await bad.UpToAsync("four"));
    }

    [Theory]
    [InlineData(false, 5, 60, true)]
    [InlineData(false, 4, 60, false)]
    [InlineData(false, 5, 59, false)]
    [InlineData(true, 100, 6000, false)]
    public void Failures_OfTheSubscriberItselfForLongEnough_Park(bool isPassing, int times, int seconds, bool parks)
    {
        var failures = Enumerable.Range(0, times).Aggregate(default(DeliveryFailures), (all, _) => all.With("", isPassing, default));

        Assert.Equal(parks, failures.Park(TimeSpan.FromMinutes(1), new(TimeSpan.FromSeconds(seconds))));
    }

    private static Task FindingAsync(TestSite site, string kind) =>
        Until.TrueAsync($"the finding {kind}", () => site.Services.GetRequiredService<Checkup>().Read().Any(found => found.Kind == kind));
}
