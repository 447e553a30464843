using System.ComponentModel;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// Short hashes of states and buckets, valid for one comparison and salted per comparison, so the next one finds what a collision hides.
/// Both sites compute the same marks. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StateMark
{
    /// <summary>The salt of a comparison: its last bit tells the other site whether the states themselves are to be read.</summary>
    /// <param name="random">Random.</param>
    /// <param name="readsStates">Whether they are.</param>
    public static ulong SaltOf(ulong random, bool readsStates) => random & ~1UL | (readsStates ? 1UL : 0);

    /// <summary>Whether a salt asks for the states themselves to be read.</summary>
    public static bool ReadsStates(ulong salt) => (salt & 1) == 1;

    /// <summary>The mark of a grain and its state. Never 0, which means no state.</summary>
    public static ulong Of(ListedGrain grain, ulong salt) =>
        Mix(GrainDigest.KeyOf(grain.Key) ^ Mix((ulong)grain.Digest + salt)) is not 0 and var mark ? mark : 1;

    /// <summary>Marks for groups of consecutive buckets.</summary>
    /// <param name="digests">Digest of each bucket.</param>
    /// <param name="groups">Number of groups; divides the number of buckets.</param>
    /// <param name="salt">The salt.</param>
    public static uint[] OfBuckets(IReadOnlyList<long> digests, int groups, ulong salt)
    {
        ArgumentNullException.ThrowIfNull(digests);
        var marks = new uint[groups];
        var size = digests.Count / groups;
        for (var group = 0; group < groups; group++)
        {
            var hash = salt;
            for (var bucket = group * size; bucket < (group + 1) * size; bucket++) hash = Mix(hash + (ulong)digests[bucket]);
            marks[group] = (uint)(hash >> 32);
        }

        return marks;
    }

    private static ulong Mix(ulong x)
    {
        x += 0x9E3779B97F4A7C15UL; // SplitMix64
        x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9UL;
        x = (x ^ (x >> 27)) * 0x94D049BB133111EBUL;
        return x ^ (x >> 31);
    }
}
