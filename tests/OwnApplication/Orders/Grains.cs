using Orleans.EventSourcing;

namespace Orders;

[GenerateSerializer]
public sealed class EntrySet
{
    [Id(0)]
    public HashSet<string> Entries { get; set; } = [];

    public void Apply(EntryChange change) => _ = change.IsAdded ? Entries.Add(change.Entry) : Entries.Remove(change.Entry);
}

[GenerateSerializer]
public sealed record EntryChange([property: Id(0)] string Entry, [property: Id(1)] bool IsAdded);

public sealed class Basket([PersistentState("basket")] IPersistentState<EntrySet> basket) : Grain, IBasket
{
    public Task Add(string entry)
    {
        basket.State.Entries.Add(entry);
        return basket.WriteStateAsync();
    }

    public Task Remove(string entry)
    {
        basket.State.Entries.Remove(entry);
        return basket.State.Entries.Count == 0 ? basket.ClearStateAsync() : basket.WriteStateAsync();
    }

    public Task<string[]> Read() => Task.FromResult(basket.State.Entries.ToArray());
}

public sealed class History : JournaledGrain<EntrySet, EntryChange>, IHistory
{
    public Task Add(string entry) => Record(new(entry, IsAdded: true));

    public Task Remove(string entry) => Record(new(entry, IsAdded: false));

    public Task<string[]> Read() => Task.FromResult(State.Entries.ToArray());

    private Task Record(EntryChange change)
    {
        RaiseEvent(change);
        return ConfirmEvents();
    }
}

public sealed class Deadlines : Grain, IDeadlines, IRemindable
{
    public Task Add(string entry) => this.RegisterOrUpdateReminder(entry, TimeSpan.FromDays(1), TimeSpan.FromDays(1));

    public async Task Remove(string entry)
    {
        if (await this.GetReminder(entry) is { } reminder) await this.UnregisterReminder(reminder);
    }

    public async Task<string[]> Read() => [.. (await this.GetReminders()).Select(reminder => reminder.ReminderName)];

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}

public sealed class About(Prices prices) : Grain, IAbout
{
    public Task<string> Read() => Task.FromResult($"release 1 in {prices.Currency}");
}

/// <summary>Filled by a start-up task, from a setting of the application's own.</summary>
public sealed class Prices
{
    public string? Currency { get; private set; }

    public Task LoadAsync(string? currency) => Task.FromResult(Currency = currency);
}
