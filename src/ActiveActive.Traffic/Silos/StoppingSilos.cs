namespace ActiveActive.Traffic;

/// <summary>The silos of one site that have told a client that they are stopping. Thread-safe.</summary>
/// <param name="memory">Long enough for the client to read that they have left the members. A new silo may have joined by then.</param>
/// <param name="time">The clock.</param>
internal sealed class StoppingSilos(TimeSpan memory, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly HashSet<SiloAddress> _silos = [];
    private volatile bool _areAll;
    private long _toldAt;

    /// <summary>Whether no silo stays, so that calls go to other sites.</summary>
    public bool AreAll => _areAll && time.GetElapsedTime(Volatile.Read(ref _toldAt)) < memory;

    /// <returns><see cref="AreAll"/>.</returns>
    public bool Add(SiloAddress silo, SiloAddress[] active)
    {
        lock (_lock)
        {
            _silos.Add(silo);
            _silos.IntersectWith(active);
            Volatile.Write(ref _toldAt, time.GetTimestamp());
            return _areAll = _silos.IsSupersetOf(active);
        }
    }

    /// <summary>The last connection has closed: the next one is to a new silo.</summary>
    public void OnGone() => _areAll = false;
}
