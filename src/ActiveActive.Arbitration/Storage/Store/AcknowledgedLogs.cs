using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Tracks what a store's logs acknowledged to this silo's holders, to detect lost writes.</summary>
/// <remarks>Covers only logs that were fenced here: a log that is receiving a copy may start over without losing anything. Safe for
/// concurrent use.</remarks>
internal sealed class AcknowledgedLogs
{
    private readonly ConcurrentDictionary<GroupId, Held> _held = new();

    /// <summary>How far a log is known to reach before a request is sent; 0 if unknown.</summary>
    public long Before(GroupId group, StoreRequest request) => Find(group, request)?.Confirmed ?? 0;

    /// <summary>Takes note of an answer.</summary>
    /// <param name="group">The group.</param>
    /// <param name="request">What was asked.</param>
    /// <param name="reply">The answer.</param>
    /// <param name="acknowledged">What <see cref="Before"/> had said.</param>
    /// <returns>False when the log ends before something that it had acknowledged.</returns>
    public bool Judge(GroupId group, StoreRequest request, LogReply reply, long acknowledged)
    {
        // Past the watermark, an earlier holder's entries may be dropped.
        if (request.Kind == StoreRequestKind.Fence && reply is { Status: LogStatus.Accepted, Log: { } log })
            _held[group] = new Held(request.Epoch, request.Nonce, log.Committed);
        if (request.Kind != StoreRequestKind.Append) return true;
        if (reply.Status == LogStatus.Accepted) Find(group, request)?.Raise(reply.Confirmed);
        return reply.Status != LogStatus.Gap || reply.Confirmed >= acknowledged;
    }

    private Held? Find(GroupId group, StoreRequest request) =>
        _held.TryGetValue(group, out var held) && held.Epoch == request.Epoch && held.Nonce == request.Nonce ? held : null;

    private sealed class Held(Epoch epoch, string nonce, long confirmed)
    {
        private long _confirmed = confirmed;

        public Epoch Epoch => epoch;

        public string Nonce => nonce;

        public long Confirmed => Volatile.Read(ref _confirmed);

        public void Raise(long place)
        {
            for (var known = Confirmed; place > known; known = Confirmed)
                if (Interlocked.CompareExchange(ref _confirmed, place, known) == known) return;
        }
    }
}
