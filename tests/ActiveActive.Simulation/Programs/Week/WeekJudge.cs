using System.CommandLine;
using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Programs;

/// <summary>
/// Programs that are too large to replay turn by turn, so their work is counted: what plain Orleans does exactly once, the product must do
/// exactly once. Also with a tenth of its bounds, and under an affinity rule.
/// </summary>
/// <param name="options">How it runs.</param>
/// <param name="without">Days and work that its weeks do not have.</param>
public sealed class WeekJudge(JudgeOptions options, params IReadOnlyCollection<ChoreKind> without) : IJudge<Chore>
{
    private long _pieces;
    private long _excused;

    /// <inheritdoc/>
    public int BatchSize => 1;

    /// <inheritdoc/>
    public string Summary => $"{_pieces} pieces of work were counted; {_excused} grains were excused, since plain Orleans failed them too";

    /// <inheritdoc/>
    public Tree<Chore> Generate(int seed) => Chore.Week(seed, without);

    /// <inheritdoc/>
    public async Task<Finding?[]> JudgeAsync(IReadOnlyList<Tree<Chore>> programs)
    {
        var findings = new List<Finding?>();
        foreach (var week in programs)
            findings.Add(await JudgeAsync(week, isTight: false) ?? await JudgeAsync(week, isTight: true)
                ?? await JudgeAsync(week, isTight: false, affinity: "key"));
        return [.. findings];
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => default;

    internal static Command CreateCommand() => JudgeCommand.Create<Chore, ChoreKind>(
        "week", "Bursts and work that nobody awaits, while silos join, stop and stall. Each program takes minutes.",
        "Days and work that the weeks do not have.", (options, without) => Task.FromResult<IJudge<Chore>>(new WeekJudge(options, without)));

    /// <summary>One line for each kind of fault.</summary>
    internal static string Describe(IEnumerable<Finding> faults) => string.Join(
        '\n', faults.GroupBy(fault => fault.Kind).Select(same => $"{same.Key} ({same.Count()} times; {same.First().Detail})").Order());

    private async Task<Finding?> JudgeAsync(Tree<Chore> week, bool isTight, string affinity = "none")
    {
        var ours = await RunAsync(await SitesWeek.StartAsync(options, isTight, isPatient: false, affinity), week);
        _pieces += week.Walk().Sum(line => line.Tree.Value.Grains * line.Tree.Value.Pieces);
        if (ours.Count == 0) return null; // whatever plain Orleans does

        var plain = await RunAsync(new PlainWeek(), week);
        Finding[] faults = [.. ours.Where(fault => WeekRun.IsDay(fault.Key) || !plain.ContainsKey(fault.Key))
            .OrderBy(fault => fault.Key).Select(fault => fault.Value)];
        _excused += ours.Count - faults.Length;
        var pass = isTight ? ", with a tenth of the bounds" : affinity == "none" ? "" : $", with Strong:Affinity={affinity}";
        return faults is [] ? null : new(faults[0].Kind + pass, Describe(faults));
    }

    private async Task<IReadOnlyDictionary<string, Finding>> RunAsync(IWeekVenue venue, Tree<Chore> week)
    {
        await using (venue) return await new WeekRun(venue, options.Patience).RunAsync(week);
    }
}
