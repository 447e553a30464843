using System.ComponentModel;
using System.IO.Hashing;
using System.Text;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// One comparison of one partition with another site: narrows differences down from overall digests to single grains, and has them
/// exchanged until both sites match. Data that only this site has goes first, since it has no other copy.
/// </summary>
/// <remarks>
/// <para>Can be aborted anywhere and restarted: what was repaired then compares equal, so no work is repeated. Repairs always merge, never
/// replace.</para>
/// <para>When it is finished and <see cref="IsWhole"/>, this site has everything the other had when first asked: buckets with equal digests
/// are identical, and in the rest every state missing here was merged.</para>
/// <para>Not thread-safe. A three-level Merkle tree (CRYPTO 1987), as in Dynamo's replica repair (SOSP 2007, section 4.7).</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PartitionComparison
{
    private readonly ComparisonScope _scope;
    private readonly ComparisonLimits _limits;
    private readonly int[] _inspected;
    private readonly Queue<int> _buckets = new();
    private readonly Dictionary<string, Difference> _first = new(StringComparer.Ordinal);
    private readonly Queue<string> _push = new();
    private readonly Queue<string> _pull = new();
    private readonly List<int> _equal = [];
    private IReadOnlyList<long> _digests = [];
    private IReadOnlyList<(AskedBucket Asked, IReadOnlyList<ListedGrain> Grains)> _asked = [];
    private Phase _phase;
    private bool _isSecondLook;
    private bool _isExchanging;
    private bool _isMissing;
    private HashSet<int> _differing = [];
    private int _listing;

    /// <summary>Of the next bucket: the key up to which it is done, its digest so far, and whether it differed.</summary>
    private (string? After, long Digest, bool Differs) _begun;

    /// <summary>Begins.</summary>
    /// <param name="scope">What counts as a difference.</param>
    /// <param name="limits">Bounds.</param>
    /// <param name="salt">Random; new for every comparison.</param>
    /// <param name="inspected">Buckets to examine regardless of their digests, ascending. Both sites then read the states themselves, which
    /// finds damage since the write; digests do not show that.</param>
    public PartitionComparison(ComparisonScope scope, ComparisonLimits limits, ulong salt, IEnumerable<int>? inspected)
    {
        ArgumentNullException.ThrowIfNull(limits);
        _inspected = [.. inspected ?? []];
        (_scope, _limits, Salt) = (scope, limits, StateMark.SaltOf(salt, _inspected.Length > 0));
    }

    /// <summary>Begins a comparison that relies on digests alone.</summary>
    /// <inheritdoc cref="PartitionComparison(ComparisonScope, ComparisonLimits, ulong, IEnumerable{int}?)"/>
    public PartitionComparison(ComparisonScope scope, ComparisonLimits limits, ulong salt) : this(scope, limits, salt, null)
    {
    }

    private enum Phase
    {
        Digests = 0,
        Whole,
        Buckets,
        Grains,
        Asking,
        Waiting,
        Over,
    }

    /// <summary>The salt used for marks.</summary>
    public ulong Salt { get; }

    /// <summary>Grains found to differ.</summary>
    public int Differences { get; private set; }

    /// <summary>States sent to the other site.</summary>
    public int Pushed { get; private set; }

    /// <summary>States fetched from it.</summary>
    public int Pulled { get; private set; }

    /// <summary>States that one of the sites could not merge.</summary>
    public int Refused { get; private set; }

    /// <summary>The fraction of the partition's grains still to check, 0 to 1, and the grains waiting to be exchanged.</summary>
    public (double Unseen, int Waiting) Left =>
        (_phase is Phase.Digests or Phase.Whole or Phase.Buckets ? 1 : (double)_buckets.Count / Math.Max(1, _digests.Count),
            Math.Max(_push.Count, _pull.Count));

    /// <summary>
    /// True when finished and nothing obtainable that the other site had is missing here. Waiting for states that can never merge would
    /// block all the rest.
    /// </summary>
    public bool IsWhole => _phase == Phase.Over && _scope == ComparisonScope.Everything && !_isMissing;

    /// <summary>The bucket at which to resume if this comparison is aborted: all before it are done.</summary>
    public int Reached => _phase is Phase.Digests or Phase.Whole or Phase.Buckets ? _inspected.FirstOrDefault()
        : _push.Count + _pull.Count + _asked.Count > 0 ? _listing
        : _buckets.TryPeek(out var next) ? next : _digests.Count;

    /// <summary>Whether only the inspected buckets are examined, whatever the digests of the others say.</summary>
    internal bool IsScrub { get; init; }

    /// <summary>The next step. Every step but the last needs its answer; after a failure, start over.</summary>
    public ComparisonStep Next() => _phase switch
    {
        Phase.Digests => new ComparisonStep(ComparisonStepKind.ReadDigests),
        Phase.Whole => new ComparisonStep(ComparisonStepKind.CompareBuckets) { Marks = StateMark.OfBuckets(_digests, 1, Salt) },
        Phase.Buckets =>
            new ComparisonStep(ComparisonStepKind.CompareBuckets) { Marks = StateMark.OfBuckets(_digests, _digests.Count, Salt) },
        Phase.Grains => NextOfGrains(),
        Phase.Asking => new ComparisonStep(ComparisonStepKind.CompareGrains) { Asked = [.. _asked.Select(a => a.Asked)] },
        Phase.Waiting => new ComparisonStep(ComparisonStepKind.Wait),
        _ => new ComparisonStep(ComparisonStepKind.Done),
    };

    /// <summary>The local bucket digests, counted since the store's server started.</summary>
    public void OnDigests(IReadOnlyList<long> digests)
    {
        (_digests, _phase) = (digests, Phase.Whole);
        if (IsScrub) Look([]);
    }

    /// <summary>Which groups of buckets differ.</summary>
    public void OnBuckets(IReadOnlyList<bool> differing)
    {
        ArgumentNullException.ThrowIfNull(differing);
        if (_phase == Phase.Whole)
        {
            if (differing[0]) _phase = Phase.Buckets;
            else Look([]);
            return;
        }

        Look([.. Enumerable.Range(0, differing.Count).Where(bucket => differing[bucket])]);
    }

    /// <summary>All local grains of the first requested buckets, at least one bucket.</summary>
    public void OnListed(IReadOnlyList<IReadOnlyList<ListedGrain>> buckets) => OnListed(buckets, until: null);

    /// <summary>The same from <see cref="ComparisonStep.After"/> in the first bucket, and up to a key in the last.</summary>
    internal void OnListed(IReadOnlyList<IReadOnlyList<ListedGrain>> buckets, string? until)
    {
        ArgumentNullException.ThrowIfNull(buckets);
        _listing = _buckets.Peek();
        _asked = [.. buckets.Zip(_buckets, (grains, bucket) => (grains, bucket)).Select((listed, i) => (
            new AskedBucket(listed.bucket, [.. listed.grains.Select(g => StateMark.Of(g, Salt))])
            {
                After = i == 0 ? _begun.After : null, Until = i == buckets.Count - 1 ? until : null,
            },
            listed.grains))];
        _phase = Phase.Asking;
    }

    /// <summary>The other site compares only whole buckets: the one that was begun is listed again.</summary>
    internal void OnRangesRefused()
    {
        _begun = default;
        _asked = [];
        _phase = Phase.Grains;
    }

    /// <summary>How the other site's grains differ in the first requested buckets, at least one.</summary>
    public void OnGrains(IReadOnlyList<AnsweredBucket> answers)
    {
        ArgumentNullException.ThrowIfNull(answers);
        foreach (var (given, (asked, grains)) in answers.Zip(_asked))
        {
            var covered = given.Reached is { } end ? grains.Count(g => BucketPages.Compare(g.Key, end) <= 0) : grains.Count;
            var answer = given with { Unknown = [.. given.Unknown.Where(place => place < covered)] };
            foreach (var (key, difference) in DifferencesOf(answer, asked, grains)) Note(key, difference);
            _begun.After = answer.Reached ?? asked.Until;
            _begun.Digest += GrainDigest.Sum(grains.Take(covered));
            _begun.Differs |= !answer.IsEqual;
            if (_begun.After is not null) break;
            _ = _buckets.Dequeue();
            if (!_begun.Differs && !_isSecondLook && (_differing.Contains(answer.Bucket) || _begun.Digest != _digests[answer.Bucket]))
                _equal.Add(answer.Bucket);
            _begun = default;
        }

        _asked = [];
        _phase = Phase.Grains;
    }

    /// <summary>Outcomes of sending the first requested grains, at least one.</summary>
    public void OnPushed(IReadOnlyList<PushOutcome> outcomes)
    {
        ArgumentNullException.ThrowIfNull(outcomes);
        foreach (var outcome in outcomes)
        {
            var key = _push.Dequeue();
            if (outcome is PushOutcome.Same or PushOutcome.More) Pushed++;
            if (outcome == PushOutcome.Refused) Refused++;
            if (outcome != PushOutcome.Same) _pull.Enqueue(key);
        }
    }

    /// <summary>Outcomes of fetching the first requested grains, at least one.</summary>
    public void OnPulled(IReadOnlyList<PullOutcome> outcomes)
    {
        ArgumentNullException.ThrowIfNull(outcomes);
        foreach (var outcome in outcomes)
        {
            _ = _pull.Dequeue();
            if (outcome == PullOutcome.Merged) Pulled++;
            else Refused++;
            _isMissing |= outcome == PullOutcome.NotYet;
        }
    }

    /// <summary>The recount finished or failed; nothing depends on which.</summary>
    public void OnRecounted() => _equal.Clear();

    /// <summary>The wait is over: differences that are unchanged are real.</summary>
    public void OnWaited() => _phase = Phase.Grains;

    private void Look(HashSet<int> differing)
    {
        _differing = differing;
        foreach (var bucket in differing.Union(_inspected).Order()) _buckets.Enqueue(bucket);
        _phase = _buckets.Count > 0 ? Phase.Grains : Phase.Over;
    }

    private ComparisonStep NextOfGrains()
    {
        // What a full read finds is exchanged at once, so a resumed comparison need not reread it.
        _isExchanging |= _buckets.Count == 0 || _push.Count + _pull.Count >= (_inspected.Length > 0 ? 1 : _limits.MaxDifferences);
        if (_isExchanging && _push.Count > 0)
            return new ComparisonStep(ComparisonStepKind.Push) { Grains = [.. _push.Take(_limits.GrainsAtOnce)] };
        if (_isExchanging && _pull.Count > 0)
            return new ComparisonStep(ComparisonStepKind.Pull) { Grains = [.. _pull.Take(_limits.GrainsAtOnce)] };
        _isExchanging = false;
        if (_buckets.Count > 0)
            return new ComparisonStep(ComparisonStepKind.List)
            {
                Buckets = [.. _buckets.Take(_limits.BucketsAtOnce)], After = _begun.After,
            };
        if (_equal.Count > 0) return new ComparisonStep(ComparisonStepKind.Recount) { Buckets = [.. _equal] };
        if (_first.Count > 0 && !_isSecondLook)
        {
            _isSecondLook = true;
            foreach (var bucket in _first.Values.Select(d => d.Bucket).Distinct().Order()) _buckets.Enqueue(bucket);
            _phase = Phase.Waiting;
            return new ComparisonStep(ComparisonStepKind.Wait);
        }

        _phase = Phase.Over;
        return new ComparisonStep(ComparisonStepKind.Done);
    }

    private static Dictionary<string, Difference> DifferencesOf(AnsweredBucket answer, AskedBucket asked, IReadOnlyList<ListedGrain> grains)
    {
        var differences = new Dictionary<string, Difference>(StringComparer.Ordinal);
        foreach (var place in answer.Unknown) differences[grains[place].Key] = new Difference(answer.Bucket, asked.Marks[place], 0);
        foreach (var (key, mark) in answer.Others) differences[key] = new Difference(
            answer.Bucket, differences.GetValueOrDefault(key).Here, mark);
        return differences;
    }

    private void Note(string key, Difference difference)
    {
        if (_scope == ComparisonScope.Lasting && !_isSecondLook)
        {
            // What does not fit is found by the next comparison.
            if (_first.Count < _limits.MaxDifferences) _first[key] = difference;
            return;
        }

        if (_isSecondLook && (!_first.TryGetValue(key, out var first) || first != difference)) return;
        Differences++;
        _push.Enqueue(key);
    }

    /// <summary>Marks of a grain's state here and there; 0 for none.</summary>
    private readonly record struct Difference(int Bucket, ulong Here, ulong There);
}

/// <summary>
/// The digest of one grain's state. A bucket's digest is the sum of those of its grains, so a write updates it by the difference alone,
/// and two sites with the same grains get the same sum. Pure.
/// </summary>
/// <remarks>A sum rather than XOR, so that a difference added twice does not cancel out. 40 bits, signed: sums stay exact in the doubles of
/// store scripts for any number of grains, and one difference in 10^12 is missed.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GrainDigest
{
    /// <summary>The digest of a grain that is missing or empty. So collecting a tombstone changes no digest.</summary>
    public const long Absent = 0;

    private const int DroppedBits = 24;

    /// <summary>Digest of a grain's key in the store, which is the same in all sites.</summary>
    public static ulong KeyOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(key));
    }

    /// <summary>The digest of a bucket that holds these grains and no other.</summary>
    public static long Sum(IEnumerable<ListedGrain> grains) => grains.Aggregate(0L, static (sum, grain) => unchecked(sum + grain.Digest));

    /// <summary>A state's digest; never <see cref="Absent"/>.</summary>
    /// <param name="key">Digest of the grain's key.</param>
    /// <param name="state">The encoded state. Its value is not empty.</param>
    public static long Of(ulong key, ReadOnlySpan<byte> state) =>
        (long)XxHash64.HashToUInt64(state, (long)key) >> DroppedBits is not 0 and var digest ? digest : 1;
}
