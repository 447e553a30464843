namespace ActiveActive.Protocol.Replication;

/// <summary>
/// When a silo learned of the writes that it ships for another, in ms of Unix time. The grain's own silo learns late what was shipped, so
/// the time in the store may be that of a write which is long in the hub. Not thread-safe.
/// </summary>
internal sealed class ReportedWrites
{
    private readonly Dictionary<string, long> _waiting = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _underWay = new(StringComparer.Ordinal);

    public void OnReported(string grain, long now) => _waiting.TryAdd(grain, now);

    /// <summary>Call before the grain is read: any report from now on belongs to a later write.</summary>
    public void OnTaken(string grain)
    {
        if (_waiting.Remove(grain, out var at)) _underWay[grain] = at;
    }

    /// <summary>The time of the oldest write not yet in the hub. One without a report came after the sweep before this one.</summary>
    public long SinceOf(string grain, GrainRecord record, long lastSweep)
    {
        if (record.Shipped <= record.From) return record.Since;
        if (_underWay.GetValueOrDefault(grain) <= record.Since) _underWay[grain] = Math.Max(record.Since, lastSweep);
        return _underWay[grain];
    }

    /// <param name="left">The grains that did not fit in the batch.</param>
    public void OnShipped(IEnumerable<string> left)
    {
        foreach (var grain in left)
            if (_underWay.TryGetValue(grain, out var at)) _waiting[grain] = at;
        _underWay.Clear();
    }

    public void OnFailed() => OnShipped(_underWay.Keys);
}
