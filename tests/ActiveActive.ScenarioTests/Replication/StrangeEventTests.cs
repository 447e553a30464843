using System.Buffers.Binary;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Testing;
using ActiveActive.Tests.Documentation;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Replication;

/// <summary>An unauthorized writer publishes to a site's hub.</summary>
public sealed class StrangeEventTests
{
    /// <summary>The key may still be rolling out, but the wait must end without an operator.</summary>
    [Fact]
    public async Task Event_UnderAKeyThatNobodyHas_HoldsItsPartitionUpForAWhileAndNotForEver()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: TestContext.Current.CancellationToken);
        var hub = sites.A.Services.GetRequiredService<SiloSettings>().Memory!.Hub;
        var envelope = new byte[64];
        envelope[0] = EnvelopeCodec.Format;
        BinaryPrimitives.WriteUInt64LittleEndian(envelope.AsSpan(1), 1);
        for (var partition = 0; partition < hub.Partitions; partition++)
            hub.Append(
                partition,
                [new HubMessage(StreamId.Create(ReplicationStreams.NamespaceOf(sites.A.Id), $"{partition}"), EventEncoding.Raw, envelope)]);
        await sites.A.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("ann"));
        var ends = Enumerable.Range(0, hub.Partitions).Select(partition => hub.Bounds(partition).End).ToArray();
        var inbox = sites.B.Services.GetRequiredService<StoreConnection>().Store.Inbox;
        var (rounds, heldUp) = (0, 0);

        await Until.HoldsAsync("every partition to be read past the event", async () =>
        {
            sites.Advance(TimeSpan.FromMinutes(1));
            // A slow machine gets more time with each round.
            using var hurry = new CancellationTokenSource(TimeSpan.FromMilliseconds(200 * ++rounds));
            var waiting = await Until.AnswerAsync("a round", WaitingAsync, count => count == 0 || hurry.IsCancellationRequested);
            if (waiting == hub.Partitions) heldUp++;
            return waiting == 0 ? null : $"{waiting} wait after {rounds} minutes";
        });

        Assert.True(heldUp >= 9, $"it waited for {heldUp} minutes");
        await sites.SettledAsync(TestContext.Current.CancellationToken);
        Assert.Equal(2, await sites.B.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("bob")));

        // By the checkpoints: the sites settle earlier, over the site link.
        async Task<int> WaitingAsync() => (await Task.WhenAll(ends.Select(async (end, partition) =>
            await inbox.ReadHubCheckpointAsync(partition, sites.A.Id, hub.Identity.Value, TestContext.Current.CancellationToken)
                >= end - 1))).Count(isPast => !isPast);
    }
}
