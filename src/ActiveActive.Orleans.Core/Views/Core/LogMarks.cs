using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <summary>
/// Where the logs of a store in sync ended at some recent times. A view has every write up to such a time once it shows all of those
/// entries. Not thread-safe.
/// </summary>
internal sealed class LogMarks
{
    private const int Most = 32;

    private List<(DateTimeOffset At, IReadOnlyList<GroupHead> Heads)> _marks = [];

    /// <summary>Without room it drops every second: a view that lags needs the oldest, which may also never be reached.</summary>
    public void Add(DateTimeOffset at, IReadOnlyList<GroupHead> heads)
    {
        if (_marks.Count == Most) _marks = [.. _marks.Where((_, i) => i % 2 == 0)];
        _marks.Add((at, heads));
    }

    /// <param name="heads">As they were before the changes were read.</param>
    /// <param name="undecided">States that a transaction has prepared, and may have committed at any time since.</param>
    /// <returns>The latest time that the view has reached now; null for none.</returns>
    public DateTimeOffset? Reach(IReadOnlyList<GroupHead> heads, IEnumerable<(int Group, long Place)> undecided)
    {
        var prepared = undecided.ToLookup(state => state.Group, state => state.Place - 1);
        var shown = heads.ToDictionary(head => (head.Group, head.Life), head => prepared[head.Group].Append(head.Shown).Min());
        var index = _marks.FindLastIndex(mark => mark.Heads.All(then => shown.GetValueOrDefault((then.Group, then.Life), -1) >= then.Last));
        if (index < 0) return null;
        var at = _marks[index].At;
        _marks.RemoveRange(0, index + 1);
        return at;
    }
}
