using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace ActiveActive.Arbitration;

/// <summary>Writes what <see cref="BodyReader"/> reads.</summary>
internal sealed class FieldWriter(int capacity = 256)
{
    private readonly ArrayBufferWriter<byte> _bytes = new(capacity);

    public FieldWriter Byte(byte value) => Raw([value]);

    public FieldWriter Short(int value) => Number(checked((ushort)value), sizeof(ushort));

    public FieldWriter Grain(GrainId value) => Bytes(value.Type.Value.Value).Bytes(value.Key.Value);

    public FieldWriter Long(long value) => Number(value, sizeof(long));

    public FieldWriter Bytes(ReadOnlyMemory<byte> value) => Number(value.Length, sizeof(int)).Raw(value.Span);

    public FieldWriter Text(string value) => Short(Encoding.UTF8.GetByteCount(value)).Raw(Encoding.UTF8.GetBytes(value));

    /// <summary>Their number, then the items.</summary>
    public FieldWriter Each<T>(IReadOnlyCollection<T> items, Func<T, FieldWriter> write)
    {
        Number(items.Count, sizeof(int));
        foreach (var item in items) write(item);
        return this;
    }

    public FieldWriter Raw(ReadOnlySpan<byte> value)
    {
        _bytes.Write(value);
        return this;
    }

    public byte[] ToArray() => _bytes.WrittenSpan.ToArray();

    private FieldWriter Number(long value, int size)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_bytes.GetSpan(sizeof(long)), value);
        _bytes.Advance(size);
        return this;
    }
}
