namespace ActiveActive.Replication;

/// <summary>
/// One partition's events that are in this site's hub but not known to be at another site, by grain type. With the outbox, this is what
/// would be lost if the site died now. Bounded; the overflow is counted under <see cref="Older"/>. Thread-safe.
/// </summary>
/// <remarks>Numbers may be skipped, so an earlier owner's shipments are known only by their range, and counted as an upper bound.</remarks>
internal sealed class UnconfirmedShipments
{
    /// <summary>The name for events beyond the number remembered.</summary>
    public const string Older = "(older)";

    /// <summary>The name for events that another silo shipped before this one owned the partition.</summary>
    public const string Inherited = "(shipped before)";

    private const int Capacity = 4_096;

    private readonly Lock _gate = new();
    private readonly Queue<(long Number, string Type)> _events = new();
    private long _forgottenUpTo;
    private long _forgotten;
    private long _firstOwn;
    private long _inheritedUpTo = -1;
    private long _confirmed = -1;

    /// <summary>Whether the count is complete: earlier shipments and the other site's progress on them are known.</summary>
    public bool IsComplete
    {
        get
        {
            lock (_gate) return _inheritedUpTo >= 0 && _confirmed >= 0;
        }
    }

    /// <summary>Whether there is anything the other site should be asked about.</summary>
    public bool NeedsConfirmation
    {
        get
        {
            lock (_gate) return _events.Count > 0 || _forgotten > 0 || _inheritedUpTo < 0 || _confirmed < _inheritedUpTo || _confirmed < 0;
        }
    }

    /// <summary>Whether <see cref="CountInto"/> would count any.</summary>
    public bool HasAny
    {
        get
        {
            lock (_gate) return _events.Count > 0 || _forgotten > 0 || (_confirmed >= 0 && _inheritedUpTo > _confirmed);
        }
    }

    /// <summary>Resets: this silo just got the partition, or its numbering restarted.</summary>
    public void Begin()
    {
        lock (_gate)
        {
            _events.Clear();
            (_forgotten, _forgottenUpTo, _firstOwn, _inheritedUpTo, _confirmed) = (0, 0, 0, -1, -1);
        }
    }

    /// <summary>
    /// Everything up to a number is recorded as being in the hub, whoever shipped it. Only the first time after <see cref="Begin"/>
    /// matters.
    /// </summary>
    public void Inherit(long upTo)
    {
        lock (_gate)
            if (_inheritedUpTo < 0) _inheritedUpTo = _firstOwn > 0 ? Math.Min(upTo, _firstOwn - 1) : upTo;
    }

    /// <summary>This silo has shipped an event.</summary>
    public void Add(long number, string type)
    {
        lock (_gate)
        {
            if (_firstOwn == 0) _firstOwn = number;
            _events.Enqueue((number, type));
            if (_events.Count <= Capacity) return;
            _forgottenUpTo = _events.Dequeue().Number;
            _forgotten++;
        }
    }

    /// <summary>Everything up to a number is at another site.</summary>
    public void Confirm(long number)
    {
        lock (_gate)
        {
            _confirmed = Math.Max(_confirmed, number);
            while (_events.TryPeek(out var oldest) && oldest.Number <= number) _events.Dequeue();
            if (number >= _forgottenUpTo) _forgotten = 0;
        }
    }

    /// <summary>Counts by grain type.</summary>
    public void CountInto(Dictionary<string, long> counts)
    {
        lock (_gate)
        {
            foreach (var (_, type) in _events) counts[type] = counts.GetValueOrDefault(type) + 1;
            if (_forgotten > 0) counts[Older] = counts.GetValueOrDefault(Older) + _forgotten;
            if (_confirmed >= 0 && _inheritedUpTo > _confirmed)
                counts[Inherited] = counts.GetValueOrDefault(Inherited) + _inheritedUpTo - _confirmed;
        }
    }
}
