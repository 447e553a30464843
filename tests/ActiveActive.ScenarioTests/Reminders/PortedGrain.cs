using System.Collections.Concurrent;
using ActiveActive.Tests.Strong;

namespace ActiveActive.Tests.Reminders;

/// <summary>A grain that uses Orleans' own reminders.</summary>
[Alias("test.IPortedGrain")]
public interface IPortedGrain : IGrainWithStringKey
{
    [Alias("Set")]
    Task<string> SetAsync(string name, TimeSpan dueIn, TimeSpan period);

    [Alias("Names")]
    Task<string> NamesAsync(string asked);

    [Alias("Clear")]
    Task ClearAsync(string name);
}

/// <summary>One tick of a ported grain.</summary>
public sealed record PortedTick(string Key, string Name, SiteId Site, TickStatus Status);

/// <summary>Written for plain Orleans: no strong state, an activation in each site.</summary>
public class PortedGrain(ISiteIdentity site) : Grain, IPortedGrain, IRemindable
{
    public static ConcurrentQueue<PortedTick> Ticks { get; } = [];

    public async Task<string> SetAsync(string name, TimeSpan dueIn, TimeSpan period) =>
        (await this.RegisterOrUpdateReminder(name, dueIn, period)).ReminderName;

    public async Task<string> NamesAsync(string asked) =>
        $"{string.Join(' ', (await this.GetReminders()).Select(r => r.ReminderName).Order())}; "
        + $"{(await this.GetReminder(asked))?.ReminderName}";

    public async Task ClearAsync(string name) => await this.UnregisterReminder((await this.GetReminder(name))!);

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        Ticks.Enqueue(new(this.GetPrimaryKeyString(), reminderName, site.Site, status));
        return Task.CompletedTask;
    }
}

/// <summary>The same with strong state: it has one owner.</summary>
public sealed class PortedStrongGrain([StrongState("ported")] IStrongState<Tally> state, ISiteIdentity site) : PortedGrain(site)
{
    public long Epoch => state.Token.Epoch;
}
