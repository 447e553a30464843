using System.Collections.Concurrent;

namespace ActiveActive.Tests.Strong;

[Alias("test.IAlarmGrain")]
public interface IAlarmGrain : IGrainWithStringKey
{
    [Alias("Set")]
    Task SetAsync(TimeSpan dueIn, TimeSpan period);

    [Alias("Clear")]
    Task ClearAsync();
}

/// <summary>Tells where and when its reminder came.</summary>
public sealed class AlarmGrain(
    [StrongState("alarm")] IStrongState<Tally> state, IStrongReminders reminders, ISiteIdentity site)
    : Grain, IAlarmGrain, IStrongRemindable
{
    /// <summary>Ticks by key of the grain: the site, and the term of ownership.</summary>
    public static ConcurrentQueue<(string Key, SiteId Site, long Epoch)> Ticks { get; } = [];

    /// <summary>Whether a key's reminder throws.</summary>
    public static ConcurrentDictionary<string, bool> Throws { get; } = new();

    public Task SetAsync(TimeSpan dueIn, TimeSpan period) => reminders.RegisterAsync(this, "alarm", dueIn, period);

    public Task ClearAsync() => reminders.UnregisterAsync(this, "alarm");

    public Task ReceiveStrongReminderAsync(string reminder, CancellationToken cancellationToken)
    {
        Ticks.Enqueue((this.GetPrimaryKeyString(), site.Site, state.Token.Epoch));
        return Throws.ContainsKey(this.GetPrimaryKeyString()) ? throw new InvalidOperationException("as asked for") : Task.CompletedTask;
    }
}
