using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// Holds stores against the <see cref="CellHistory"/>. I11: every store has exactly the cells and unexpired results of one history, up to
/// its log. I12: in the recorded set, that history has everything acknowledged. I13: no full copy where changes would do.
/// </summary>
internal sealed class CellInvariants(StrongSimulation simulation)
{
    private readonly CellHistory[] _histories = [.. Enumerable.Range(0, simulation.Options.Groups).Select(_ => new CellHistory())];
    private long _expiredUpTo = -1;

    /// <summary>How often each thing of interest has happened.</summary>
    public Dictionary<CellEvent, int> Counts { get; } = [];

    public CellHistory History(GroupId group) => _histories[group.Value];

    public void Count(CellEvent what) => Counts[what] = Counts.GetValueOrDefault(what) + 1;

    public void OnExpiring(long upTo) => _expiredUpTo = Math.Max(_expiredUpTo, upTo);

    public void OnAcknowledged(GroupHolder holder, LogEntry entry)
    {
        var history = History(holder.Group);
        var (write, before) = (history.Of(entry), history.Acknowledged);
        if (holder.Epoch < history.ForcedAt || before.Follows(write)) return;
        if (!write.Follows(before)) throw new InvariantBrokenException($"I12 {holder.Group}: {entry.Operation} forks the history");
        history.Acknowledged = write;
    }

    public void CheckMember(SimulatedStore store, GroupId group)
    {
        var history = History(group);
        if (!history.EndOf(store.Log(group).Copy()).Follows(history.Acknowledged))
            throw new InvariantBrokenException(
                $"I12 {group}: place {history.Acknowledged.Place} was acknowledged and is not in {store.Member}");
    }

    public void CheckContent(SimulatedStore store, GroupId group)
    {
        var (history, log, stored) = (History(group), store.Log(group).Copy(), store.Group(group).Current);
        var (trimmed, end) = (history.BaseOf(log), history.EndOf(log));
        if (!end.Follows(trimmed) || log.Entries.Any(entry => end.At(entry.Sequence) != history.Of(entry)))
            throw Broken("its log mixes two histories");
        foreach (var name in trimmed.Cells.Keys.Union(stored.Cells.Keys).Order(StringComparer.Ordinal))
        {
            var cell = stored.Cells.GetValueOrDefault(name) ?? StoredCell.None(name);
            // A copy in format 1 may bring a cell that is ahead of the log's base.
            var expected = (cell.Place > log.Base ? end.At(cell.Place) : trimmed).Cells.GetValueOrDefault(name);
            if ((Difference(cell, expected) ?? (cell.Place > log.Base ? null : ResultsDifference(cell, expected))) is { } difference)
                throw Broken(difference);
        }

        var found = 0;
        for (var write = trimmed; write is not null; write = write.Before)
        {
            if (write.Record is not var (key, at, value)) continue;
            if (stored.Records.TryGetValue(key, out var record) && record.Value.Span.SequenceEqual(value)) found++;
            else if (at > _expiredUpTo) throw Broken($"the record of place {write.Place} is missing");
        }

        if (found != stored.Records.Count) throw Broken("it has a record of another history");

        InvariantBrokenException Broken(string what) => new($"I11 {group}: {store.Member} at base {log.Base}: {what}");
    }

    /// <returns>Null if the cell can be read, and has the state of that write.</returns>
    public static string? Difference(StoredCell cell, CellWrite? expected)
    {
        expected ??= CellWrite.Root;
        if (cell.Place != expected.Place && (cell.Place > 0 || expected.State.Length > 0))
            return $"{cell.Name} is of place {cell.Place}, and was last {(expected.State.Length > 0 ? "written" : "deleted")} "
                + $"at {expected.Place}";
        try
        {
            return cell.Whole().State.Span.SequenceEqual(expected.State) ? null : $"{cell.Name} has another state than at {cell.Place}";
        }
        catch (FormatException error)
        {
            return $"{cell.Name} cannot be read: {error.Message}";
        }
    }

    /// <summary>Where a store stands, if changes alone can bring it up to date in a history that goes on from there.</summary>
    public CellWrite? SoundBase(SimulatedStore store, GroupId group) =>
        History(group).BaseOf(store.Log(group).Copy()) is { IsFormatTwo: true } trimmed && !store.HasLost(group)
        && store.Group(group).Standing.IsFormatTwo && store.Group(group).Current.Cells.Values.All(cell => cell.Place <= trimmed.Place)
            ? trimmed : null;

    public void OnFullCopy(GroupId group, CellWrite? joiner, CellWrite holder, CellStanding source)
    {
        if (joiner is null) return;
        if (!holder.Follows(joiner)) Count(CellEvent.FullCopyAfterFork);
        else if (simulation.MostGraves < int.MaxValue && source.Horizon > joiner.Place) Count(CellEvent.FullCopyPastHorizon);
        else throw new InvariantBrokenException($"I13 {group}: a store that is sound at {joiner.Place} gets a full copy from {source}");
    }

    private string? ResultsDifference(StoredCell cell, CellWrite? expected)
    {
        var (stored, found) = (cell.Results.ToDictionary(), 0);
        foreach (var (operation, at, value) in expected?.Results ?? [])
        {
            if (stored.TryGetValue(operation, out var result) && result.Span.SequenceEqual(value)) found++;
            else if (at > _expiredUpTo) return $"{cell.Name} lacks the result of {operation}";
        }

        return found == stored.Count ? null : $"{cell.Name} has a result that it should not have";
    }
}

/// <summary>What schedules with cells are meant to reach.</summary>
public enum CellEvent
{
    /// <summary>A state was written as a patch.</summary>
    Patch,

    /// <summary>A state was deleted.</summary>
    Deletion,

    /// <summary>A copy in format 1 was installed.</summary>
    CopyInFormatOne,

    /// <summary>A copy of changes alone was begun.</summary>
    CopyOfChanges,

    /// <summary>A full copy was begun.</summary>
    FullCopy,

    /// <summary>The reason was that the store had another history.</summary>
    FullCopyAfterFork,

    /// <summary>The reason was that deletions were forgotten.</summary>
    FullCopyPastHorizon,

    /// <summary>A later attempt went on with a copy.</summary>
    ResumedCopy,

    /// <summary>A later holder went on with a copy.</summary>
    InheritedCopy,

    /// <summary>A cell travelled in several parts.</summary>
    SplitCell,

    /// <summary>An operator forced a takeover.</summary>
    ForcedTakeOver,
}
