using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Testing;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Replication;

/// <summary>O7: a new copy of an installation may have kept its hubs and its key.</summary>
public sealed class FirstEventTests
{
    [Fact]
    public async Task Event_OfAWriteDuringTheFirstStart_IsSignedForItsInstallation()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var sites = await TwoSites.StartAsync(
            silo => silo.AddStartupTask((services, _) =>
                services.GetRequiredService<IGrainFactory>().GetGrain<IWordsGrain>("seed").Add("word", default, Ack.Local)),
            cancellationToken: stop);
        await sites.SettledAsync(stop);
        var hub = sites.A.Memory.Hub;
        var peers = sites.B.Services.GetRequiredService<ReplicationPeers>();
        var signed = sites.B.Services.GetRequiredService<SignedEvents>();
        var codec = sites.B.Services.GetRequiredService<EnvelopeCodec>();

        var partitions = await Task.WhenAll(Enumerable.Range(0, hub.Partitions).Where(partition => hub.Bounds(partition).End > 0)
            .Select(partition => hub.ReadAsync(new(hub.Identity, partition), 0, stop)));

        var events = partitions.SelectMany(stored => stored).SelectMany(stored => EnvelopePack.Unpack(stored.Event.Payload)).ToArray();
        var name = peers.HubName(sites.A.Id);
        Assert.Contains(events, bytes => signed.TryRead(bytes, name, out _) == EnvelopeStatus.Read);
        Assert.DoesNotContain(events, bytes => codec.TryRead(bytes, name, out _) == EnvelopeStatus.Read);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Installation_WithoutAnId_WaitsUntilItHasOneOrTimeIsUp(bool getsId)
    {
        var stop = TestContext.Current.CancellationToken;
        await using var sites = await TwoSites.StartAsync(cancellationToken: stop);
        var settings = sites.A.ReadSettings(0);
        var claim = settings.Store.Claim = new(settings.Silo.ServiceId, settings.Site, number: 0);
        var clock = new FakeTimeProvider();

        var waiting = new SiloInstallation(settings, sites.A.Services, clock).WaitForIdAsync(stop);

        Assert.False(waiting.IsCompleted);
        if (getsId) claim.Label = claim.Label with { Installation = "production" };
        clock.Advance(TimeSpan.FromSeconds(getsId ? 1 : 15));
        await waiting.WaitAsync(LastResort.Limit, stop);
    }
}
