namespace ActiveActive.Crdts;

/// <summary>
/// <see cref="Bounds"/> in chunks, none of them empty. A union shares the chunks that it leaves alone, so adding a little to a large set
/// copies little, and many versions of the set take hardly more memory than one.
/// </summary>
internal static class ChunkedBounds
{
    private const int MostBounds = 1024;

    /// <summary>A smaller chunk joins the next one.</summary>
    private const int LeastBounds = 128;

    public static ulong[][] Of(ulong[] bounds) => bounds.Length <= MostBounds ? [bounds] : [.. bounds.Chunk(MostBounds / 2)];

    public static ulong[] Flatten(ulong[][] chunks) => chunks is [var only] ? only : [.. chunks.SelectMany(chunk => chunk)];

    public static bool Contains(ulong[][] chunks, ulong number) => Bounds.Contains(chunks[ChunkOf(chunks, number)], number);

    public static bool Covers(ulong[][] mine, ulong[][] theirs)
    {
        foreach (var chunk in theirs)
        {
            for (var i = 0; i < chunk.Length; i += 2)
            {
                var own = mine[ChunkOf(mine, chunk[i])];
                // A number that is no bound lies in a gap if the next bound begins an interval.
                var at = own.AsSpan().BinarySearch(chunk[i]);
                if ((at < 0 && ~at % 2 == 0) || own[(at < 0 ? ~at : at) | 1] < chunk[i + 1]) return false;
            }
        }

        return true;
    }

    public static ulong[][] Union(ulong[][] mine, ulong[] theirs)
    {
        var (union, open, taken) = (new List<ulong[]>(mine.Length), new List<ulong>(), 0);
        foreach (var chunk in mine)
        {
            var from = taken;
            while (taken < theirs.Length && (chunk == mine[^1] || theirs[taken] <= chunk[^1])) taken += 2;
            if (taken == from && (open.Count == 0 || (open.Count >= LeastBounds && open[^1] < chunk[0] - 1)))
            {
                Close();
                union.Add(chunk);
                continue;
            }

            var merged = Bounds.Union(chunk, theirs[from..taken]);
            // What is added may touch the chunk before this one.
            if (open.Count == 0 && union.Count > 0 && union[^1][^1] == merged[0] - 1)
            {
                open.AddRange(union[^1]);
                union.RemoveAt(union.Count - 1);
            }

            for (var i = 0; i < merged.Length; i += 2) Bounds.Append(open, merged[i], merged[i + 1]);
        }

        Close();
        return [.. union];

        void Close()
        {
            if (open.Count > 0) union.AddRange(Of([.. open]));
            open.Clear();
        }
    }

    /// <summary>The first intervals that end at or above a number.</summary>
    public static ulong[] From(ulong[][] chunks, ulong number, int most)
    {
        var found = new List<ulong>();
        foreach (var chunk in chunks.AsSpan(ChunkOf(chunks, number)))
        {
            for (var i = 0; i < chunk.Length; i += 2)
            {
                if (found.Count / 2 == most) return [.. found];
                if (chunk[i + 1] >= number) found.AddRange(chunk.AsSpan(i, 2));
            }
        }

        return [.. found];
    }

    /// <summary>The first chunk that ends at or above a number, or else the last one.</summary>
    private static int ChunkOf(ulong[][] chunks, ulong number)
    {
        var (low, high) = (0, chunks.Length - 1);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (chunks[middle][^1] < number) low = middle + 1;
            else high = middle;
        }

        return low;
    }
}
