using System.Buffers.Binary;
using System.Text;

namespace ActiveActive.Arbitration;

/// <summary>Writes what a <see cref="BodyReader"/> reads, into bytes whose number is known beforehand.</summary>
internal ref struct BodyWriter(Span<byte> bytes)
{
    private readonly Span<byte> _bytes = bytes;

    public int Written { get; private set; }

    public static int SizeOf(string text) => sizeof(ushort) + Encoding.UTF8.GetByteCount(text);

    public void Byte(byte value) => Take(1)[0] = value;

    public void Short(int value) => BinaryPrimitives.WriteUInt16LittleEndian(Take(sizeof(ushort)), checked((ushort)value));

    public void Size(int value) => BinaryPrimitives.WriteInt32LittleEndian(Take(sizeof(int)), value);

    public void Long(long value) => BinaryPrimitives.WriteInt64LittleEndian(Take(sizeof(long)), value);

    public void Key(UInt128 key) => BinaryPrimitives.WriteUInt128LittleEndian(Take(16), key);

    /// <summary>Without its length.</summary>
    public void Ascii(string text) => Encoding.ASCII.GetBytes(text, Take(text.Length));

    public void Text(string text)
    {
        var length = Encoding.UTF8.GetBytes(text, _bytes[(Written + sizeof(ushort))..]);
        Short(length);
        Written += length;
    }

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Size(value.Length);
        Raw(value);
    }

    public void Raw(ReadOnlySpan<byte> value) => value.CopyTo(Take(value.Length));

    private Span<byte> Take(int length)
    {
        Written += length;
        return _bytes.Slice(Written - length, length);
    }
}
