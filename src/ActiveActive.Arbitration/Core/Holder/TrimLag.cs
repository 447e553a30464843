namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Keeps a log's newest entries from being trimmed for a while. A backup follows the logs unknown to their holders, and must read a group
/// again if an entry has gone before it looked. Not thread-safe.
/// </summary>
internal sealed class TrimLag
{
    /// <summary>The holder has these entries in memory, and the next one reads them all before it serves.</summary>
    public const int MostEntries = 8_192;

    public const int MostBytes = 32 << 20;

    private readonly Queue<(MonotonicTime At, long Place, long Bytes)> _marks = [];
    private long _marked;
    private long _unmarkedBytes;

    /// <summary>Entries up to here have stayed long enough.</summary>
    public long Released { get; private set; }

    /// <summary>The size of the later ones.</summary>
    public long Bytes { get; private set; }

    public void OnCommitted(int bytes)
    {
        Bytes += bytes;
        _unmarkedBytes += bytes;
    }

    /// <param name="committed">The committed watermark.</param>
    /// <param name="now">The present.</param>
    /// <param name="lag">How long entries stay, within the limits.</param>
    public void Advance(long committed, MonotonicTime now, TimeSpan lag)
    {
        if (committed > _marked)
        {
            _marks.Enqueue((now, committed, _unmarkedBytes));
            _marked = committed;
            _unmarkedBytes = 0;
        }

        while (_marks.TryPeek(out var oldest) && (now - oldest.At >= lag || Bytes > MostBytes || committed - Released > MostEntries))
        {
            Released = _marks.Dequeue().Place;
            Bytes -= oldest.Bytes;
        }
    }
}
