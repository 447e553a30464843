using Orleans;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// One group's reminders, for grains that are not on the group's holder. It has strong state only to be placed on the holder, in whichever
/// site; see <see cref="GroupRemindersGrain.KeyOf"/>.
/// </summary>
[Alias("aa.IGroupRemindersGrain")]
internal interface IGroupRemindersGrain : IGrainWithStringKey
{
    /// <summary>Sets a reminder for a grain that uses Orleans' own interface.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="name">The reminder.</param>
    /// <param name="dueIn">Delay of the first tick.</param>
    /// <param name="period">Interval between later ticks.</param>
    /// <param name="home">See <see cref="StrongReminder.Home"/>.</param>
    [Alias("Set")]
    Task SetAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string home);

    /// <summary>Sets a reminder of <see cref="IStrongReminders"/>.</summary>
    [Alias("Put")]
    Task PutAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string? cron, string? zone);

    /// <summary>Removes a reminder.</summary>
    [Alias("Remove")]
    Task RemoveAsync(GrainId grain, string name);

    /// <summary>Names of a grain's reminders.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="name">The one name to look for; null for all.</param>
    [Alias("Find")]
    Task<IReadOnlyList<string>> FindAsync(GrainId grain, string? name);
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
    public Task SetAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string home) =>
        reminders.SetAsync(grain, name, dueIn, period, home);

    /// <inheritdoc/>
    public Task PutAsync(GrainId grain, string name, TimeSpan dueIn, TimeSpan period, string? cron, string? zone) =>
        cron is null ? reminders.SetAsync(grain, name, dueIn, period) : reminders.ScheduleAsync(grain, name, cron, zone!);

    public Task RemoveAsync(GrainId grain, string name) => reminders.RemoveAsync(grain, name);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(GrainId grain, string? name)
    {
        var names = await reminders.FindAsync(grain, name);
        _ = place.Value; // throws unless this silo may still answer for the group
        return names;
    }

    /// <summary>Nothing is ever written to it.</summary>
    public sealed class Nothing;
}
