namespace ActiveActive.Replication;

/// <summary>
/// How long shipped events have waited for another site. That the other site answers says nothing: it may answer, and read nothing. Pure;
/// not thread-safe.
/// </summary>
internal sealed class UnconfirmedAges
{
    /// <summary>Per partition. With that many, later events count as shipped when there is room again, so as younger.</summary>
    private const int MostMarks = 600;

    private readonly Dictionary<int, (string Incarnation, List<(long Number, long At)> Marks)> _partitions = [];

    /// <summary>When the oldest event that still waits was first seen; null if none waits.</summary>
    public long? Oldest => _partitions.Values.Where(p => p.Marks.Count > 0).Min(p => (long?)p.Marks[0].At);

    /// <summary>Takes all partitions that have unconfirmed events now, each with the last number that is in the hub.</summary>
    public void Look(IReadOnlyDictionary<int, (string Incarnation, long Number)> waiting, long now)
    {
        foreach (var (partition, known) in _partitions)
            if (!waiting.TryGetValue(partition, out var head) || head.Incarnation != known.Incarnation) _partitions.Remove(partition);
        foreach (var (partition, head) in waiting)
        {
            if (!_partitions.TryGetValue(partition, out var known)) _partitions[partition] = known = (head.Incarnation, []);
            if (known.Marks is [] || (known.Marks.Count < MostMarks && known.Marks[^1].Number < head.Number))
                known.Marks.Add((head.Number, now));
        }
    }

    /// <summary>Everything up to a number is at another site.</summary>
    public void Confirm(int partition, long number)
    {
        if (_partitions.TryGetValue(partition, out var known)) known.Marks.RemoveAll(mark => mark.Number <= number);
    }
}
