using ActiveActive.Replication;
using ActiveActive.WorldTests.Stores;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.WorldTests.Replication;

/// <summary>
/// G3, G5 from end to end: of six acknowledged writes that the other site has, site a's store silently loses three. Two more follow. If
/// they reused the ids of lost ones, both sites would agree on six.
/// </summary>
public sealed class LaggingCopyTests
{
    [Fact]
    public async Task Store_GoesBackUnderARunningSilo_AllEightWritesCount()
    {
        await using var sites = await StartAsync();
        var redis = (RedisProcess)sites.A.Store;
        await AddAsync(sites, 3, total: 3);
        await redis.RememberAsync();
        await AddAsync(sites, 3, total: 6);
        await RestAsync(sites);

        await redis.GoBackAsync();

        await AddAsync(sites, 2, total: 8);
    }

    [Fact]
    public async Task Store_GoesBackWhileNoSiloRuns_AllEightWritesCount()
    {
        await using var sites = await StartAsync();
        var redis = (RedisProcess)sites.A.Store;
        await AddAsync(sites, 3, total: 3);
        await sites.UntilIdenticalAsync();
        await redis.RememberAsync();
        await AddAsync(sites, 3, total: 6);
        await sites.UntilIdenticalAsync();
        var partition = ReplicatedKeys.PartitionOf("test.tally/t");
        var shipped = (await (await sites.A.ReaderAsync()).CountAsync([partition]))[0];
        await ReplicatedSites.UntilAsync("site b has recorded what it applied", async () =>
            (await (await sites.B.ReaderAsync()).ReadInboxAsync(partition, sites.A.Id))
                .AppliedOf(shipped.Incarnation) >= shipped.Confirmed);
        sites.A.BeforeStart = silo =>
            silo.GetRequiredService<IOptions<ReplicationOptions>>().Value.RemoteAckTimeout = StoreProcess.Patience;

        // A restart alone ends no incarnation.
        await sites.A.StopSiloAsync(0);
        await sites.A.StartSiloAsync(0);
        await sites.A.Services.GetRequiredService<StoreConnection>().Store.Stores[0].Vouched.Value;
        Assert.Equal(shipped.Incarnation, sites.A.Incarnation);
        await sites.A.StopSiloAsync(0);
        await redis.GoBackAsync();
        await sites.A.StartSiloAsync(0);

        await AddAsync(sites, 2, total: 8);
    }

    /// <summary>Without routine comparisons, which could bring the lost writes back just in time.</summary>
    internal static Task<ReplicatedSites> StartAsync() =>
        ReplicatedSites.StartAsync(settings: new() { ["Replication:ComparePeriod"] = "1.00:00:00" });

    /// <summary>Adds ones at site a, and waits until both sites show the total.</summary>
    internal static async Task AddAsync(ReplicatedSites sites, int count, long total)
    {
        await ReplicatedSites.AnswerAsync(() => Tally(sites.A, "t").Read());
        for (var i = 0; i < count; i++) await Tally(sites.A, "t").Add(1);
        Assert.Equal(total, await Tally(sites.A, "t").Read());
        await ReplicatedSites.UntilAsync($"site b shows {total}", async () => await Tally(sites.B, "t").Read() == total);
    }

    /// <summary>An active grain would remember its version.</summary>
    internal static Task RestAsync(ReplicatedSites sites) =>
        sites.A.RestAsync("the tally", replicas => replicas.Find("test.tally/t", "tally") is null);
}
