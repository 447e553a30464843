using ActiveActive.Arbitration;
using ActiveActive.Simulation.Sites;
using ActiveActive.Tests.Streams;
using Orleans.Streams;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.FarSites;

/// <summary>S29.</summary>
public sealed class LostHistoryTests
{
    [Fact]
    public async Task Stream_AfterAPromotionThatLostDeliveredEvents_SkipsNoNewOne()
    {
        await using var sites = await FarFixture.StartFarAsync(
            configure: silo => silo.AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news"), settings: ("Sharing:Default", "Strong"));
        var topic = new Topic();
        await PublishAsync("a", "kept");
        await sites.FollowedAsync();
        sites.World.FarArbiter.OnCall = change => change is null ? ArbiterFault.None : ArbiterFault.Refuse;
        await PublishAsync("a", "lost");
        await sites.LoseCityAsync();
        sites.World.FarArbiter.OnCall = null;
        await sites.PromoteAsync();

        await topic.In(sites["c"].Services).OnNextAsync("new");
        await PublishAsync("c", "newer");

        Assert.Equal(["kept", "lost", "new", "newer"], topic.HeardBy("local c").Distinct());
        Assert.True(topic.TokenOf("new").Newer(topic.TokenOf("lost")));

        async Task PublishAsync(string site, string text)
        {
            await topic.In(sites[site].Services).OnNextAsync(text);
            await topic.UpToAsync(text, "local c");
        }
    }
}
