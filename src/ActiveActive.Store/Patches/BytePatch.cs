using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;

namespace ActiveActive.Store;

/// <summary>The difference between two byte strings, so that a small change of a large state is small to send and to store.</summary>
/// <remarks>Stored. The XXH3 of the base and of the result, 8 bytes each, little-endian; then steps up to the end. A step is twice its
/// length, plus one for a copy; then the offset in the base for a copy, or else the bytes. Numbers are LEB128.</remarks>
internal static class BytePatch
{
    private const int HeaderBytes = 16;

    /// <summary>Far above any state: a damaged patch must not allocate more.</summary>
    private const int MostBytes = 1 << 27;

    /// <summary>Up to so many pieces, applying a patch copies no bytes.</summary>
    private const int MostPieces = 256;

    /// <summary>Makes the patch from one string to another.</summary>
    /// <param name="before">The base.</param>
    /// <param name="after">The result.</param>
    /// <param name="kept">What its maker has kept of the base, which spares the search if it is true.</param>
    /// <returns>Null if it would be more than half as long as <paramref name="after"/>.</returns>
    public static byte[]? Between(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, CommonRuns.Run kept = default)
    {
        var writer = new ArrayBufferWriter<byte>(128);
        BinaryPrimitives.WriteUInt64LittleEndian(writer.GetSpan(HeaderBytes), XxHash3.HashToUInt64(before));
        BinaryPrimitives.WriteUInt64LittleEndian(writer.GetSpan(HeaderBytes)[8..], XxHash3.HashToUInt64(after));
        writer.Advance(HeaderBytes);
        var done = 0;
        foreach (var run in (kept.IsIn(before, after) ? [kept] : CommonRuns.Find(before, after)).Append(new(0, after.Length, 0)))
        {
            if (writer.WrittenCount + run.To - done > after.Length / 2) return null;
            if (run.To > done)
            {
                WriteNumber(writer, 2 * (run.To - done));
                writer.Write(after[done..run.To]);
            }

            done = run.To + run.Length;
            if (run.Length == 0) continue;
            WriteNumber(writer, (2 * run.Length) + 1);
            WriteNumber(writer, run.From);
        }

        return writer.WrittenSpan.ToArray();
    }

    /// <summary>Applies patches in order.</summary>
    /// <exception cref="FormatException">One is damaged, or was made for another base.</exception>
    public static ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> state, IReadOnlyList<ReadOnlyMemory<byte>> patches)
    {
        if (patches.Count == 0) return state;
        var checksum = XxHash3.HashToUInt64(state.Span);
        List<Piece> pieces = state.IsEmpty ? [] : [new(state.Length, state)];
        foreach (var patch in patches)
        {
            if (patch.Length < HeaderBytes) throw Damaged();
            if (BinaryPrimitives.ReadUInt64LittleEndian(patch.Span) != checksum)
                throw new FormatException("a stored change was made for another version of the state.");
            checksum = BinaryPrimitives.ReadUInt64LittleEndian(patch.Span[8..]);
            pieces = Apply(pieces, patch[HeaderBytes..]);
            if (pieces.Count > MostPieces) pieces = [new(pieces[^1].End, Join(pieces))];
        }

        var result = Join(pieces);
        return XxHash3.HashToUInt64(result) == checksum ? result : throw Damaged();
    }

    private static List<Piece> Apply(List<Piece> before, ReadOnlyMemory<byte> steps)
    {
        var after = new List<Piece>(before.Count + 4);
        var (end, available) = (0, before.Count == 0 ? 0 : before[^1].End);
        while (!steps.IsEmpty)
        {
            var (length, isCopy) = Math.DivRem(ReadNumber(ref steps), 2);
            if (length == 0 || length > MostBytes - end || (isCopy == 0 && length > steps.Length)) throw Damaged();
            if (isCopy == 0)
            {
                after.Add(new(end += length, steps[..length]));
                steps = steps[length..];
                continue;
            }

            var from = ReadNumber(ref steps);
            if (from > available - length) throw Damaged();
            for (var index = IndexOf(before, from); length > 0; index++)
            {
                var (piece, left) = (before[index].Bytes, before[index].End - from);
                var taken = Math.Min(left, length);
                after.Add(new(end += taken, piece.Slice(piece.Length - left, taken)));
                (from, length) = (from + taken, length - taken);
            }
        }

        return after;
    }

    private static int IndexOf(List<Piece> pieces, int offset)
    {
        var (low, high) = (0, pieces.Count - 1);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = pieces[middle].End > offset ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    private static byte[] Join(List<Piece> pieces)
    {
        var whole = GC.AllocateUninitializedArray<byte>(pieces.Count == 0 ? 0 : pieces[^1].End);
        foreach (var piece in pieces) piece.Bytes.CopyTo(whole.AsMemory(piece.End - piece.Bytes.Length));
        return whole;
    }

    private static void WriteNumber(ArrayBufferWriter<byte> writer, int number)
    {
        for (; number >= 0x80; number >>= 7) writer.Write([(byte)(number | 0x80)]);
        writer.Write([(byte)number]);
    }

    private static int ReadNumber(ref ReadOnlyMemory<byte> from)
    {
        var number = 0L;
        for (var i = 0; i < Math.Min(5, from.Length); i++)
        {
            number |= (long)(from.Span[i] & 0x7f) << (7 * i);
            if (from.Span[i] >= 0x80) continue;
            from = from[(i + 1)..];
            return number <= int.MaxValue ? (int)number : throw Damaged();
        }

        throw Damaged();
    }

    private static FormatException Damaged() => new("a stored change of the state is damaged.");

    /// <summary>A part of a string, and where it ends there.</summary>
    private readonly record struct Piece(int End, ReadOnlyMemory<byte> Bytes);
}
