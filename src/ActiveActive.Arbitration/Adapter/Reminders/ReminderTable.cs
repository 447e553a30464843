using System.Collections.Immutable;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Some of the reminders of one group. Immutable.</summary>
/// <remarks>Fields added to <see cref="StrongReminder"/> later are omitted when unset, and preserved by code that does not know them. So
/// the schema stays that of the first release, whose silos keep using the first table.</remarks>
[StateSchema(2)]
internal sealed record ReminderTable
{
    /// <summary>Of a reminder set through Orleans' interface. Its SQL tables allow 150 characters, and Azure's keys 1024.</summary>
    public const int MaxNameLength = 1024;

    /// <summary>Between a grain's id and a reminder's name; in neither of them.</summary>
    public const char Separator = '\u001f';

    /// <summary>By <see cref="Key"/>.</summary>
    public ImmutableDictionary<string, StrongReminder> Reminders { get; init; } = ImmutableDictionary<string, StrongReminder>.Empty;

    /// <summary>Name of the cell of a group's table, from 0.</summary>
    public static string CellOf(int table) => table == 0 ? "aa.reminders" : $"aa.reminders.{table}";

    public static bool CanHold(string? name) => name is { Length: > 0 and <= MaxNameLength } && !name.Contains(Separator);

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

/// <summary>Index of a group's tables beyond the first, and how far its <see cref="ReminderImport"/> is. Immutable.</summary>
internal sealed record ReminderIndex
{
    public const string Cell = "aa.reminders.index";

    /// <summary>The last table that was ever begun; 0 when there is only the first.</summary>
    public int Last { get; init; }

    /// <summary>When silos of this version first saw that the first table is too large, in Unix milliseconds.</summary>
    public long? CrowdedSince { get; init; }

    /// <summary>Whose rows have been imported, each as <c>site/grain type</c>.</summary>
    public ImmutableHashSet<string>? Imported { get; init; }

    /// <summary>Keys that were unregistered while their import was pending, and that it must not bring back.</summary>
    public ImmutableHashSet<string>? Removed { get; init; }

    public bool HasImported(SiteId site, string type) => Imported?.Contains($"{site}/{type}") == true;

    public ReminderIndex WithImported(IEnumerable<SiteId> sites, string[] types, bool isComplete) => this with
    {
        Imported = (Imported ?? []).Union(sites.SelectMany(site => types.Select(type => $"{site}/{type}"))),
        // A newer version of the application may have noted keys of other types.
        Removed = isComplete
            ? Removed?.Except(Removed.Where(key => types.Contains(SharedReminders.TypeOf(ReminderTable.Read(key).Grain.Type)))) : Removed,
    };

    public ReminderIndex WithRemoved(string key) => this with { Removed = (Removed ?? []).Add(key) };
}
