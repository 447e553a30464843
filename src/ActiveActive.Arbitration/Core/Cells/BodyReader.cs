using System.Buffers.Binary;
using System.Text;

namespace ActiveActive.Arbitration;

/// <summary>
/// Reads little-endian fields; anything that does not fit is a <see cref="FormatException"/> and nothing is allocated for it.
/// </summary>
internal struct BodyReader(ReadOnlyMemory<byte> bytes)
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private ReadOnlyMemory<byte> _rest = bytes;

    /// <summary>What was not read yet.</summary>
    public readonly ReadOnlyMemory<byte> Rest => _rest;

    public byte Byte() => Take(1)[0];

    public int Short() => BinaryPrimitives.ReadUInt16LittleEndian(Take(2));

    public int Size() =>
        BinaryPrimitives.ReadInt32LittleEndian(Take(4)) is >= 0 and var size ? size : throw new FormatException("a size is negative.");

    public long Long() => BinaryPrimitives.ReadInt64LittleEndian(Take(8));

    public bool Flag() => Byte() switch { 0 => false, 1 => true, var other => throw new FormatException($"{other} is no flag.") };

    public GrainId Grain() => new(new(Bytes().ToArray()), new(Bytes().ToArray()));

    public UInt128 Key() => BinaryPrimitives.ReadUInt128LittleEndian(Take(16));

    /// <summary>Hexadecimal digits.</summary>
    public string Hex(int length) =>
        Encoding.Latin1.GetString(Take(length)) is var text && text.All(char.IsAsciiHexDigitLower)
            ? text : throw new FormatException("not hexadecimal");

    public string Text()
    {
        try
        {
            return Strict.GetString(Take(Short()));
        }
        catch (DecoderFallbackException error)
        {
            throw new FormatException("not UTF-8", error);
        }
    }

    public ReadOnlyMemory<byte> Bytes()
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(Take(4));
        if (length < 0 || length > _rest.Length) throw new FormatException($"{length} bytes are declared but {_rest.Length} are left.");
        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }

    /// <summary>A number of items, each of at least <paramref name="least"/> bytes.</summary>
    public int Count(int least) => Fitting(BinaryPrimitives.ReadInt32LittleEndian(Take(4)), least);

    /// <summary>The same in 16 bits.</summary>
    public int ShortCount(int least) => Fitting(Short(), least);

    private readonly int Fitting(int count, int least)
    {
        if (count < 0 || (long)count * least > _rest.Length)
            throw new FormatException($"{count} items are declared but {_rest.Length} bytes are left.");
        return count;
    }

    public readonly void RequireEnd()
    {
        if (!_rest.IsEmpty) throw new FormatException($"{_rest.Length} bytes too many.");
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        if (length > _rest.Length) throw new FormatException($"{length} bytes are needed and {_rest.Length} are left.");
        var taken = _rest.Span[..length];
        _rest = _rest[length..];
        return taken;
    }
}
