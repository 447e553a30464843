using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.InMemory;
using ActiveActive.EventHubs.Transport;
using Orleans.Runtime;

namespace ActiveActive.Tests.EventHubs;

/// <summary>The in-memory hub has limited retention, like real ones.</summary>
public sealed class VolatileHubTests
{
    private const int Kept = 1000;

    private readonly VolatileHub _hub = new(partitions: 2, Kept);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private HubPartition First => new(_hub.Identity, 0);

    [Fact]
    public async Task Events_AreNumberedAndReadInOrder()
    {
        Append(events: 3, bytes: 10);

        Assert.Equal([1, 2], (await _hub.ReadAsync(First, 1, Cancellation)).Select(e => e.Event.Offset));
        Assert.Equal(new LogBounds(0, 3), _hub.Bounds(0));
        Assert.Equal(new LogBounds(0, 0), _hub.Bounds(1));
    }

    [Fact]
    public async Task ManyEvents_TheLastAreKept_AndWhoeverWantsAnOlderOneIsTold()
    {
        Append(events: 1000, bytes: 10);

        var bounds = _hub.Bounds(0);
        Assert.Equal(1000, bounds.End);
        Assert.InRange(bounds.End - bounds.Start, Kept / 10, 2 * Kept / 10);
        Assert.Equal(bounds.Start, (await _hub.ReadAsync(First, bounds.Start, Cancellation))[0].Event.Offset);
        await Assert.ThrowsAsync<HubUnavailableException>(() => _hub.ReadAsync(First, bounds.Start - 1, Cancellation));
    }

    [Fact]
    public async Task Event_LargerThanWhatIsKept_IsReadAllTheSame()
    {
        Append(events: 3, bytes: 3 * Kept);

        Assert.Equal(3 * Kept, Assert.Single(await _hub.ReadAsync(First, 2, Cancellation)).Event.Payload.Length);
    }

    private void Append(int events, int bytes)
    {
        for (var i = 0; i < events; i++) _hub.Append(0, [new HubMessage(StreamId.Create("orders", "7"), default, new byte[bytes])]);
    }
}
