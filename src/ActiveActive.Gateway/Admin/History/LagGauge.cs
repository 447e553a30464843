namespace ActiveActive.Gateway.Admin.History;

/// <summary>How long one site's writes take to reach the others, from one report of replication to the next.</summary>
/// <remarks>Receivers measure lag when something arrives. So their figure stands still just when replication does, and then the time
/// since the last arrival takes its place.</remarks>
internal sealed class LagGauge(SiteId site)
{
    private readonly Dictionary<(SiteId Receiver, string Type), long> _applied = [];
    private DateTimeOffset? _waitingSince;

    /// <summary>The median of the slowest grain type that arrived since the last look, or the age of what waits if greater.</summary>
    /// <remarks>Not the 99th percentile: it is of the last 512 events, and would show an outage long after its end.</remarks>
    /// <returns>Milliseconds; null when the site did not answer.</returns>
    public long? Look(ReplicationDocument seen)
    {
        long? arrived = null;
        foreach (var receiver in seen.Sites.Select(s => s.Report).OfType<ReplicationReport>())
            foreach (var type in receiver.Received.Where(from => from.Origin == site).SelectMany(from => from.Types))
            {
                // A count that fell is of a silo that has left, and no arrival.
                if (type.Applied > _applied.GetValueOrDefault((receiver.Site, type.Type))) arrived = Math.Max(arrived ?? 0, type.LagP50);
                _applied[(receiver.Site, type.Type)] = type.Applied;
            }

        if (seen.Sites.FirstOrDefault(s => s.Site == site)?.Report is not { } own) return null;
        _waitingSince = own.LostIfDied.Total == 0 ? null : arrived is null ? _waitingSince ?? seen.At : seen.At;
        var waiting = (long)(seen.At - (_waitingSince ?? seen.At)).TotalMilliseconds;
        return Math.Max(Math.Max(arrived ?? 0, own.Outbox.OldestMilliseconds), waiting);
    }
}
