using ActiveActive.Silo;
using ActiveActive.Tests.Habits;
using Orleans.Streams;

namespace ActiveActive.Tests.Streams;

/// <summary>Grains with one activation that subscribe to a provider which is per site.</summary>
public sealed class UnsharedStreamTests
{
    [Fact]
    public async Task ImplicitSubscriber_OfBothSitesMemoryQueues_GetsEachEventOnce()
    {
        using var log = new TestLog();
        await using var sites = await ScriptedSites.StartAsync(
            silo => silo.AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news").Services.AddSingleton(log.Of("silo")), silos: 1,
            ("Sharing:Strong:0", typeof(OneHearer).FullName!));
        var (topic, sent) = (new Topic(), new List<string>());

        foreach (var site in new[] { sites.A, sites.B, sites.A, sites.B })
        {
            for (var i = 0; i < 3; i++, sent.Add($"{sent.Count}")) await topic.In(site.Services).OnNextAsync($"{sent.Count}");
            await topic.ExpectAsync(string.Join(' ', sent), "one");
        }

        Assert.Matches($"Shared grains that subscribe to streams: .*{nameof(OneHearer)}", log.ToString());
    }

    [Theory]
    [InlineData(typeof(WithLambda), true)]
    [InlineData(typeof(Owned), false)]
    public void Class_WithAnExplicitSubscription_IsRecognised(Type type, bool subscribes) =>
        Assert.Equal(subscribes, StreamSubscribers.Includes(type));

    private static class WithLambda
    {
        public static Task<StreamSubscriptionHandle<int>> SubscribeAsync(IAsyncStream<int> stream) =>
            stream.SubscribeAsync((_, _) => Task.CompletedTask);
    }
}
