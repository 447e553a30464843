using System.Collections.Concurrent;
using ActiveActive.SiteLink;

namespace ActiveActive.Arbitration;

/// <summary>
/// Makes the application's calls on the site link. While that is full or stalled they wait in order, as in Orleans. Thread-safe.
/// </summary>
internal sealed class LinkQueue(WaitingWork bounds)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);
    private static readonly Backoff PeerFullBackoff = Backoff.FromMilliseconds(16, 100);

    private readonly ConcurrentDictionary<ISiteLinkPeer, SemaphoreSlim> _lines = [];

    /// <exception cref="OverloadedException">Too much waits, or the link stayed full for nearly all of the limit.</exception>
    /// <exception cref="SiteLinkException">Any other failure.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(
        ISiteLinkPeer peer, string handler, byte[] payload, TimeSpan limit, CancellationToken cancellationToken = default)
    {
        var (line, began) = (_lines.GetOrAdd(peer, static _ => new(1)), bounds.Time.GetTimestamp());
        for (var refusals = 0; ; refusals++)
        {
            try
            {
                return refusals == 0 && line.CurrentCount > 0
                    ? await peer.CallAsync(handler, payload, limit, cancellationToken).ConfigureAwait(false)
                    : await SendInTurnAsync(line, new(peer, handler, payload, began, limit), cancellationToken)
                        .Unwrap().ConfigureAwait(false);
            }
            catch (SiteLinkException full) when (IsFull(full))
            {
                // The other end says so only after a round trip, so the line cannot hold such calls back.
                if (full.Error != SiteLinkError.Overloaded)
                    await Task.Delay(PeerFullBackoff.After(refusals + 1), bounds.Time, cancellationToken).ConfigureAwait(false);
            }
            catch (SiteLinkException away) when (away.Outcome == CallOutcome.NotApplied && refusals == 0 && IsStalled(peer))
            {
                // The next round waits in line.
            }
        }
    }

    private static bool IsStalled(ISiteLinkPeer peer) => peer is IStalledCalls { IsStalled: true };

    private static bool IsFull(Exception? error) =>
        error is SiteLinkException { Slug: ErrorSlugs.Overloaded, Outcome: CallOutcome.NotApplied };

    /// <summary>Only the first in line tries, until this end of the link has taken its call.</summary>
    private async Task<Task<ReadOnlyMemory<byte>>> SendInTurnAsync(SemaphoreSlim line, Call call, CancellationToken cancellationToken)
    {
        bounds.Add(call.Payload.Length, "the site link");
        var isFirst = false;
        try
        {
            // The caller has to hear of a refusal before its own timeout, which would leave the outcome unknown.
            var reserve = call.Limit / 10;
            isFirst = await line.WaitAsync(TimeSpan.FromTicks(Math.Max(0, (Left() - reserve).Ticks)), cancellationToken)
                .ConfigureAwait(false);
            while (isFirst && IsStalled(call.Peer) && Left() > 2 * reserve)
                await Task.Delay(10 * Pause, bounds.Time, cancellationToken).ConfigureAwait(false);
            while (isFirst && Left() is var left && left > reserve)
            {
                var answer = call.Peer.CallAsync(call.Handler, call.Payload, left, cancellationToken).AsTask();
                if (!IsFull(answer.Exception?.InnerException)) return answer;
                await Task.Delay(Pause, bounds.Time, cancellationToken).ConfigureAwait(false);
            }

            throw WaitingWork.Refusal(
                $"the site link has had no room for {call.Limit - reserve} (SiteLink:MaxCallsInFlight, MaxCallsHandled, MaxQueuedBytes).");
        }
        finally
        {
            if (isFirst) line.Release();
            bounds.Remove(call.Payload.Length);
        }

        TimeSpan Left() => call.Limit - bounds.Time.GetElapsedTime(call.Began);
    }

    private readonly record struct Call(ISiteLinkPeer Peer, string Handler, byte[] Payload, long Began, TimeSpan Limit);
}
