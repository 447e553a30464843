using System.Globalization;

namespace ActiveActive.Crdts;

/// <summary>
/// How values of a type are ordered and written. Chosen by type argument: no registry, no reflection, no type names in the bytes.
/// </summary>
/// <typeparam name="TValue">The values; treated as immutable.</typeparam>
public interface IValueCodec<TValue>
{
    /// <summary>A total order; zero exactly when the encodings are equal. The same on every machine.</summary>
    static abstract int Compare(TValue left, TValue right);

    /// <summary>The value in readable form; null if there is nothing better than its bytes.</summary>
    static virtual string? Describe(TValue value) => null;

    /// <summary>Appends the value: at least one byte, and equal values give equal bytes.</summary>
    static abstract void Write(CrdtWriter writer, TValue value);

    /// <summary>Reads what <see cref="Write"/> wrote, and refuses any other form.</summary>
    /// <exception cref="CrdtFormatException">Not a canonical encoding.</exception>
    static abstract TValue Read(CrdtReader reader);
}

/// <summary>Opaque bytes, ordered bytewise. The memory must not change after it was handed over; a decoded value is a copy.</summary>
public readonly struct BytesCodec : IValueCodec<ReadOnlyMemory<byte>>
{
    /// <inheritdoc/>
    public static int Compare(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) => left.Span.SequenceCompareTo(right.Span);

    /// <inheritdoc/>
    public static void Write(CrdtWriter writer, ReadOnlyMemory<byte> value) => writer.WriteBytes(value.Span);

    /// <inheritdoc/>
    public static ReadOnlyMemory<byte> Read(CrdtReader reader) => reader.ReadBytes().ToArray();
}

/// <summary>Signed 64-bit numbers; short when near zero.</summary>
public readonly struct Int64Codec : IValueCodec<long>
{
    /// <inheritdoc/>
    public static int Compare(long left, long right) => left.CompareTo(right);

    /// <inheritdoc/>
    public static string? Describe(long value) => value.ToString(CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    public static void Write(CrdtWriter writer, long value) => writer.WriteSigned(value);

    /// <inheritdoc/>
    public static long Read(CrdtReader reader) => reader.ReadSigned();
}

/// <summary>Text as UTF-8, ordered ordinally. Half surrogate pairs are refused when written.</summary>
public readonly struct TextCodec : IValueCodec<string>
{
    /// <inheritdoc/>
    public static int Compare(string left, string right) => string.CompareOrdinal(left, right);

    /// <inheritdoc/>
    public static string? Describe(string value) => value;

    /// <inheritdoc/>
    public static void Write(CrdtWriter writer, string value) => writer.WriteString(value);

    /// <inheritdoc/>
    public static string Read(CrdtReader reader) => reader.ReadString();
}
