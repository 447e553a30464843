namespace ActiveActive.LocalBroker.Server;

/// <summary>
/// What may be written, as in an Event Hubs namespace: each throughput unit allows 1 MB or 1,000 events a second, whichever comes first,
/// for all hubs and both protocols together. One second's worth can be saved up. A batch is taken whole, and may leave a debt. Thread-safe.
/// </summary>
internal sealed class ThroughputLimit(int units, TimeProvider time)
{
    private const double BytesOfAUnit = 1 << 20;
    private const double EventsOfAUnit = 1_000;

    private readonly Lock _gate = new();
    private long _updated = time.GetTimestamp();

    // In seconds of the allowance; negative while there is a debt.
    private double _bytes = 1;
    private double _events = 1;

    /// <summary>Counts a batch unless there is a debt.</summary>
    public bool TryTake(int events, int bytes)
    {
        lock (_gate)
        {
            if (Take(0, 0) > TimeSpan.Zero) return false;
            Take(events, bytes);
            return true;
        }
    }

    /// <summary>Counts a batch, and returns how long it takes to pay off the debt.</summary>
    public TimeSpan Take(int events, int bytes)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            var earned = time.GetElapsedTime(_updated, now).TotalSeconds;
            _updated = now;
            _bytes = Math.Min(1, _bytes + earned) - (bytes / (units * BytesOfAUnit));
            _events = Math.Min(1, _events + earned) - (Math.Max(0, events) / (units * EventsOfAUnit));
            return TimeSpan.FromSeconds(Math.Max(0, -Math.Min(_bytes, _events)));
        }
    }
}
