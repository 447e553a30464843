namespace ActiveActive.Arbitration;

/// <summary>Consecutive entries of a log.</summary>
/// <param name="Start">The position of the first.</param>
/// <param name="Entries">The entries.</param>
/// <param name="Bytes">Their <see cref="SizeOf"/> together.</param>
/// <remarks>Little-endian: <see cref="Format"/>, the position, the number of entries, and each with its length.</remarks>
internal sealed record LogPage(long Start, IReadOnlyList<ReadOnlyMemory<byte>> Entries, long Bytes)
{
    /// <summary>Differs from the first byte of every state, so that neither is read as the other.</summary>
    public const byte Format = 4;

    public LogPage(long start, IReadOnlyList<ReadOnlyMemory<byte>> entries) : this(start, entries, entries.Sum(SizeOf))
    {
    }

    public long End => Start + Entries.Count;

    /// <summary>Whether it stands for unused positions before <see cref="End"/>. Such a page is not stored.</summary>
    public bool IsGap { get; init; }

    public ReadOnlyMemory<byte> this[long position] => Entries[(int)(position - Start)];

    public static long SizeOf(ReadOnlyMemory<byte> entry) => sizeof(int) + entry.Length;

    /// <exception cref="FormatException">It is none.</exception>
    public static LogPage Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        if (reader.Byte() != Format) throw new FormatException("a page of the log has a format that this version does not know.");
        var (start, entries) = (reader.Long(), new ReadOnlyMemory<byte>[reader.Count(least: sizeof(int))]);
        for (var i = 0; i < entries.Length; i++) entries[i] = reader.Bytes();
        reader.RequireEnd();
        return new(start, entries);
    }

    public bool Has(long position) => Start <= position && position < End;

    public byte[] Encode()
    {
        var writer = new FieldWriter(capacity: (int)Bytes + 32);
        return writer.Byte(Format).Long(Start).Each(Entries, writer.Bytes).ToArray();
    }
}
