using System.Collections.Immutable;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Operator.Regrouping;

/// <summary>Takes the tables of reminders apart, and makes new ones in the groups of their grains.</summary>
internal sealed class RegroupedReminders(Func<GrainId, int> groupOf)
{
    private readonly JsonStrongStateCodec _codec = new();
    private readonly Dictionary<string, StrongReminder> _reminders = [];
    private readonly HashSet<string> _removed = [];
    private ImmutableHashSet<string>? _imported;

    public static bool Has(string cell) =>
        cell.StartsWith(ReminderTable.CellOf(0), StringComparison.Ordinal) && !cell.Contains('|', StringComparison.Ordinal);

    /// <exception cref="ConflictException">They cannot be regrouped.</exception>
    public void Take(CellSet group)
    {
        var index = Read<ReminderIndex>(group, ReminderIndex.Cell);
        // A new group could only repeat the import, which brings back what was unregistered since, or skip it.
        if (!(_imported ??= index.Imported ?? []).SetEquals(index.Imported ?? []))
            throw new ConflictException("only some groups had imported their reminders: run all sites for a minute, and back up again.");
        _removed.UnionWith(index.Removed ?? []);
        // Of two copies the earlier table's counts, as at a holder.
        for (var table = 0; table <= index.Last; table++)
            foreach (var (key, reminder) in Read<ReminderTable>(group, ReminderTable.CellOf(table)).Reminders)
                _reminders.TryAdd(key, reminder);
    }

    public IEnumerable<MadeCell> MakeCells(int groups)
    {
        var (reminders, removed) = (_reminders.ToLookup(one => GroupOf(one.Key)), _removed.ToLookup(GroupOf));
        for (var group = 0; group < groups; group++)
        {
            var places = new ReminderPlaces(GroupReminders.TableBytes);
            var tables = reminders[group].ToLookup(one => places.Enter(one.Key, isOfFirstRelease: false));
            foreach (var table in tables)
                yield return new(group, ReminderTable.CellOf(table.Key), _codec.Encode(new ReminderTable().With(table)));
            var index = new ReminderIndex { Last = tables.Count, Imported = _imported, Removed = [.. removed[group]] };
            // An application with a codec of its own could not read even an empty one.
            if (index is not { Last: 0, Imported.IsEmpty: true, Removed.IsEmpty: true })
                yield return new(group, ReminderIndex.Cell, _codec.Encode(index));
        }
    }

    private int GroupOf(string key) => groupOf(ReminderTable.Read(key).Grain);

    private T Read<T>(CellSet group, string cell) where T : new()
    {
        try
        {
            return group.StateOf(cell) is { IsEmpty: false } stored ? _codec.Decode<T>(stored) : new();
        }
        catch (FormatException error)
        {
            throw new ConflictException($"its reminders are damaged, or of the application's own IStrongStateCodec: {error.Message}");
        }
    }
}
