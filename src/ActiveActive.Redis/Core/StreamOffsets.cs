using System.Globalization;

namespace ActiveActive.Silo;

/// <summary>
/// An entry's id is <c>number-tag</c>: its number in the partition, from 1, and an even tag that its sender chose. Its offset is both in
/// one integer, so a checkpoint does not fit an entry that got the same number after the server went back to an older copy. A position is
/// an offset ("at this entry") or one more, which is odd ("after this entry"). Offset 0 stands before the first entry. Pure.
/// </summary>
internal static class StreamOffsets
{
    /// <summary>How many tags there are. Stores compare checkpoints as doubles, which leaves 37 bits for the number.</summary>
    public const int Tags = (1 << (TagBits - 1)) - 1;

    private const int TagBits = 16;

    /// <summary>Consecutive counts give different tags.</summary>
    public static int TagOf(uint count) => 2 * (1 + (int)(count % Tags));

    /// <param name="id">Null for the place before the first entry.</param>
    public static long Of(string? id) => id?.Split('-') is [var number, var tag]
        ? (long.Parse(number, CultureInfo.InvariantCulture) << TagBits) + long.Parse(tag, CultureInfo.InvariantCulture) : 0;

    /// <summary>The id that <c>XREAD</c> takes, to read from a position.</summary>
    public static string IdBefore(long position) =>
        string.Create(CultureInfo.InvariantCulture, $"{(position - 1) >> TagBits}-{(position - 1) & ((1 << TagBits) - 1)}");

    /// <summary>The number of the entry that is read next at a position.</summary>
    public static long NumberAt(long position) => (position >> TagBits) + (position & 1);

    /// <summary>Whether nothing is missing between a position and an entry.</summary>
    public static bool Continues(long position, EntryLink entry) => entry.Offset == position || entry.Previous + 1 == position;

    /// <summary>Where reading goes on: at the position itself unless something is lost.</summary>
    /// <param name="position">What the reader wants.</param>
    /// <param name="start">The stream's first offset; its end if it is empty.</param>
    /// <param name="end">The position after the last entry that was ever added.</param>
    /// <param name="found">The first entry with the wanted number or a higher one; null if there is none.</param>
    public static long Resumption(long position, long start, long end, EntryLink? found)
    {
        if (position == end || (found is { } entry && Continues(position, entry))) return position;
        var next = found?.Offset ?? end;
        // Going back to the start after a hole would meet that hole again. Where histories have parted, nobody knows at which entry.
        return NumberAt(next) > NumberAt(position) ? next : start;
    }
}

/// <summary>An entry's offset, and that of the entry that was added before it.</summary>
internal readonly record struct EntryLink(long Offset, long Previous);
