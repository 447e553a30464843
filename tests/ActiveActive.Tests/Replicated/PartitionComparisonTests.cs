using ActiveActive.Protocol.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>G3: any difference between two sites is found and exchanged until they converge.</summary>
public sealed class PartitionComparisonTests
{
    private const int Buckets = 16;
    private static readonly ComparisonLimits Small = new() { BucketsAtOnce = 2, GrainsAtOnce = 3, MaxDifferences = 5 };

    [Fact]
    public void Everything_SitesThatDifferInAnyWay_HoldTheSameAfterwards()
    {
        var random = new Random(4711);
        for (var round = 0; round < 200; round++)
        {
            var (here, there) = (Fill(random, random.Next(3) * 20), Fill(random, random.Next(3) * 20));
            var comparison = Run(ComparisonScope.Everything, here, there);

            Assert.True(comparison.IsWhole);
            Assert.Equal(here.States, there.States);
        }
    }

    [Fact]
    public void Everything_SitesThatHoldTheSame_AskOneQuestion()
    {
        var here = Fill(new Random(1), 40);
        var there = new Site(here.States);

        var comparison = Run(ComparisonScope.Everything, here, there);

        Assert.True(comparison.IsWhole);
        Assert.Equal((0, 1), (comparison.Differences, there.Questions));
    }

    [Fact]
    public void Everything_WhatOnlyOneSiteHas_CrossesOnceAndTheOwnGoesFirst()
    {
        var (here, there) = (new Site([]), new Site([]));
        for (var i = 0; i < 4; i++) here.States[$"mine{i}"] = [$"m{i}"];
        for (var i = 0; i < 9; i++) there.States[$"theirs{i}"] = [$"t{i}"];

        var comparison = Run(ComparisonScope.Everything, here, there, ComparisonLimits.Default);

        Assert.Equal((13, 4, 9), (comparison.Differences, comparison.Pushed, comparison.Pulled));
        Assert.Equal(13, here.States.Count);
        Assert.Equal(13, there.States.Count);
        Assert.Equal([.. Enumerable.Repeat("push", 4), .. Enumerable.Repeat("pull", 9)], here.Moves);
    }

    [Fact]
    public void Everything_WhatAGrainHeldWasRemovedAtOneSite_StaysRemoved()
    {
        foreach (var isHere in new[] { true, false })
        {
            var (emptied, holding) = (new Site([]), new Site([]));
            emptied.States["g"] = [];
            emptied.Removed["g"] = ["word"];
            holding.States["g"] = ["word"];

            Run(ComparisonScope.Everything, isHere ? emptied : holding, isHere ? holding : emptied);

            Assert.Empty(emptied.States["g"]);
            Assert.Empty(holding.States["g"]);
        }
    }

    [Theory]
    [InlineData(PullOutcome.NotYet, false)]
    [InlineData(PullOutcome.Refused, true)]
    public void Everything_StateThatCannotBeMergedHere_IsNotWholeAsLongAsItMayBe(PullOutcome refusal, bool isWhole)
    {
        var (here, there) = (new Site([]) { Refuses = "newer", Refusal = refusal }, new Site([]));
        there.States["newer"] = ["word"];
        there.States["known"] = ["word"];

        var comparison = Run(ComparisonScope.Everything, here, there);

        Assert.Equal((isWhole, 1), (comparison.IsWhole, comparison.Refused));
        Assert.Equal(["known"], here.States.Keys);
    }

    [Fact]
    public void Lasting_WhatIsUnderWay_IsNoDifference()
    {
        var (here, there) = (Fill(new Random(3), 20), new Site([]));
        foreach (var (key, state) in here.States) there.States[key] = [.. state];
        here.States["lost"] = ["word"];
        here.States["late"] = ["word"];
        here.States["hot"] = ["word"];

        var comparison = Run(ComparisonScope.Lasting, here, there, waited: () =>
        {
            there.States["late"] = ["word"];
            here.States["hot"].Add("another");
        });

        Assert.Equal((1, 1), (comparison.Differences, comparison.Pushed));
        Assert.Contains("lost", there.States.Keys);
        Assert.DoesNotContain("hot", there.States.Keys);
    }

    [Fact]
    public void Digests_ThatAreWrong_AreCountedAnewWhenTheGrainsTurnOutEqual()
    {
        var here = Fill(new Random(5), 30);
        var there = new Site(here.States);
        here.Drift[3] = 99;

        Run(ComparisonScope.Everything, here, there);
        Assert.Equal(0, here.Drift[3]);
        var again = Run(ComparisonScope.Everything, here, there);

        Assert.Equal((0, true), (again.Differences, again.IsWhole));
    }

    [Fact]
    public void Budget_WhatWasSpent_IsWaitedForAndNeverSavedUp()
    {
        var budget = new RepairBudget(grainsPerSecond: 100, bytesPerSecond: 1000);

        Assert.Equal(TimeSpan.FromMilliseconds(500), budget.Spend(50, 10, TimeSpan.Zero));
        Assert.Equal(TimeSpan.FromMilliseconds(2500), budget.Spend(1, 2000, TimeSpan.Zero));
        Assert.Equal(TimeSpan.FromMilliseconds(10), budget.Spend(1, 0, TimeSpan.FromHours(1)));
    }

    private static PartitionComparison Run(
        ComparisonScope scope, Site here, Site there, ComparisonLimits? limits = null, Action? waited = null)
    {
        var comparison = new PartitionComparison(scope, limits ?? Small, 12345);
        for (var steps = 0; ; steps++)
        {
            Assert.True(steps < 10_000, "it never ends");
            var step = comparison.Next();
            switch (step.Kind)
            {
                case ComparisonStepKind.Done:
                    return comparison;
                case ComparisonStepKind.ReadDigests:
                    comparison.OnDigests(here.Digests());
                    break;
                case ComparisonStepKind.CompareBuckets:
                    there.Questions++;
                    comparison.OnBuckets(ComparisonReply.Differing(step.Marks, there.Digests(), comparison.Salt));
                    break;
                case ComparisonStepKind.List:
                    comparison.OnListed([.. step.Buckets.Take(1).Select(here.List)]);
                    break;
                case ComparisonStepKind.CompareGrains:
                    comparison.OnGrains(
                        [.. step.Asked.Select(asked => ComparisonReply.Answer(asked, there.List(asked.Bucket), comparison.Salt))]);
                    break;
                case ComparisonStepKind.Push:
                    comparison.OnPushed([.. step.Grains.Select(grain => here.Push(grain, there))]);
                    break;
                case ComparisonStepKind.Pull:
                    comparison.OnPulled([.. step.Grains.Select(grain => here.Pull(grain, there))]);
                    break;
                case ComparisonStepKind.Recount:
                    foreach (var bucket in step.Buckets) here.Drift[bucket] = 0;
                    comparison.OnRecounted();
                    break;
                default:
                    waited?.Invoke();
                    comparison.OnWaited();
                    break;
            }
        }
    }

    private static Site Fill(Random random, int grains)
    {
        var site = new Site([]);
        for (var i = 0; i < grains; i++)
            site.States[$"g{random.Next(60)}"] =
                [.. Enumerable.Range(0, 4).Where(_ => random.Next(2) == 0).Select(w => $"w{w}").DefaultIfEmpty("w")];
        return site;
    }

    /// <summary>A site whose grains hold words, and know which they have removed.</summary>
    private sealed class Site(SortedDictionary<string, SortedSet<string>> states)
    {
        public SortedDictionary<string, SortedSet<string>> States { get; } = new(states, StringComparer.Ordinal);
        public Dictionary<string, SortedSet<string>> Removed { get; } = [];
        public long[] Drift { get; } = new long[Buckets];
        public List<string> Moves { get; } = [];
        public int Questions { get; set; }
        public string? Refuses { get; init; }
        public PullOutcome Refusal { get; init; }

        public long[] Digests() => [.. Enumerable.Range(0, Buckets).Select(bucket => List(bucket).Sum(g => g.Digest) + Drift[bucket])];

        public IReadOnlyList<ListedGrain> List(int bucket) =>
            [.. States.Keys.Where(key => (int)(GrainDigest.KeyOf(key) % Buckets) == bucket && DigestOf(key) != 0)
                .Select(key => new ListedGrain(key, DigestOf(key)))];

        public PushOutcome Push(string key, Site there)
        {
            if (!States.ContainsKey(key)) return PushOutcome.Nothing;
            Moves.Add("push");
            return !there.Merge(key, this)
                ? PushOutcome.Refused : there.DigestOf(key) == DigestOf(key) ? PushOutcome.Same : PushOutcome.More;
        }

        public PullOutcome Pull(string key, Site there)
        {
            Moves.Add("pull");
            return !there.States.ContainsKey(key) || Merge(key, there) ? PullOutcome.Merged : Refusal;
        }

        private long DigestOf(string key) =>
            States.TryGetValue(key, out var words) && words.Count > 0
            ? GrainDigest.Of(GrainDigest.KeyOf(key), System.Text.Encoding.UTF8.GetBytes(string.Join(' ', words))) : GrainDigest.Absent;

        private bool Merge(string key, Site other)
        {
            if (key == Refuses) return false;
            var removed = Removed.GetValueOrDefault(key, []).Union(other.Removed.GetValueOrDefault(key, [])).ToArray();
            if (removed.Length > 0) Removed[key] = [.. removed];
            States[key] = [.. States.GetValueOrDefault(key, []).Union(other.States[key]).Except(removed)];
            return true;
        }
    }
}
