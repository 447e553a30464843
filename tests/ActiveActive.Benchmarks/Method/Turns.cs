namespace ActiveActive.Benchmarks.Method;

/// <summary>Decides in which order variants run, and for how many rounds.</summary>
internal static class Turns
{
    private const double ControlTolerance = 0.03;

    /// <summary>Whether the baseline over itself is so far from 1 that no ratio of the run means anything.</summary>
    public static bool IsVoid(Interval control) => Math.Abs(control.Mean - 1) > ControlTolerance;

    /// <summary>
    /// Whether another round is due. A few often miss the control by chance alone, so a run that would be void goes on, to four times as
    /// many. That favours no variant, since only the baseline decides.
    /// </summary>
    /// <param name="done">How many there have been.</param>
    /// <param name="rounds">How many at least.</param>
    /// <param name="control">The baseline over itself, in each of them.</param>
    public static bool GoOn(int done, int rounds, IReadOnlyList<double> control) =>
        done < rounds || done % 2 == 1 || (done < 4 * rounds && IsVoid(Interval.Of(control)));

    /// <summary>Each order is drawn anew, and mirrored in the next round (ABBA), so that the machine's drift falls on all alike.</summary>
    /// <param name="variants">How many take turns.</param>
    /// <param name="rounds">How many at least: see <see cref="GoOn"/>.</param>
    /// <param name="control">The baseline over itself. The caller adds each round's.</param>
    /// <param name="chance">Draws the orders.</param>
    public static IEnumerable<int[]> Of(int variants, int rounds, IReadOnlyList<double> control, Random chance)
    {
        for (var done = 0; GoOn(done, rounds, control); done += 2)
        {
            int[] order = [.. Enumerable.Range(0, variants)];
            chance.Shuffle(order);
            yield return order;
            yield return [.. Enumerable.Reverse(order)];
        }
    }
}
