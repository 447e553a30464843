using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>
/// Decides whether a recorded history is linearizable (Herlihy and Wing 1990), key by key, using the search of Wing and Gong (1993) with
/// Lowe's memoization of visited configurations (2017).
/// </summary>
/// <remarks>
/// <para>An operation of unknown outcome never returns: it may have taken effect at any time after its invocation, or not at all. Unknown
/// reads carry no information and are omitted. So are operations known not applied: any effect they had is then unexplained.</para>
/// <para>Two operations are ordered only when one returned strictly before the other was invoked; equal timestamps count as
/// overlapping.</para>
/// </remarks>
public static class LinearizabilityChecker
{
    /// <summary>Configurations visited per key before giving up, by default: about a gigabyte at worst.</summary>
    public const long DefaultBudget = 2_000_000;

    /// <summary>Judges a history.</summary>
    /// <param name="history">Operations of any keys, in any order.</param>
    /// <param name="model">The sequential specification of each key.</param>
    /// <param name="budget">Configurations per key before the verdict is <see cref="LinearizabilityVerdict.Undecided"/>.</param>
    /// <exception cref="ArgumentException">An operation returns before it was invoked, or the model has no such operation.</exception>
    public static LinearizabilityReport Check<TState>(
        IEnumerable<RecordedOperation> history, ISequentialModel<TState> model, long budget = DefaultBudget)
        where TState : IEquatable<TState>
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(budget);
        var keys = history.GroupBy(o => o.Key, StringComparer.Ordinal)
            .Select(group => new LinearizabilitySearch<TState>(group.Key, group, model, budget).Run())
            .OrderBy(report => report.Verdict switch
            {
                LinearizabilityVerdict.NotLinearizable => 0,
                LinearizabilityVerdict.Undecided => 1,
                _ => 2,
            })
            .ThenBy(report => report.Key, StringComparer.Ordinal)
            .ToArray();
        return new(keys.Length == 0 ? LinearizabilityVerdict.Linearizable : keys[0].Verdict, keys);
    }
}

/// <summary>The verdict on a whole history.</summary>
/// <param name="Verdict">Not linearizable if any key is not; otherwise undecided if any key is; otherwise linearizable.</param>
/// <param name="Keys">The judgement per key, worst first.</param>
public sealed record LinearizabilityReport(LinearizabilityVerdict Verdict, IReadOnlyList<KeyReport> Keys)
{
    /// <summary>One line per key that is not linearizable or undecided; empty if the check passes.</summary>
    public string Explanation =>
        string.Join(Environment.NewLine,
            Keys.Where(k => k.Verdict != LinearizabilityVerdict.Linearizable).Select(k => $"{k.Key}: {k.Verdict}. {k.Explanation}"));
}

/// <summary>The verdict on one key's history.</summary>
/// <param name="Key">The key.</param>
/// <param name="Verdict">The verdict.</param>
/// <param name="Operations">How many operations took part; unknown reads and operations known not applied do not.</param>
/// <param name="Configurations">How many pairs of linearized operations and state were visited.</param>
/// <param name="Explanation">If not linearizable: the operation that blocked every order, and the states it was tried in, at the farthest
/// point reached.</param>
public sealed record KeyReport(string Key, LinearizabilityVerdict Verdict, int Operations, long Configurations, string Explanation);
