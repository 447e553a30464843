using System.Collections.Concurrent;

namespace ActiveActive.Tests.Shop;

/// <summary>Reminders that come when a test says so.</summary>
public sealed class VolatileReminders : IStrongReminders
{
    private readonly ConcurrentDictionary<(GrainId Grain, string Name), TaskCompletionSource> _reminders = new();

    /// <summary>Whether a grain has one.</summary>
    public bool Has(IAddressable grain) => _reminders.Keys.Any(r => r.Grain == grain.GetGrainId());

    /// <summary>Completes when the grain has ended the reminders it has now.</summary>
    public Task EndedAsync(IAddressable grain) =>
        Task.WhenAll(_reminders.Where(r => r.Key.Grain == grain.GetGrainId()).Select(r => r.Value.Task)).WaitAsync(LastResort.Limit);

    /// <summary>Lets the reminders of a grain come, as its owner would.</summary>
    public async Task TickAsync(IGrainFactory grains, IAddressable grain)
    {
        foreach (var (id, name) in _reminders.Keys.Where(r => r.Grain == grain.GetGrainId()))
            await grains.GetGrain<IStrongRemindable>(id).ReceiveStrongReminderAsync(name, CancellationToken.None);
    }

    public Task RegisterAsync(IStrongRemindable grain, string name, TimeSpan dueIn, TimeSpan period)
    {
        _reminders.TryAdd((grain.GetGrainId(), name), new(TaskCreationOptions.RunContinuationsAsynchronously));
        return Task.CompletedTask;
    }

    public Task UnregisterAsync(IStrongRemindable grain, string name)
    {
        if (_reminders.TryRemove((grain.GetGrainId(), name), out var ended)) ended.TrySetResult();
        return Task.CompletedTask;
    }
}
