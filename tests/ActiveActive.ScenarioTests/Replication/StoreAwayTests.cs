using ActiveActive.Traffic;

namespace ActiveActive.Tests.Replication;

/// <summary>Errors from an unavailable site reach operators without a library's types or wording.</summary>
public sealed class StoreAwayTests
{
    /// <summary>A gateway has no store client, and could not deserialize an error whose cause is one of its types.</summary>
    [Fact]
    public async Task Operations_WhileTheStoreIsAway_SayThatItDoesNotAnswer()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await sites.B.Store.KillAsync();

        Func<Task>[] asks =
        [
            () => sites.B.Operations.ListParkedAsync("", 10), () => sites.B.Operations.GetDigestsAsync(0, ""),
            () => sites.B.Grains.GetGrain<IConflictGrain>(0).ListAsync(new ConflictQuery("", "", null, null)),
        ];
        foreach (var error in await Task.WhenAll(asks.Select(Assert.ThrowsAnyAsync<ActiveActiveException>)))
            Assert.Equal(("the site's store does not answer.", null), (error.Message, error.InnerException));
        await sites.B.Store.StartAsync();
    }

    [Fact]
    public void Failures_OfOrleans_AreToldInOurWords() => Assert.All(
        new Exception[]
        {
            new TimeoutException("Response did not arrive on time: S127.0.0.1"), new Orleans.Runtime.SiloUnavailableException("S127.0.0.1"),
            new Orleans.Serialization.CodecNotFoundException("S127.0.0.1"), new InvalidOperationException("S127.0.0.1"),
        },
        error => Assert.DoesNotMatch("S127|Exception", CallWords.Why(error)));
}
