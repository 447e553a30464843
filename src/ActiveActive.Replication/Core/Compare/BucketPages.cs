using System.Text;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// Compares a bucket range by range, in the order of its keys. The asking site ends a range where its page is full. The other site may end
/// it sooner, and the next range begins there. Pure.
/// </summary>
internal static class BucketPages
{
    /// <summary>Orders keys as a store does: by their UTF-8 bytes, which is not the order of their UTF-16 characters.</summary>
    public static int Compare(string one, string other) =>
        Encoding.UTF8.GetBytes(one).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other));

    /// <summary>How the local grains of a range differ from those asked about.</summary>
    /// <param name="asked">What the other site holds in the range.</param>
    /// <param name="own">The first local grains of the range.</param>
    /// <param name="until">The key at which they end; null if they are all.</param>
    /// <param name="salt">The comparison's salt.</param>
    /// <param name="bytesOf">What a grain takes in the answer.</param>
    /// <param name="room">Bytes left in the answer. The grain that uses them up is the last.</param>
    public static AnsweredBucket Answer(
        AskedBucket asked, IReadOnlyList<ListedGrain> own, string? until, ulong salt, Func<string, int> bytesOf, ref long room)
    {
        ArgumentNullException.ThrowIfNull(asked);
        ArgumentNullException.ThrowIfNull(own);
        ArgumentNullException.ThrowIfNull(bytesOf);
        var (marks, taken) = (asked.Marks.ToHashSet(), 0);
        while (taken < own.Count && (taken == 0 || room > 0))
        {
            var grain = own[taken++];
            if (!marks.Contains(StateMark.Of(grain, salt))) room -= bytesOf(grain.Key);
        }

        return ComparisonReply.Answer(asked, [.. own.Take(taken)], salt) with { Reached = taken < own.Count ? own[taken - 1].Key : until };
    }
}

/// <summary>How much a listing has read, or may read.</summary>
/// <param name="Grains">Grains, including empty ones.</param>
/// <param name="Bytes">Bytes of their states.</param>
internal readonly record struct ListingSize(int Grains, long Bytes)
{
    public static ListingSize Unlimited => new(int.MaxValue, long.MaxValue);

    public bool IsSpent => Grains <= 0 || Bytes <= 0;

    public ListingSize Plus(ListingSize other) => new(Grains + other.Grains, Bytes + other.Bytes);

    public ListingSize Minus(ListingSize other) => new(Grains - other.Grains, Bytes - other.Bytes);
}
