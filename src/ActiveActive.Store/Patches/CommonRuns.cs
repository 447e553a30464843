using System.Buffers;
using System.Numerics;

namespace ActiveActive.Store;

/// <summary>Finds the parts of one byte string that another has too, in linear time, as rsync does.</summary>
internal static class CommonRuns
{
    private const int Block = 32;

    /// <summary>A changed part of up to this length is not searched.</summary>
    private const int Short = 4 * Block;

    private const uint Factor = 0x01000193;

    /// <summary>The weight of a block's first byte in its hash.</summary>
    private static readonly uint Leading = Enumerable.Repeat(Factor, Block - 1).Aggregate((power, factor) => power * factor);

    /// <returns>Runs in the order of <paramref name="after"/>, where they do not overlap.</returns>
    public static List<Run> Find(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var head = before.CommonPrefixLength(after);
        var tail = CommonSuffixLength(before, after[head..]);
        List<Run> runs = head > 0 ? [new(0, 0, head)] : [];
        if (after.Length - head - tail > Short && before.Length >= Block) Search(before, after[..^tail], head, runs);
        if (tail > 0) runs.Add(new(before.Length - tail, after.Length - tail, tail));
        return runs;
    }

    private static void Search(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int done, List<Run> runs)
    {
        var bits = BitOperations.Log2((uint)(before.Length / Block)) + 2;
        var blocks = ArrayPool<int>.Shared.Rent(1 << bits);
        Array.Clear(blocks, 0, 1 << bits);
        // Backwards, so that the first of equal blocks stays: the longest run begins there.
        for (var from = ((before.Length / Block) - 1) * Block; from >= 0; from -= Block)
            blocks[Slot(Hash(before.Slice(from, Block)), bits)] = from;
        var (hash, shift) = (0u, 0);
        for (var at = done; at + Block <= after.Length;)
        {
            var window = after.Slice(at, Block);
            hash = at == done ? Hash(window) : ((hash - (after[at - 1] * Leading)) * Factor) + window[^1];
            // Most changes keep their length, and then the last run goes on.
            var from = at + shift < before.Length && before[(at + shift)..].StartsWith(window) ? at + shift : blocks[Slot(hash, bits)];
            if (!before[from..].StartsWith(window))
            {
                at++;
                continue;
            }

            var (back, ahead) = (CommonSuffixLength(before[..from], after[done..at]), before[from..].CommonPrefixLength(after[at..]));
            runs.Add(new(from - back, at - back, back + ahead));
            shift = from - at;
            done = at += ahead;
        }

        ArrayPool<int>.Shared.Return(blocks);
    }

    private static uint Hash(ReadOnlySpan<byte> block)
    {
        var hash = 0u;
        foreach (var value in block) hash = (hash * Factor) + value;
        return hash;
    }

    private static int Slot(uint hash, int bits) => (int)((hash * 0x9e3779b1) >> (32 - bits));

    private static int CommonSuffixLength(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        const int Stride = 256;
        var (most, length) = (Math.Min(one.Length, other.Length), 0);
        while (length + Stride <= most && one[^(length + Stride)..^length].SequenceEqual(other[^(length + Stride)..^length]))
            length += Stride;
        while (length < most && one[^(length + 1)] == other[^(length + 1)]) length++;
        return length;
    }

    /// <summary>Bytes that both strings have: where they begin in the earlier and in the later one.</summary>
    public readonly record struct Run(int From, int To, int Length)
    {
        public bool IsIn(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after) =>
            Length > 0 && From <= before.Length - Length && To <= after.Length - Length
            && before.Slice(From, Length).SequenceEqual(after.Slice(To, Length));
    }
}
