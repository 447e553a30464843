using System.Collections.Immutable;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Some of the reminders of one group. Immutable.</summary>
/// <remarks>Fields added to <see cref="StrongReminder"/> later are omitted when unset, and preserved by code that does not know them. So
/// the schema stays that of the first release, whose silos keep using the first table.</remarks>
[StateSchema(2)]
internal sealed record ReminderTable
{
    /// <summary>Between a grain's id and a reminder's name; in neither of them.</summary>
    private const char Separator = '\u001f';

    /// <summary>By <see cref="Key"/>.</summary>
    public ImmutableDictionary<string, StrongReminder> Reminders { get; init; } = ImmutableDictionary<string, StrongReminder>.Empty;

    /// <summary>Name of the cell of a group's table, from 0.</summary>
    public static string CellOf(int table) => table == 0 ? "aa.reminders" : $"aa.reminders.{table}";

    public static string Key(GrainId grain, string name) => $"{grain}{Separator}{name}";

    public static (GrainId Grain, string Name) Read(string key)
    {
        var at = key.LastIndexOf(Separator);
        return (GrainId.Parse(key[..at]), key[(at + 1)..]);
    }

    public ReminderTable With(string key, StrongReminder reminder) => this with { Reminders = Reminders.SetItem(key, reminder) };

    public ReminderTable With(IEnumerable<KeyValuePair<string, StrongReminder>> reminders) =>
        this with { Reminders = Reminders.SetItems(reminders) };

    public ReminderTable Without(params IEnumerable<string> keys) =>
        Reminders.RemoveRange(keys) is var rest && ReferenceEquals(rest, Reminders) ? this : this with { Reminders = rest };
}

/// <summary>Index of a group's tables beyond the first. Immutable.</summary>
internal sealed record ReminderIndex
{
    public const string Cell = "aa.reminders.index";

    /// <summary>The last table that was ever begun; 0 when there is only the first.</summary>
    public int Last { get; init; }

    /// <summary>When silos of this version first saw that the first table is too large, in Unix milliseconds.</summary>
    public long? CrowdedSince { get; init; }
}
