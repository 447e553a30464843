namespace ActiveActive.Gateway.Admin.History;

/// <summary>How long one site's writes take to reach the others, between two replication reports.</summary>
/// <remarks>Receivers measure lag on arrival, so their figure freezes exactly when replication stalls. The time since the last arrival is
/// used then.</remarks>
internal sealed class LagGauge(SiteId site)
{
    private readonly Dictionary<(SiteId Receiver, string Type), long> _applied = [];
    private DateTimeOffset? _waitingSince;

    /// <summary>The median of the slowest grain type with arrivals since the last poll, or the backlog's age if greater.</summary>
    /// <remarks>Not the 99th percentile: it covers the last 512 events, and would show an outage long after it ended.</remarks>
    /// <returns>Milliseconds; null when the site did not answer.</returns>
    public long? Look(ReplicationDocument seen)
    {
        long? arrived = null;
        foreach (var receiver in seen.Sites.Select(s => s.Report).OfType<ReplicationReport>())
            foreach (var type in receiver.Received.Where(from => from.Origin == site).SelectMany(from => from.Types))
            {
                // A count that fell means a silo left, not an arrival.
                if (type.Applied > _applied.GetValueOrDefault((receiver.Site, type.Type))) arrived = Math.Max(arrived ?? 0, type.LagP50);
                _applied[(receiver.Site, type.Type)] = type.Applied;
            }

        if (seen.Sites.FirstOrDefault(s => s.Site == site)?.Report is not { } own) return null;
        _waitingSince = own.LostIfDied.Total == 0 ? null : arrived is null ? _waitingSince ?? seen.At : seen.At;
        var waiting = (long)(seen.At - (_waitingSince ?? seen.At)).TotalMilliseconds;
        return Math.Max(Math.Max(arrived ?? 0, own.Outbox.OldestMilliseconds), waiting);
    }
}
