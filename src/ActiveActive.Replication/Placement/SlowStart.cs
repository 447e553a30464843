namespace ActiveActive.Replication;

/// <summary>How much load a newly joined silo takes: little at first, since its first calls wait for their code to be compiled.</summary>
/// <remarks>Each silo counts from when it saw the other join. While two disagree both ship some partitions, which is harmless.</remarks>
internal sealed class SlowStart(SiloAddress self, TimeSpan lasts)
{
    /// <summary>A silo's share of its partitions, by fraction of the time elapsed.</summary>
    private static readonly (double Until, double Share)[] Steps = [(1 / 3d, 0), (2 / 3d, 1 / 16d), (1, 1 / 4d)];

    private readonly Dictionary<SiloAddress, TimeSpan> _joined = [];
    private HashSet<SiloAddress> _known = [];

    /// <summary>Learns which silos are active.</summary>
    public void Follow(IReadOnlyCollection<SiloAddress> active, TimeSpan now)
    {
        foreach (var gone in _joined.Keys.Except(active).ToArray()) _joined.Remove(gone);
        // Silos that were there before this one count as warmed up.
        foreach (var silo in active)
            if (!_known.Contains(silo) && (_known.Count > 0 || silo.Equals(self))) _joined[silo] = now;
        // Somebody has to take it all.
        if (_joined.Count == active.Count) _joined.Clear();
        _known = [.. active];
    }

    /// <summary>The fraction of its eventual partitions that a silo has now.</summary>
    public double ShareOf(SiloAddress silo, TimeSpan now)
    {
        if (!_joined.TryGetValue(silo, out var joined)) return 1;
        foreach (var (until, share) in Steps)
            if (now - joined < lasts * until) return share;
        return 1;
    }

    /// <summary>Time until a share grows; null when all are full.</summary>
    public TimeSpan? UntilNextStep(TimeSpan now)
    {
        var steps = from joined in _joined.Values
                    from step in Steps
                    let at = joined + lasts * step.Until
                    where at > now
                    select (TimeSpan?)(at - now);
        return steps.Min();
    }
}
