namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Tells without a read that a group has no record of a key: Bloom filters, dropped as their records expire. Beyond its budget it drops
/// the oldest early, and rules nothing out until those have expired. Not thread-safe.
/// </summary>
/// <param name="mostBytes">The budget; a key takes two bytes.</param>
internal sealed class RecordFilter(int mostBytes)
{
    private const int BytesPerKey = 2;
    private const int Probes = 8;
    private const int LeastBytes = 1 << 10;

    private readonly List<Segment> _segments = [];
    private long _blindUpTo = long.MinValue;

    public int Bytes { get; private set; }

    /// <param name="key">The record's key.</param>
    /// <param name="at">Its time.</param>
    public void Add(UInt128 key, long at)
    {
        if (_segments.Count == 0 || _segments[^1].IsFull) Grow();
        _segments[^1].Add(key, at);
    }

    /// <summary>Whether it has dropped keys of records newer than a time.</summary>
    public bool IsBlind(long expiredUpTo) => _blindUpTo > expiredUpTo;

    /// <summary>Says that records up to a time exist whose keys it lacks.</summary>
    public void Miss(long at) => _blindUpTo = Math.Max(_blindUpTo, at);

    /// <summary>False only if no record of the key is newer than a time.</summary>
    public bool MayContain(UInt128 key, long expiredUpTo)
    {
        if (IsBlind(expiredUpTo)) return true;
        foreach (var segment in _segments)
            if (segment.Newest > expiredUpTo && segment.Contains(key)) return true;
        return false;
    }

    /// <summary>Frees the memory of records no newer than a time.</summary>
    public void Expire(long upTo)
    {
        while (_segments.Count > 0 && _segments[0].Newest <= upTo) DropOldest();
    }

    private void Grow()
    {
        var bytes = LeastBytes;
        while (bytes < Bytes && bytes < mostBytes / 8) bytes *= 2;
        while (_segments.Count > 0 && Bytes + bytes > mostBytes) DropOldest();
        _segments.Add(new(bytes));
        Bytes += bytes;
    }

    /// <summary>Also what has expired is noted as missing: the clock may go back.</summary>
    private void DropOldest()
    {
        Miss(_segments[0].Newest);
        Bytes -= _segments[0].Bits.Length;
        _segments.RemoveAt(0);
    }

    private sealed class Segment(int bytes)
    {
        private int _count;

        public byte[] Bits { get; } = new byte[bytes];

        public long Newest { get; private set; } = long.MinValue;

        public bool IsFull => _count * BytesPerKey >= Bits.Length;

        public void Add(UInt128 key, long at)
        {
            (_count, Newest) = (_count + 1, Math.Max(Newest, at));
            for (var probe = 0; probe < Probes; probe++)
            {
                var bit = Bit(key, probe);
                Bits[bit >> 3] |= (byte)(1 << (bit & 7));
            }
        }

        public bool Contains(UInt128 key)
        {
            for (var probe = 0; probe < Probes; probe++)
            {
                var bit = Bit(key, probe);
                if ((Bits[bit >> 3] & (1 << (bit & 7))) == 0) return false;
            }

            return true;
        }

        /// <summary>A key is a digest already, so its halves serve as the two hashes.</summary>
        private int Bit(UInt128 key, int probe) =>
            (int)(((ulong)key + ((ulong)probe * ((ulong)(key >> 64) | 1))) & ((8 * (ulong)Bits.Length) - 1));
    }
}
