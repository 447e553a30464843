using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// One partition of one site's hub: a log that duplicates, loses acknowledgements, forgets its head, and may be made anew.
/// </summary>
internal sealed class SimulatedHub(World world)
{
    private readonly List<ShippedDelta> _log = [];
    private int _lives;
    private long _start;

    public string Identity => $"hub-{_lives}";

    public bool IsAway { get; set; }

    /// <summary>First offset that is still there.</summary>
    public long Start => _start;

    public long End => _start + _log.Count;

    /// <summary>Appends events in order; the acknowledgement may be lost.</summary>
    /// <returns>True when the acknowledgement arrives.</returns>
    public bool Append(IReadOnlyList<ShippedDelta> events)
    {
        if (IsAway) return false;
        var stored = world.Mishap(0.05) ? world.Random.Next(events.Count + 1) : events.Count;
        for (var i = 0; i < stored; i++)
        {
            _log.Add(events[i]);
            if (world.Mishap(0.05)) _log.Add(events[i]);
            if (world.Mishap(0.03)) _log.Add(_log[world.Random.Next(_log.Count)]);
        }

        return stored == events.Count && !world.Mishap(0.05);
    }

    public IReadOnlyList<ShippedDelta> Read(long offset, int most) => [.. _log.Skip((int)(offset - _start)).Take(most)];

    /// <summary>Retention: the older part of the log is gone.</summary>
    public void ForgetHead()
    {
        var forgotten = world.Random.Next(_log.Count + 1);
        _log.RemoveRange(0, forgotten);
        _start += forgotten;
    }

    /// <summary>The reader was away for longer than the retention.</summary>
    public void ForgetAll()
    {
        _start += _log.Count;
        _log.Clear();
    }

    /// <summary>Replaces the log with a new, empty one.</summary>
    public void MakeAnew()
    {
        _lives++;
        _log.Clear();
        _start = 0;
    }
}
