using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>
/// G8 at rest: a site's gateways and silos all return what its store holds. The sites may hold the same bytes while one of them keeps
/// serving stale values from a grain's memory, which comparing stores cannot detect.
/// </summary>
public static class AnswersStored
{
    /// <summary>Checks.</summary>
    /// <param name="answers">The answers of all sources, read once memory from before the last change has expired.</param>
    /// <returns>One sentence per differing or missing answer; empty if the check passes.</returns>
    public static IReadOnlyList<string> Check(IReadOnlyCollection<SiteAnswer> answers)
    {
        ArgumentNullException.ThrowIfNull(answers);
        return [.. answers.GroupBy(a => (a.Site, a.Key)).SelectMany(Compare)];
    }

    private static IEnumerable<string> Compare(IGrouping<(string Site, string Key), SiteAnswer> answers)
    {
        var (site, key) = answers.Key;
        if (answers.FirstOrDefault(a => a.Source == SiteAnswer.Store && HasAnswered(a)) is not { } stored)
        {
            yield return $"{site} {key}: what the store holds was not read.";
            yield break;
        }

        foreach (var answer in answers.Where(a => a.Source != SiteAnswer.Store))
        {
            if (!HasAnswered(answer)) yield return $"{site} {key}: {answer.Source} did not answer.";
            else if (Difference(stored, answer) is { } difference) yield return $"{site} {key}: {answer.Source} answers {difference}.";
        }
    }

    private static bool HasAnswered(SiteAnswer answer) => answer.Items is not null || answer.Number is not null;

    private static string? Difference(SiteAnswer stored, SiteAnswer answer)
    {
        var (held, shown) = (stored.Items ?? [], answer.Items ?? []);
        if (held.Except(shown, StringComparer.Ordinal).ToArray() is { Length: > 0 } missing)
            return $"without {List(missing)}, at version {answer.Version}; the store has it, at {stored.Version}";
        if (shown.Except(held, StringComparer.Ordinal).ToArray() is { Length: > 0 } more)
            return $"with {List(more)}, at version {answer.Version}; the store no longer has it, at {stored.Version}";
        if (stored.Number != answer.Number)
            return $"{answer.Number}, at version {answer.Version}; the store has {stored.Number}, at {stored.Version}";
        return stored.Version != answer.Version ? $"at version {answer.Version}; the store is at {stored.Version}" : null;
    }

    private static string List(string[] items) =>
        $"'{string.Join("', '", items.Take(5))}'{(items.Length > 5 ? $" and {items.Length - 5} more" : "")}";
}
