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
        var heldUp = 0;

        await Until.HoldsAsync("what is behind the event is applied", async () =>
        {
            sites.Advance(TimeSpan.FromMinutes(1));
            // A slow machine gets more time with each round.
            using var hurry = new CancellationTokenSource(TimeSpan.FromMilliseconds(200 * (heldUp + 1)));
            try
            {
                await sites.SettledAsync(hurry.Token);
                return null;
            }
            catch (OperationCanceledException)
            {
                return $"held up {++heldUp} times";
            }
        });

        Assert.True(heldUp >= 9, $"it waited for {heldUp} minutes");
        Assert.Equal(2, await sites.B.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("bob")));
    }
}
