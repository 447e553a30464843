using System.Buffers;
using System.Text;

namespace ActiveActive.Crdts;

/// <summary>
/// Writes the canonical encoding. A dot is written as the index of its life in the context, and its counter. Not thread-safe.
/// </summary>
public sealed class CrdtWriter
{
    internal static readonly UTF8Encoding Utf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>A larger buffer is not kept for the next encoding.</summary>
    private const int LargestKept = 256 << 10;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _spare;

    private readonly ArrayBufferWriter<byte> _buffer;
    private readonly CausalContext _context;
    private int _depth;

    internal CrdtWriter(CausalContext context)
    {
        _context = context;
        (_buffer, _spare) = (_spare ?? new ArrayBufferWriter<byte>(2048), null);
    }

    /// <summary>One byte.</summary>
    public void WriteByte(byte value)
    {
        _buffer.GetSpan(1)[0] = value;
        _buffer.Advance(1);
    }

    /// <summary>An unsigned number: 7 bits a byte, lowest first (LEB128), in the fewest bytes.</summary>
    public void WriteVarint(ulong value)
    {
        var span = _buffer.GetSpan(10);
        var length = 0;
        for (; value >= 0x80; value >>= 7) span[length++] = (byte)(value | 0x80);
        span[length++] = (byte)value;
        _buffer.Advance(length);
    }

    /// <summary>A signed number, folded so that small ones of either sign are short (zigzag).</summary>
    public void WriteSigned(long value) => WriteVarint((ulong)(value << 1) ^ (ulong)(value >> 63));

    /// <summary>Length-prefixed bytes.</summary>
    public void WriteBytes(ReadOnlySpan<byte> value)
    {
        WriteVarint((ulong)value.Length);
        _buffer.Write(value);
    }

    /// <summary>Length-prefixed UTF-8 text.</summary>
    /// <exception cref="EncoderFallbackException">The text holds half a surrogate pair.</exception>
    public void WriteString(string value)
    {
        var length = Utf8.GetByteCount(value);
        WriteVarint((ulong)length);
        Utf8.GetBytes(value, _buffer.GetSpan(length));
        _buffer.Advance(length);
    }

    /// <summary>A dot that the context has seen.</summary>
    public void WriteDot(Dot dot)
    {
        WriteVarint((ulong)_context.IndexOf(dot.Life));
        WriteVarint(dot.Counter);
    }

    /// <summary>Enters a nesting level; <see cref="Leave"/> exits it.</summary>
    /// <exception cref="InvalidOperationException">Deeper than <see cref="CrdtLimits.MaxDepth"/>: nobody could read it.</exception>
    public void Enter()
    {
        if (++_depth > CrdtLimits.Default.MaxDepth)
            throw new InvalidOperationException($"maps are nested deeper than {CrdtLimits.Default.MaxDepth}.");
    }

    /// <summary>Undoes <see cref="Enter"/>.</summary>
    public void Leave() => _depth--;

    /// <summary>Returns the bytes. Must be the last call: the thread's next writer reuses the buffer.</summary>
    internal byte[] Finish()
    {
        var bytes = _buffer.WrittenSpan.ToArray();
        if (_buffer.Capacity <= LargestKept)
        {
            _buffer.ResetWrittenCount();
            _spare = _buffer;
        }

        return bytes;
    }
}
