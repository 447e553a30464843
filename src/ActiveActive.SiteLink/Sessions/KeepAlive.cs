namespace ActiveActive.SiteLink;

/// <summary>
/// Decides when to ping and when a connection is lost. A ping may queue behind many requests, so any incoming message also proves that the
/// peer is alive. Takes timestamps from one monotonic clock; not thread-safe.
/// </summary>
/// <param name="timeout">Maximum silence while a ping is unanswered.</param>
/// <param name="frequency">Timestamps per second.</param>
internal sealed class KeepAlive(TimeSpan timeout, long frequency)
{
    private ulong _sequence;
    private long _sentAt;
    private long _received;
    private long _heardAt;
    private long _tickedAt;
    private bool _waiting;

    /// <summary>What to do now.</summary>
    /// <param name="now">The current timestamp.</param>
    /// <param name="received">How many messages have come so far.</param>
    /// <param name="ping">The sequence to send, when the answer is <see cref="Step.Ping"/>.</param>
    public Step Tick(long now, long received, out ulong ping)
    {
        ping = 0;
        if (received != _received) (_received, _heardAt) = (received, now);

        // Answers may be waiting to be read after a stall of this process.
        if (Elapsed(_tickedAt, now) >= timeout) _heardAt = now;
        _tickedAt = now;
        if (_waiting) return Elapsed(Math.Max(_sentAt, _heardAt), now) >= timeout ? Step.Lost : Step.Wait;
        ping = ++_sequence;
        _sentAt = now;
        _waiting = true;
        return Step.Ping;
    }

    /// <summary>Handles a pong; returns the round trip, or null if unsolicited.</summary>
    public TimeSpan? Pong(ulong sequence, long now)
    {
        if (!_waiting || sequence != _sequence) return null;
        _waiting = false;
        return Elapsed(_sentAt, now);
    }

    private TimeSpan Elapsed(long since, long now) => TimeSpan.FromSeconds((now - since) / (double)frequency);

    /// <summary>What a tick asks for.</summary>
    public enum Step
    {
        /// <summary>Nothing: a ping is in flight.</summary>
        Wait,

        /// <summary>Send a ping.</summary>
        Ping,

        /// <summary>The peer is silent: replace the connection.</summary>
        Lost,
    }
}
