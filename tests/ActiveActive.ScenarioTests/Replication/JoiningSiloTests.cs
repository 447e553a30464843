using ActiveActive.Replication;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Replication;

/// <summary>A silo that joins takes over partitions whose grains are in use elsewhere (G1).</summary>
public sealed class JoiningSiloTests
{
    private const int Grains = 64;

    [Fact]
    public async Task Events_OfPartitionsThatASiloTookOver_AreAppliedThere()
    {
        await using var sites = await JoinedAsync(s => s.B);
        var assignment = AssignmentOf(sites.B);
        var management = sites.B.Grains.GetGrain<IManagementGrain>(0);

        await ReplicatedSites.UntilAsync("each partition of the hub is read where its grains are", async () =>
        {
            // Grains that nobody used before: those in use stay where they are.
            await WriteAsync(sites.A, "new", $"{Guid.NewGuid()}");
            var places = await Task.WhenAll(Enumerable.Range(0, ReplicationOptions.DefaultHubPartitions).Select(async partition =>
                (Is: await management.GetActivationAddress(sites.B.Grains.GetGrain<IReplicationApplier>($"{partition}")),
                    Should: assignment.Map.OwnerOf(partition))));
            return places.All(place => place.Should!.Equals(place.Is));
        });

        await sites.UntilIdenticalAsync();
    }

    /// <param name="isFoundBySweep">Whether the shipping silo finds the writes in the store before it is told of them.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lag_OfGrainsThatAnotherSiloShips_CountsFromTheirLatestWrites(bool isFoundBySweep)
    {
        await using var sites = await JoinedAsync(s => s.A, silo => silo.AddOutgoingFault(call =>
            isFoundBySweep && call is { Grain: IRelayService, MethodName: nameof(IRelayService.Mark) }
                ? throw new TimeoutException("the mark is lost") : call.Invoke()));
        await WriteAsync(sites.A, "second");
        await sites.UntilIdenticalAsync();
        // An event that is counted after the clocks have jumped would get the jump as its lag.
        await CountedAsync(2 * Grains);
        var pause = TimeSpan.FromHours(1);
        foreach (var site in new[] { sites.A, sites.B }) site.Clock.Skew = pause;

        await WriteAsync(sites.A, "later");
        await sites.UntilIdenticalAsync();

        var arrived = await CountedAsync(3 * Grains);
        Assert.NotNull(arrived);
        Assert.InRange(arrived.LagP99, 0, pause.TotalMilliseconds - 1);

        // A report leaves out a silo that takes a second to answer, and an event is counted only after it is stored.
        Task<ReceivedOfType?> CountedAsync(int least) => Until.AnswerAsync(
            "both silos to report all their events",
            async () => Assert.Single((await sites.B.Operations.GetReportAsync()).Received).Types.SingleOrDefault(),
            events => events?.Applied >= least);
    }

    /// <summary>The other site confirms the highest number that it has seen, so a lower one would count as applied at once.</summary>
    [Fact]
    public async Task Events_OfPartitionsThatReturnedToASilo_AreUnconfirmedUntilTheyAreApplied()
    {
        await using var sites = await JoinedAsync(s => s.A);
        var agent = sites.A.Services.GetRequiredService<RelayAgent>();
        var store = sites.A.Services.GetRequiredService<StoreConnection>().Store;
        await WriteAsync(sites.A, "second");
        var before = await ShippedAsync();
        await sites.A.StopSiloAsync(1);
        await Until.TrueAsync("the first silo to have all partitions", () => agent.Owned.Count() == ReplicatedKeys.Partitions);

        await WriteAsync(sites.A, "third");

        Assert.All(before.Zip(await ShippedAsync()), numbers => Assert.True(numbers.Second > numbers.First, $"{numbers}"));

        async Task<long[]> ShippedAsync() =>
        [
            .. (await Until.AnswerAsync(
                "all to be shipped", () => store.Counts.ReadAsync(Enumerable.Range(0, ReplicatedKeys.Partitions)),
                counts => counts.All(count => count.Dirty == 0))).Where(count => count.Grains > 0).Select(count => count.Confirmed),
        ];
    }

    /// <summary>Sites whose grains were all in use at the first silo of one when its second joined.</summary>
    private static async Task<ReplicatedSites> JoinedAsync(
        Func<ReplicatedSites, ReplicatedSites.Site> siteOf, Action<ISiloBuilder>? configure = null)
    {
        var sites = await ReplicatedSites.StartAsync(
            silos: 2, settings: new() { ["Replication:SlowStart"] = "00:00:00" }, configure: configure);
        try
        {
            var site = siteOf(sites);
            await site.StopSiloAsync(1);
            await WriteAsync(sites.A, "first");
            await sites.UntilIdenticalAsync();
            await site.StartSiloAsync(1);
            await ReplicatedSites.UntilAsync("both silos have partitions", () => Task.FromResult(
                Enumerable.Range(0, ReplicatedKeys.Partitions).Select(AssignmentOf(site).Map.OwnerOf).Distinct().Count() == 2));
            return sites;
        }
        catch
        {
            await sites.DisposeAsync();
            throw;
        }
    }

    private static Task<bool[]> WriteAsync(ReplicatedSites.Site site, string word, string grains = "joined") => Task.WhenAll(
        Enumerable.Range(0, Grains).Select(i => site.Grains.GetGrain<IWordsGrain>($"{grains}/{i}").Add(word, default, Ack.Local)));

    private static PartitionAssignment AssignmentOf(ReplicatedSites.Site site) => site.Services.GetRequiredService<PartitionAssignment>();
}
