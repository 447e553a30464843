using System.Collections.Concurrent;
using ActiveActive.EventHubs;

namespace ActiveActive.Tests.EventHubs;

/// <summary>Parks every undeliverable event, and remembers what it was told.</summary>
internal sealed class ParkingPolicy : IHubFailurePolicy
{
    public ConcurrentQueue<UndeliverableEvent> Parked { get; } = new();

    public ConcurrentQueue<HubGap> Gaps { get; } = new();

    public ValueTask<UndeliverableDecision> OnUndeliverableAsync(UndeliverableEvent undeliverable, CancellationToken cancellationToken)
    {
        Parked.Enqueue(undeliverable);
        return ValueTask.FromResult(UndeliverableDecision.Parked);
    }

    public ConcurrentQueue<(HubPartition Before, HubPartition Now)> MadeAnew { get; } = new();

    public ValueTask OnHubMadeAnewAsync(HubPartition before, HubPartition now, CancellationToken cancellationToken)
    {
        MadeAnew.Enqueue((before, now));
        return ValueTask.CompletedTask;
    }

    public ValueTask OnGapAsync(HubGap gap, CancellationToken cancellationToken)
    {
        Gaps.Enqueue(gap);
        return ValueTask.CompletedTask;
    }
}
