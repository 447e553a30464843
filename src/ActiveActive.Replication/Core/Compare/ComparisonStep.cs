using System.ComponentModel;

namespace ActiveActive.Protocol.Replication;

/// <summary>What a <see cref="PartitionComparison"/> asks its host to do next.</summary>
/// <param name="Kind">What.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ComparisonStep(ComparisonStepKind Kind)
{
    /// <summary>Marks of groups of buckets, for <see cref="ComparisonStepKind.CompareBuckets"/>.</summary>
    public IReadOnlyList<uint> Marks { get; init; } = [];

    /// <summary>Buckets, for <see cref="ComparisonStepKind.List"/> and <see cref="ComparisonStepKind.Recount"/>.</summary>
    public IReadOnlyList<int> Buckets { get; init; } = [];

    /// <summary>What is asked, for <see cref="ComparisonStepKind.CompareGrains"/>.</summary>
    public IReadOnlyList<AskedBucket> Asked { get; init; } = [];

    /// <summary>Keys of grains, for <see cref="ComparisonStepKind.Push"/> and <see cref="ComparisonStepKind.Pull"/>.</summary>
    public IReadOnlyList<string> Grains { get; init; } = [];

    /// <summary>For <see cref="ComparisonStepKind.List"/>: the key up to which the first bucket is done; null for none.</summary>
    internal string? After { get; init; }
}

/// <summary>Kinds of <see cref="ComparisonStep"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ComparisonStepKind
{
    /// <summary>It is finished.</summary>
    Done = 0,

    /// <summary>Read the local bucket digests; answer with <see cref="PartitionComparison.OnDigests"/>.</summary>
    ReadDigests = 1,

    /// <summary>Ask the other site which groups of buckets differ; answer with <see cref="PartitionComparison.OnBuckets"/>.</summary>
    CompareBuckets = 2,

    /// <summary>
    /// List the local grains of the first one or more of these buckets; answer with <see cref="PartitionComparison.OnListed"/>.
    /// </summary>
    List = 3,

    /// <summary>Ask the other site how its grains differ; answer with <see cref="PartitionComparison.OnGrains"/>.</summary>
    CompareGrains = 4,

    /// <summary>
    /// Send the local states of the first one or more of these grains; answer with <see cref="PartitionComparison.OnPushed"/>.
    /// </summary>
    Push = 5,

    /// <summary>
    /// Fetch and merge the states of the first one or more of these grains; answer with <see cref="PartitionComparison.OnPulled"/>.
    /// </summary>
    Pull = 6,

    /// <summary>
    /// Recount the local digests of these buckets, which differ although their grains do not. Answer with
    /// <see cref="PartitionComparison.OnRecounted"/>.
    /// </summary>
    Recount = 7,

    /// <summary>Wait longer than a write takes to reach the other site; then call <see cref="PartitionComparison.OnWaited"/>.</summary>
    Wait = 8,
}

/// <summary>One site's contents of a bucket, as sent to another for comparison.</summary>
/// <param name="Bucket">The bucket.</param>
/// <param name="Marks">One mark (<see cref="StateMark"/>) for each grain it lists.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AskedBucket(int Bucket, IReadOnlyList<ulong> Marks)
{
    /// <summary>The marks are of the keys above this one; null from the bucket's start.</summary>
    internal string? After { get; init; }

    /// <summary>The marks are of the keys up to this one; null to the bucket's end.</summary>
    internal string? Until { get; init; }
}

/// <summary>How another site's grains of a bucket differ from those it was asked about.</summary>
/// <param name="Bucket">The bucket.</param>
/// <param name="Unknown">Indexes of the marks it does not hold.</param>
/// <param name="Others">Grains whose states it holds and was not asked about, with their marks.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AnsweredBucket(int Bucket, IReadOnlyList<int> Unknown, IReadOnlyList<MarkedGrain> Others)
{
    /// <summary>True when both hold the same.</summary>
    public bool IsEqual => Unknown.Count == 0 && Others.Count == 0;

    /// <summary>The answer says nothing about keys above this one; null if it covers all that was asked.</summary>
    internal string? Reached { get; init; }
}

/// <summary>A grain and the mark of its state.</summary>
/// <param name="Key">The grain's key in the store.</param>
/// <param name="Mark">The mark.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct MarkedGrain(string Key, ulong Mark);

/// <summary>
/// A grain as its partition's index and its hash list it. One with digest <see cref="GrainDigest.Absent"/> is not listed.
/// </summary>
/// <param name="Key">The grain's key in the store.</param>
/// <param name="Digest">Its state's digest.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ListedGrain(string Key, long Digest);

/// <summary>Outcome of fetching a grain's state from the other site.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum PullOutcome
{
    /// <summary>It is part of the local state, or no longer exists.</summary>
    Merged = 0,

    /// <summary>It cannot be merged until this site runs newer code or its clock catches up.</summary>
    NotYet = 1,

    /// <summary>It can never be merged here.</summary>
    Refused = 2,
}

/// <summary>Outcome of sending a grain's state to the other site.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum PushOutcome
{
    /// <summary>The other site merged it and now holds the same state.</summary>
    Same = 0,

    /// <summary>The other site has merged it and holds more.</summary>
    More = 1,

    /// <summary>There is nothing to send.</summary>
    Nothing = 2,

    /// <summary>The other site cannot merge it.</summary>
    Refused = 3,
}

/// <summary>A site's replies to another site's partition comparison. Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ComparisonReply
{
    /// <summary>Which groups of buckets differ.</summary>
    /// <param name="marks">The other site's marks, one per group.</param>
    /// <param name="digests">The local bucket digests.</param>
    /// <param name="salt">The comparison's salt.</param>
    public static bool[] Differing(IReadOnlyList<uint> marks, IReadOnlyList<long> digests, ulong salt)
    {
        ArgumentNullException.ThrowIfNull(marks);
        return [.. marks.Zip(StateMark.OfBuckets(digests, marks.Count, salt), (theirs, own) => theirs != own)];
    }

    /// <summary>How a bucket's local grains differ from those asked about.</summary>
    /// <param name="asked">What the other site holds.</param>
    /// <param name="own">All local grains of the bucket.</param>
    /// <param name="salt">The comparison's salt.</param>
    public static AnsweredBucket Answer(AskedBucket asked, IReadOnlyList<ListedGrain> own, ulong salt)
    {
        ArgumentNullException.ThrowIfNull(asked);
        ArgumentNullException.ThrowIfNull(own);
        var held = new Dictionary<ulong, string>(own.Count);
        foreach (var grain in own) held[StateMark.Of(grain, salt)] = grain.Key;
        var unknown = new List<int>();
        for (var i = 0; i < asked.Marks.Count; i++)
            if (!held.Remove(asked.Marks[i])) unknown.Add(i);
        return new AnsweredBucket(asked.Bucket, unknown, [.. held.Select(h => new MarkedGrain(h.Value, h.Key))]);
    }
}
