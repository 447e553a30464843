using Orleans;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// One group's reminders, for grains that are not on the group's holder. It has strong state only to be placed on the holder, in whichever
/// site; see <see cref="GroupRemindersGrain.KeyOf"/>.
/// </summary>
/// <remarks>A silo of 0.3.0 skips the optional parameters, and sends none. It could not read a new method.</remarks>
[Alias("aa.IGroupRemindersGrain")]
internal interface IGroupRemindersGrain : IGrainWithStringKey
{
    /// <summary>Sets a reminder for a grain that uses Orleans' own interface.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="name">The reminder.</param>
    /// <param name="dueIn">Delay of the first tick.</param>
    /// <param name="period">Interval between later ticks.</param>
    /// <param name="home">See <see cref="StrongReminder.Home"/>.</param>
    /// <param name="version">See <see cref="StrongReminder.Version"/>.</param>
    [Alias("Set")]
    Task SetAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string home, int? version = null);

    /// <summary>Sets a reminder of <see cref="IStrongReminders"/>.</summary>
    [Alias("Put")]
    Task PutAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string? cron, string? zone);

    /// <summary>Removes a reminder, unless it <see cref="StrongReminder.Outdates"/> that version.</summary>
    [Alias("Remove")]
    Task RemoveAsync(GrainId grain, string name, int? version = null);

    /// <summary>Names of a grain's reminders.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="name">The one name to look for; null for all.</param>
    /// <param name="withVersions">Whether each is a <see cref="StrongGrainReminder.Listed"/> name.</param>
    [Alias("Find")]
    Task<IReadOnlyList<string>> FindAsync(GrainId grain, string? name, bool withVersions = false);
}

/// <inheritdoc cref="IGroupRemindersGrain"/>
[GrainType(Type)]
internal sealed class GroupRemindersGrain(
    [StrongState("place")] IStrongState<GroupRemindersGrain.Nothing> place, StrongReminders reminders) : Grain, IGroupRemindersGrain
{
    private const string Type = "aa.strong-reminders";

    /// <summary>The key of a group's grain: the first key that hashes to the group, since its id is hashed like any other.</summary>
    public static string KeyOf(GroupId group, int groups) => StrongGroups.KeyIn(Type, group, groups);

    /// <inheritdoc/>
    public Task SetAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string home, int? version) =>
        reminders.SetAsync(grain, name, dueIn, period, home, version);

    /// <inheritdoc/>
    public Task PutAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string? cron, string? zone) =>
        cron is null ? reminders.SetAsync(grain, name, dueIn, period) : reminders.ScheduleAsync(grain, name, cron, zone!);

    public Task RemoveAsync(GrainId grain, string name, int? version) => reminders.RemoveAsync(grain, name, version);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(GrainId grain, string? name, bool withVersions)
    {
        var names = await reminders.FindAsync(grain, name, withVersions);
        _ = place.Value; // throws unless this silo may still answer for the group
        return names;
    }

    /// <summary>Nothing is ever written to it.</summary>
    public sealed class Nothing;
}
