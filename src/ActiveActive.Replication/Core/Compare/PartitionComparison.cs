using System.IO.Hashing;
using System.Text;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// One comparison of one partition with another site: finds what differs, from digests of the whole down to single grains, and has it
/// exchanged until both hold the same. What only this site has goes first, since it is nowhere else.
/// </summary>
/// <remarks>
/// <para>May be broken off anywhere and begun anew: what is repaired is equal by then, so nothing is done twice. Merging is what repairs,
/// never replacing.</para>
/// <para>When it is over and <see cref="IsWhole"/>, this site has everything the other one had when it was first asked: buckets with equal
/// digests hold the same, and of the others every state that is not held here was merged.</para>
/// <para>Not for concurrent use. Merkle's tree (CRYPTO 1987) with three levels, as Dynamo repairs its replicas (SOSP 2007, section
/// 4.7).</para>
/// </remarks>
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

    /// <summary>Begins.</summary>
    /// <param name="scope">What counts as a difference.</param>
    /// <param name="limits">Bounds.</param>
    /// <param name="salt">Random; another one for every comparison.</param>
    /// <param name="inspected">Buckets to look into whatever their digests say, ascending. Both sites read the states themselves then, and
    /// find those that were damaged since they were written: digests do not tell.</param>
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

    /// <summary>Under which marks are made.</summary>
    public ulong Salt { get; }

    /// <summary>Grains found to differ.</summary>
    public int Differences { get; private set; }

    /// <summary>States sent to the other site.</summary>
    public int Pushed { get; private set; }

    /// <summary>States fetched from it.</summary>
    public int Pulled { get; private set; }

    /// <summary>States that one of the sites could not merge.</summary>
    public int Refused { get; private set; }

    /// <summary>Share of the grains of the partition that is still to be looked at, 0 to 1, and grains that wait to be exchanged.</summary>
    public (double Unseen, int Waiting) Left =>
        (_phase is Phase.Digests or Phase.Whole or Phase.Buckets ? 1 : (double)_buckets.Count / Math.Max(1, _digests.Count),
            Math.Max(_push.Count, _pull.Count));

    /// <summary>
    /// True when it is over and nothing the other site had is missing here that may still be had: waiting for what can never be merged
    /// would hold up all the rest.
    /// </summary>
    public bool IsWhole => _phase == Phase.Over && _scope == ComparisonScope.Everything && !_isMissing;

    /// <summary>The bucket a comparison goes on with that continues this one, which was broken off: all before it are done.</summary>
    public int Reached => _phase is Phase.Digests or Phase.Whole or Phase.Buckets ? _inspected.FirstOrDefault()
        : _push.Count + _pull.Count + _asked.Count > 0 ? _listing
        : _buckets.TryPeek(out var next) ? next : _digests.Count;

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

    /// <summary>Digests of the own buckets, counted since the store's server started.</summary>
    public void OnDigests(IReadOnlyList<long> digests) => (_digests, _phase) = (digests, Phase.Whole);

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

    /// <summary>The own grains of the first buckets asked for, at least one; all of each.</summary>
    public void OnListed(IReadOnlyList<IReadOnlyList<ListedGrain>> buckets)
    {
        ArgumentNullException.ThrowIfNull(buckets);
        _listing = _buckets.Peek();
        _asked = [.. buckets.Zip(
            _buckets, (grains, bucket) => (new AskedBucket(bucket, [.. grains.Select(g => StateMark.Of(g, Salt))]), grains))];
        _phase = Phase.Asking;
    }

    /// <summary>How the other site's grains differ: of the first buckets asked about, at least one.</summary>
    public void OnGrains(IReadOnlyList<AnsweredBucket> answers)
    {
        ArgumentNullException.ThrowIfNull(answers);
        foreach (var (answer, (asked, grains)) in answers.Zip(_asked))
        {
            _ = _buckets.Dequeue();
            if (answer.IsEqual && !_isSecondLook
                && (_differing.Contains(answer.Bucket) || GrainDigest.Sum(grains) != _digests[answer.Bucket])) _equal.Add(answer.Bucket);
            foreach (var (key, difference) in DifferencesOf(answer, asked, grains)) Note(key, difference);
        }

        _asked = [];
        _phase = Phase.Grains;
    }

    /// <summary>What came of sending the first grains asked for, at least one.</summary>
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

    /// <summary>What came of fetching the first grains asked for, at least one.</summary>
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

    /// <summary>They were counted, or could not be: nothing depends on it.</summary>
    public void OnRecounted() => _equal.Clear();

    /// <summary>Time has passed: what still differs as it did is a difference.</summary>
    public void OnWaited() => _phase = Phase.Grains;

    private void Look(HashSet<int> differing)
    {
        _differing = differing;
        foreach (var bucket in differing.Union(_inspected).Order()) _buckets.Enqueue(bucket);
        _phase = _buckets.Count > 0 ? Phase.Grains : Phase.Over;
    }

    private ComparisonStep NextOfGrains()
    {
        // What is found by reading everything is exchanged at once: whoever goes on later need not read it again.
        _isExchanging |= _buckets.Count == 0 || _push.Count + _pull.Count >= (_inspected.Length > 0 ? 1 : _limits.MaxDifferences);
        if (_isExchanging && _push.Count > 0)
            return new ComparisonStep(ComparisonStepKind.Push) { Grains = [.. _push.Take(_limits.GrainsAtOnce)] };
        if (_isExchanging && _pull.Count > 0)
            return new ComparisonStep(ComparisonStepKind.Pull) { Grains = [.. _pull.Take(_limits.GrainsAtOnce)] };
        _isExchanging = false;
        if (_buckets.Count > 0) return new ComparisonStep(ComparisonStepKind.List) { Buckets = [.. _buckets.Take(_limits.BucketsAtOnce)] };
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
/// <remarks>A sum and not an exclusive or, so that a difference that was added twice does not look like none. 40 bits with a sign: sums
/// stay exact in the doubles of a store's scripts for any number of grains, and one difference in 10^12 would be missed.</remarks>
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

    /// <summary>What a state counts; never <see cref="Absent"/>.</summary>
    /// <param name="key">Digest of the grain's key.</param>
    /// <param name="state">The encoded state. Its value is not empty.</param>
    public static long Of(ulong key, ReadOnlySpan<byte> state) =>
        (long)XxHash64.HashToUInt64(state, (long)key) >> DroppedBits is not 0 and var digest ? digest : 1;
}
