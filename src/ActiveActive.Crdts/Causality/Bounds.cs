namespace ActiveActive.Crdts;

/// <summary>
/// Sets of numbers as sorted closed intervals (first, last, first, last, ...), with a gap of at least one number between them.
/// </summary>
internal static class Bounds
{
    public static bool Contains(ulong[] bounds, ulong number)
    {
        var (low, high) = (0, bounds.Length / 2 - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            if (number < bounds[2 * middle]) high = middle - 1;
            else if (number > bounds[2 * middle + 1]) low = middle + 1;
            else return true;
        }

        return false;
    }

    public static bool Covers(ulong[] mine, ulong[] theirs)
    {
        // Both are maximal intervals, so one of theirs lies within one of mine or is not covered.
        for (int i = 0, j = 0; j < theirs.Length; j += 2)
        {
            while (i < mine.Length && mine[i + 1] < theirs[j]) i += 2;
            if (i == mine.Length || mine[i] > theirs[j] || mine[i + 1] < theirs[j + 1]) return false;
        }

        return true;
    }

    public static ulong[] Union(ulong[] mine, ulong[] theirs)
    {
        var union = new List<ulong>(mine.Length + theirs.Length);
        for (int i = 0, j = 0; i < mine.Length || j < theirs.Length;)
            if (j == theirs.Length || (i < mine.Length && mine[i] <= theirs[j]))
            {
                Append(union, mine[i], mine[i + 1]);
                i += 2;
            }
            else
            {
                Append(union, theirs[j], theirs[j + 1]);
                j += 2;
            }

        return [.. union];
    }

    /// <summary>Adds an interval that does not begin before the last one does.</summary>
    public static void Append(List<ulong> bounds, ulong first, ulong last)
    {
        if (bounds.Count > 0 && (first == 0 || first - 1 <= bounds[^1])) bounds[^1] = Math.Max(bounds[^1], last);
        else bounds.AddRange([first, last]);
    }

    /// <summary>Writes the count, then each bound as its distance from the previous one.</summary>
    public static void Write(CrdtWriter writer, ulong[] bounds)
    {
        writer.WriteVarint((ulong)bounds.Length / 2);
        ulong previous = 0;
        foreach (var bound in bounds)
        {
            writer.WriteVarint(bound - previous);
            previous = bound;
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <param name="reader">The source.</param>
    /// <param name="least">Smallest valid number.</param>
    /// <exception cref="CrdtFormatException">Empty, out of order, or above <see cref="Dot.MaxCounter"/>.</exception>
    public static ulong[] Read(CrdtReader reader, ulong least)
    {
        var count = reader.ReadCount(leastBytes: 2);
        if (count == 0) throw new CrdtFormatException("a set without intervals.");
        var bounds = new ulong[2 * count];
        ulong previous = 0;
        for (var i = 0; i < bounds.Length; i++)
        {
            var step = reader.ReadVarint();
            if (step < (i == 0 ? least : i % 2 == 0 ? 2UL : 0UL) || step > Dot.MaxCounter - previous)
                throw new CrdtFormatException("intervals are not in order.");
            bounds[i] = previous += step;
        }

        return bounds;
    }
}
