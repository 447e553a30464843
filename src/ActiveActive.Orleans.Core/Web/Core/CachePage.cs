using System.IO.Hashing;
using System.Text;
using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Web.Core;

/// <summary>The entries of the cache that share a cell. A key always has the same page, so each change is one write. Immutable.</summary>
/// <param name="Entries">The entries, each key once.</param>
/// <remarks>Little-endian: the mark, <see cref="Format"/>, their number, and for each its key, its three times and its value.</remarks>
internal sealed record CachePage(IReadOnlyList<CacheEntry> Entries)
{
    public const byte Format = 1;

    /// <summary>Of one shard. Part of the stored form.</summary>
    public const int Pages = 256;

    public static CachePage Empty { get; } = new([]);

    public long Bytes { get; } = Entries.Sum(entry => entry.Bytes);

    /// <summary>By another hash than that of the shard.</summary>
    public static int NumberOf(string key) => (int)(XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(key)) % Pages);

    /// <exception cref="FormatException">It is none.</exception>
    public static CachePage Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty) return Empty;
        var reader = new BodyReader(StorageForms.OpaqueIn(bytes));
        if (reader.Byte() != Format) throw new FormatException("a page of the cache has a format that this version does not know.");
        var entries = new CacheEntry[reader.Count(least: CacheEntry.FixedBytes)];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = new(Encoding.UTF8.GetString(reader.Bytes().Span), reader.Long(), reader.Long(), reader.Long(), reader.Bytes());
        reader.RequireEnd();
        return new(entries);
    }

    public CacheEntry? Find(string key) => Entries.FirstOrDefault(entry => entry.Key == key);

    /// <summary>An empty page has no bytes, which deletes its cell.</summary>
    public byte[] Encode()
    {
        if (Entries.Count == 0) return [];
        var writer = new FieldWriter().Raw(StorageForms.OpaqueMark).Byte(Format);
        return writer.Each(Entries, entry => writer.Bytes(Encoding.UTF8.GetBytes(entry.Key))
            .Long(entry.EndsAt).Long(entry.Sliding).Long(entry.UsedBy).Bytes(entry.Value)).ToArray();
    }
}

/// <summary>An entry as it is stored. Times are milliseconds since 1970.</summary>
/// <param name="Key">Its key.</param>
/// <param name="EndsAt">Its absolute expiry; <see cref="Never"/> for none.</param>
/// <param name="Sliding">How long it may stay unread; 0 for ever.</param>
/// <param name="UsedBy">
/// When it was written. With sliding expiry, a time that no read is later than: it is stored ahead, so that few reads have to write.
/// </param>
/// <param name="Value">Its value.</param>
internal sealed record CacheEntry(string Key, long EndsAt, long Sliding, long UsedBy, ReadOnlyMemory<byte> Value)
{
    public const long Never = long.MaxValue;
    public const int FixedBytes = (2 * sizeof(int)) + (3 * sizeof(long));

    public long Bytes { get; } = FixedBytes + Encoding.UTF8.GetByteCount(Key) + Value.Length;

    /// <summary>The entry as it is stored for a use. An owner that takes over lets it stay a quarter longer at most.</summary>
    public CacheEntry UsedAt(long now) => this with { UsedBy = now + (Sliding / 4) };

    /// <summary>Whether a read must be stored, or another owner might end the entry too early.</summary>
    public bool MustStoreUseAt(long now) => Sliding > 0 && now > UsedBy && UsedBy + Sliding < EndsAt;

    /// <param name="now">The time.</param>
    /// <param name="usedAt">Its last use, if this owner knows it.</param>
    public bool HasExpired(long now, long? usedAt) => now >= EndsAt || (Sliding > 0 && now - (usedAt ?? UsedBy) >= Sliding);
}
