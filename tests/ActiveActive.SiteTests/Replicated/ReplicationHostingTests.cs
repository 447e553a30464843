using ActiveActive.EventHubs;
using ActiveActive.Replication;
using ActiveActive.Tests.Gateway;
using Microsoft.Extensions.Options;

namespace ActiveActive.Tests.Replicated;

public sealed class ReplicationHostingTests
{
    /// <summary>
    /// The callback may generate a key or read a file, so it runs once for all consumers. Other configuration still applies.
    /// </summary>
    [Fact]
    public void Configure_OfReplicatedState_RunsOnceForItselfAndEveryHub()
    {
        var (calls, peer) = (0, SiteId.Parse("b"));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(Stub<ISiteIdentity>.Of((_, _) => SiteId.Parse("a")));
        builder.UseOrleans(silo => silo.UseLocalhostClustering().UseReplicatedState([peer], options =>
        {
            calls++;
            options.Store = new ReplicatedStoreOptions { ServiceId = "test", Connection = { ConnectionString = "127.0.0.1" } };
            options.Keys = new EnvelopeKeys([.. Enumerable.Range(1, EnvelopeKeys.MinBytes).Select(i => (byte)i)]);
            options.Hub = hub => hub.Hub = "own";
            options.Peers[peer] = hub => hub.Hub = "other";
        }));
        builder.Services.PostConfigure<ReplicationOptions>(options => options.Hub = hub => hub.Hub = "configured later");
        using var host = builder.Build();

        var hubs = host.Services.GetRequiredService<IOptionsMonitor<EventHubStreamOptions>>();

        Assert.Equal(("configured later", "other"),
            (hubs.Get(ReplicationStreams.WriterName).Hub, hubs.Get(ReplicationStreams.ReaderName(peer)).Hub));
        Assert.NotNull(host.Services.GetRequiredService<IOptions<ReplicationOptions>>().Value.Keys);
        Assert.Equal(1, calls);
    }
}
