namespace ActiveActive.Simulation.Events;

/// <summary>An event.</summary>
/// <param name="Publisher">Sends one at a time.</param>
/// <param name="Number">Rises with each of that publisher's.</param>
[GenerateSerializer, Immutable, Alias("sim.events.Numbered")]
public readonly record struct Numbered([property: Id(0)] int Publisher, [property: Id(1)] int Number);

/// <summary>Finds lost, doubled, reordered and invented events.</summary>
public static class EventChecker
{
    /// <param name="sent">What the publisher of each was told.</param>
    /// <param name="received">What one receiver has, in its order.</param>
    /// <param name="mayRepeat">Whether it was promised only at least once.</param>
    /// <returns>Null if there are none.</returns>
    public static string? FindAnomaly(IReadOnlyDictionary<Numbered, CallOutcome> sent, IEnumerable<Numbered> received, bool mayRepeat)
    {
        var (seen, highest) = (new HashSet<Numbered>(), new Dictionary<int, int>());
        foreach (var one in received)
        {
            if (!sent.TryGetValue(one, out var outcome) || outcome == CallOutcome.NotApplied) return $"invented: {one}";
            if (!seen.Add(one))
            {
                if (mayRepeat) continue;
                return $"doubled: {one}";
            }

            // One without an answer may still be on its way when the next is sent.
            var before = highest.GetValueOrDefault(one.Publisher, -1);
            if (outcome == CallOutcome.Applied && one.Number < before) return $"reordered: {one} after {before}";
            highest[one.Publisher] = Math.Max(before, one.Number);
        }

        return sent.Where(one => one.Value == CallOutcome.Applied && !seen.Contains(one.Key)).Select(one => $"lost: {one.Key}").Min();
    }
}
