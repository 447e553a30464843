using System.Collections.Concurrent;
using System.Globalization;

namespace ActiveActive.Tests.Merging.Judge;

/// <summary>
/// G4, G6: random classes and histories merge as "How replicated state merges" in <c>docs/reference/state-classes.md</c> says. The model
/// was written from that page alone. <c>MERGE_JUDGE_CLASSES</c> sets how many classes are tried, and <c>MERGE_JUDGE_SEED</c> the first.
/// </summary>
public sealed class MergeJudgeTests(ITestOutputHelper output)
{
    private const int Classes = 60;
    private const int HistoriesPerClass = 25;

    // Making a class costs more than many of its histories.
    private static readonly ConcurrentDictionary<int, IReadOnlyList<Release>> Made = [];

    public static TheoryData<Mistake> Mistakes => [.. Enum.GetValues<Mistake>().Where(mistake => mistake != Mistake.None)];

    [Fact]
    public void RandomClasses_InRandomHistories_MergeAsThePageSays()
    {
        var (tally, failures) = (new SortedDictionary<string, int>(StringComparer.Ordinal), new List<(Case Case, string Kind)>());
        foreach (var one in Cases(Setting("MERGE_JUDGE_SEED", 0), Setting("MERGE_JUDGE_CLASSES", Classes)))
        {
            var trial = one.Run(Mistake.None);
            if (trial.Failure is { } failure) failures.Add((one, failure.Kind));
            Count("histories");
            Count(trial.Failure is not null ? $"failed: {trial.Failure.Kind}"
                : trial.Open.Paths.Count == 0 ? "judged in full" : "judged in part");
            if (trial.Discarded > 0) Count("with a discarded write");
            foreach (var gap in trial.Open.Paths.Values.Distinct()) Count($"open: {gap}");
        }

        output.WriteLine(string.Join('\n', tally));
        var examples = failures.GroupBy(f => f.Kind).SelectMany(kind =>
            kind.OrderBy(f => f.Case.History.Steps.Count).DistinctBy(f => f.Case.Class).Take(Setting("MERGE_JUDGE_SHOWN", 1)));
        Assert.True(failures.Count == 0, string.Join("\n\n", examples.Select(f => f.Case.Report(f.Kind))));
        Assert.True(tally["judged in full"] > tally["histories"] / 2, "the model leaves too much open");

        void Count(string what) => tally[what] = tally.GetValueOrDefault(what) + 1;
    }

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void Judge_WithAPlantedMistake_FailsAHistoryThatPassesWithout(Mistake mistake) => Assert.True(
        Cases(0, Classes).Any(one =>
            one.Run(mistake).Failure is { } failure && IsVerdict(failure) && one.Run(Mistake.None).Failure is null),
        $"no history shows {mistake}");

    // A model that a mistake makes throw has noticed nothing.
    private static bool IsVerdict(DisagreementException failure) => !failure.Kind.EndsWith("Exception", StringComparison.Ordinal);

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private static IEnumerable<Case> Cases(int first, int count) =>
        from seed in Enumerable.Range(first, count)
        let releases = Made.GetOrAdd(seed, Release.Of)
        from index in Enumerable.Range(0, HistoriesPerClass)
        select new Case(seed, index, releases, History.Of(unchecked((seed * 7919) + (index * 104729)), releases));

    private sealed record Case(int Class, int Index, IReadOnlyList<Release> Releases, History History)
    {
        public Trial Run(Mistake mistake) => new(Releases, History, mistake);

        public string Report(string kind)
        {
            var shrunk = History.Shrunk(smaller => new Trial(Releases, smaller, Mistake.None).Failure?.Kind == kind);
            var trial = new Trial(Releases, shrunk, Mistake.None);
            return string.Join('\n', [
                $"{kind}: MERGE_JUDGE_SEED={Class} MERGE_JUDGE_CLASSES=1, history {Index}",
                .. Releases.Select((release, i) => $"release {i}: {release.Shape}"),
                .. trial.Trace.Select(line => $"  {line}"),
                .. trial.Open.Paths.Select(open => $"open: {open}"),
                trial.Failure!.Message]);
        }
    }
}
