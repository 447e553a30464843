using System.Text;

namespace ActiveActive.Crdts;

/// <summary>
/// Places of entries in a collection: paths of numbers, written so that their ordinal order as text is that of the paths.
/// </summary>
/// <remarks>A place ends with its site's tag and a count. A site that inserts beside its own entry counts on, so its run of entries stays
/// together, and their places short. Weidner, "position-strings" (2023), has the idea.</remarks>
internal static class Places
{
    /// <summary>The tag of entries that every site places alike.</summary>
    public const int Common = 0;

    // A number in this range is one character. Any other is a character that tells its length, and then digits.
    private const int Least = -8;
    private const int Most = 87;
    private const int Shift = 24;
    private const int DigitBits = 7;
    private const int Digit = (1 << DigitBits) - 1;
    private const int MostDigits = 9;

    /// <summary>Format 1's places are read to 15 digits before the point, and twice as many after it.</summary>
    private const long Finest = 1_000_000_000_000_000;

    /// <summary>Two sites with one tag only interleave their runs.</summary>
    public static int TagOf(SiteId site) => 1 + site.Value.Aggregate(0, (hash, letter) => ((hash * 31) + letter) % Most);

    /// <summary>The place of an entry that format 1 has not placed: in the order of the names, and in a list after all others.</summary>
    public static string OfName(string name, bool isInList)
    {
        var path = new long[name.Length + 1];
        path[0] = isInList ? Finest + 1 : -1;
        for (var at = 0; at < name.Length; at++) path[at + 1] = name[at];
        return Write(path);
    }

    /// <summary>The place of an entry that format 1 has placed by a number.</summary>
    public static string OfOld(decimal place)
    {
        place = Math.Clamp(place, 0, Finest);
        var fraction = (place - decimal.Floor(place)) * Finest;
        return Write([(long)place, (long)fraction, (long)((fraction - decimal.Floor(fraction)) * Finest)]);
    }

    /// <summary>A place between two others.</summary>
    /// <param name="low">The one before; empty for none.</param>
    /// <param name="high">The one after, which must be greater; null for none.</param>
    /// <param name="tag">The site's.</param>
    public static string Between(string low, string? high, int tag)
    {
        var (from, to) = (Read(low), high is null ? null : Read(high));
        if (from is [_, .., var own, var count] && own == tag && Write([.. from[..^1], count + 1]) is var next
            && (high is null || string.CompareOrdinal(next, high) < 0)) return next;
        if (to is [_, .., var same, var first] && same == tag && Write([.. to[..^1], first - 1]) is var previous
            && string.CompareOrdinal(low, previous) < 0) return previous;
        var path = new List<long>();
        for (var at = 0; ; at++)
        {
            var (left, right) = (at < from.Length ? from[at] : (long?)null, at < to?.Length ? to[at] : (long?)null);
            if (left is null || right is null || right - left > 1) return Write([.. path, left + 1 ?? right - 1 ?? 0, tag, 0]);
            path.Add(left.Value);
            // From here on, anything is before the higher place.
            if (left < right) to = null;
        }
    }

    private static string Write(ReadOnlySpan<long> path)
    {
        var text = new StringBuilder(path.Length + 2);
        foreach (var number in path)
        {
            if (number is >= Least and <= Most)
            {
                text.Append((char)(number + Shift));
                continue;
            }

            var (rest, digits) = (number > 0 ? number - Most - 1 : Least - 1 - number, 1);
            while (digits < MostDigits && rest >> (DigitBits * digits) > 0) digits++;
            text.Append((char)(number > 0 ? Most + Shift + digits : Least + Shift - digits));
            while (digits-- > 0) text.Append((char)((number > 0 ? rest : ~rest) >> (DigitBits * digits) & Digit));
        }

        return text.ToString();
    }

    private static long[] Read(string place)
    {
        var path = new List<long>(3);
        for (var at = 0; at < place.Length;)
        {
            var (first, rest) = (place[at++] - Shift, 0L);
            for (var digits = Math.Max(first - Most, Least - first); digits > 0 && at < place.Length; digits--)
                rest = (rest << DigitBits) | (long)((first > 0 ? place[at++] : ~place[at++]) & Digit);
            path.Add(first > Most ? Most + 1 + rest : first < Least ? Least - 1 - rest : first);
        }

        return [.. path];
    }
}
