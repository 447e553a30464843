using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.Replication;

/// <summary>S5: an operation is known wherever its write has arrived, by whichever way.</summary>
public sealed class RetryElsewhereTests
{
    private const string Key = "retried";

    [Fact]
    public async Task Retry_AfterItsWriteCameThroughTheHub_IsAlreadyApplied()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await AddAsync(sites.A, 1);
        await sites.UntilIdenticalAsync();

        Assert.False(await AddAsync(sites.B, 1));
        await Assert.ThrowsAsync<ConflictException>(() => Words(sites.B, Key).Add("another word", IdOf(1), Ack.Local));
        Assert.True(await AddAsync(sites.B, 2));
    }

    [Fact]
    public async Task Retry_AfterARemoteAcknowledgement_IsAlreadyAppliedWithTheWritesBeforeIt()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await sites.A.KillHubAsync();
        await AddAsync(sites.A, 1, Ack.Remote);
        await AddAsync(sites.A, 2);
        await AddAsync(sites.A, 3, Ack.Remote);

        Assert.DoesNotContain(true, await AddAllAsync(sites.B, 1, 3));
    }

    /// <summary>The relay then reads the store, whose ring has only the newest; the others are in the archive.</summary>
    [Theory, InlineData(4_500, false), InlineData(1_500, true)]
    public async Task Retries_OfMoreOperationsThanAnEventHolds_AreAlreadyApplied(int count, bool isDeactivated)
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await sites.A.KillHubAsync();
        await AddAllAsync(sites.A, 0, count);
        if (isDeactivated) await sites.A.RestAsync($"test.words/{Key}");

        await sites.A.StartHubAsync();

        await UntilKnownAsync(sites.B, count);
        Assert.DoesNotContain(true, await AddAllAsync(sites.B, 0, count));
    }

    [Fact]
    public async Task OlderOperations_ThatTheOtherSiteRefusesOnce_AreSentAgain()
    {
        const int Count = OperationMemory.Capacity + 100;
        await using var sites = await ReplicatedSites.StartAsync(configure: silo => NarrowLink.Use(silo, 16 << 20));
        var refusals = ((NarrowLink)sites.A.Services.GetRequiredService<ISiteLink>()).Refusals;
        await sites.A.KillHubAsync();
        await AddAllAsync(sites.A, 0, Count);
        await sites.A.RestAsync($"test.words/{Key}");
        refusals.Enqueue(MergeAnswer.SchemaTooNew);

        await sites.A.StartHubAsync();

        await UntilKnownAsync(sites.B, Count);
        Assert.Empty(refusals);
    }

    [Fact]
    public async Task Retries_InASiteThatHasLostItsStore_AreAlreadyApplied()
    {
        const int Count = OperationMemory.Capacity + 500;
        await using var sites = await ReplicatedSites.StartAsync();
        await AddAllAsync(sites.A, 0, Count);
        await UntilKnownAsync(sites.B, Count);
        await sites.UntilIdenticalAsync();

        await sites.A.StopSiloAsync(0);
        sites.A.Store.LoseData();
        await sites.A.StartSiloAsync(0);

        await UntilKnownAsync(sites.A, Count);
        Assert.DoesNotContain(true, await AddAllAsync(sites.A, 0, Count));
    }

    [Fact]
    public async Task Writes_BesideASiloOfTheLastRelease_GoWithoutOperations()
    {
        await using var sites = await ReplicatedSites.StartAsync(configure: silo => NarrowLink.Use(silo, 16 << 20, OperationsVote.Name));
        await Until.TrueAsync("site a to hear of it", () => !sites.A.Services.GetRequiredService<OperationsVote>().IsPassed);

        await AddAsync(sites.A, 1);
        await sites.UntilIdenticalAsync();

        Assert.Empty((await (await sites.B.ReaderAsync()).ReadAsync(KeyOf(sites.B))).Operations);
    }

    private static OperationId IdOf(int number) => OperationId.Parse($"order-{number}");

    private static string KeyOf(ReplicatedSite site) =>
        site.Services.GetRequiredService<StoreConnection>().Keys.Grain($"test.words/{Key}", "words").ToString();

    private static Task<bool> AddAsync(ReplicatedSite site, int number, Ack ack = Ack.Local) =>
        Words(site, Key).Add("word", IdOf(number), ack);

    private static async Task<List<bool>> AddAllAsync(ReplicatedSite site, int first, int count)
    {
        List<bool> applied = [];
        foreach (var numbers in Enumerable.Range(first, count).Chunk(100))
            applied.AddRange(await Task.WhenAll(numbers.Select(number => AddAsync(site, number))));
        return applied;
    }

    private static Task UntilKnownAsync(ReplicatedSite site, int count) => ReplicatedSites.UntilAsync("all are stored", async () =>
    {
        var store = site.Services.GetRequiredService<StoreConnection>().Store;
        var key = KeyOf(site);
        UInt128[] missing =
        [
            .. Enumerable.Range(0, count).Select(number => OperationMemory.DigestOf(IdOf(number)))
                .Except((await store.ReadAsync(key)).Operations.Select(slot => slot.Operation)),
        ];
        return (await store.Operations.FindAsync(store.Keys.PartitionOfKey(key), key, missing)).Length == missing.Length;
    });
}
