namespace ActiveActive.Protocol.Replication;

/// <summary>Notices that a partition's last events are missing. No later event shows such a gap. Not thread-safe.</summary>
internal sealed class AwaitedEvents
{
    /// <summary>Longer than it takes to alert on a hub that is not read.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(110);

    private (ShipChain Applied, TimeSpan Since)? _stuck;

    /// <summary>Whether events have been due for a long time, in which none was applied.</summary>
    /// <param name="shipped">What the other site has in its hub.</param>
    /// <param name="applied">How much of that is applied here.</param>
    /// <param name="now">Monotonic.</param>
    public bool IsOverdue(ShipChain shipped, long applied, TimeSpan now)
    {
        var reached = shipped with { Number = applied };
        if (applied >= shipped.Number) _stuck = null;
        else if (_stuck?.Applied != reached) _stuck = (reached, now);
        return now - _stuck?.Since >= Patience;
    }
}
