using ActiveActive.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Simulation.Year;

/// <summary>Strong state that lives for a while, with a reminder.</summary>
[Alias("year.IOrder")]
public interface IOrder : IGrainWithStringKey
{
    /// <summary>Creates its state and its reminder.</summary>
    [Alias("Place")]
    Task PlaceAsync();

    /// <summary>Writes a second state.</summary>
    [Alias("Confirm")]
    Task ConfirmAsync(OperationId id);

    /// <summary>Clears its states, and removes its reminder.</summary>
    [Alias("Close")]
    Task CloseAsync(OperationId id);
}

/// <summary>A number in a state that lives for ever.</summary>
[Alias("year.ISum")]
public interface ISum : IGrainWithStringKey
{
    /// <summary>Adds one.</summary>
    [Alias("Add")]
    Task AddAsync(OperationId id);

    /// <summary>The sum.</summary>
    [ReadOnly, Alias("Read")]
    Task<long> ReadAsync();
}

/// <summary>A strong number, with a daily reminder.</summary>
[Alias("year.IAccount")]
public interface IAccount : ISum
{
    /// <summary>Registers the reminder.</summary>
    [Alias("Open")]
    Task OpenAsync();

    /// <summary>Adds within a transaction.</summary>
    [Alias("Move"), Transaction(TransactionOption.Join)]
    Task MoveAsync(long amount);
}

/// <summary>A replicated number.</summary>
[Alias("year.IViews")]
public interface IViews : ISum;

/// <summary>Replicated state with entries that come and go.</summary>
[Alias("year.ICart")]
public interface ICart : IGrainWithStringKey
{
    /// <summary>Adds an item, and takes another out if it is there.</summary>
    [Alias("Swap")]
    Task SwapAsync(string item, string former, OperationId id);

    /// <summary>Clears the state.</summary>
    [Alias("Clear")]
    Task ClearAsync(OperationId id);
}

/// <summary>The state of an order or an account.</summary>
public sealed class Amount
{
    /// <summary>Its only member.</summary>
    public long Value { get; set; }
}

/// <summary>The state of a cart.</summary>
public sealed class Items
{
    /// <summary>Quantities by item.</summary>
    [LatestWins]
    public Dictionary<string, int> Quantities { get; set; } = [];
}

[GrainType(Type)]
internal sealed class Order(
    [StrongState("order")] IPersistentState<Amount> order, [StrongState("receipt")] IStrongState<Amount> receipt,
    IStrongReminders reminders) : Grain, IOrder, IStrongRemindable
{
    public const string Type = "year.order";

    public async Task PlaceAsync()
    {
        order.State.Value = 1;
        await order.WriteStateAsync();
        await reminders.RegisterAsync(this, "chase", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
    }

    public Task ConfirmAsync(OperationId id) => receipt.UpdateAsync(now => ++now.Value, id);

    public async Task CloseAsync(OperationId id)
    {
        await reminders.UnregisterAsync(this, "chase");
        await order.ClearStateAsync();
        await receipt.ClearAsync(id);
    }

    public Task ReceiveStrongReminderAsync(string reminder, CancellationToken cancellationToken) => Task.CompletedTask;
}

[GrainType(Type)]
internal sealed class Account([StrongState("balance")] IStrongState<Amount> balance, IStrongReminders reminders)
    : Grain, IAccount, IStrongRemindable
{
    public const string Type = "year.account";

    public Task OpenAsync() => reminders.RegisterAsync(this, "interest", TimeSpan.FromDays(1), TimeSpan.FromDays(1));

    public Task AddAsync(OperationId id) => balance.UpdateAsync(now => ++now.Value, id);

    public Task MoveAsync(long amount) => balance.UpdateAsync(now => now.Value += amount);

    public Task<long> ReadAsync() => balance.ReadAsync(now => now.Value);

    public Task ReceiveStrongReminderAsync(string reminder, CancellationToken cancellationToken) => Task.CompletedTask;
}

[GrainType(Type)]
internal sealed class Views([ReplicatedState("views")] IReplicatedState<Crdts.GrowOnlyCounter> views) : Grain, IViews
{
    public const string Type = "year.views";

    public Task AddAsync(OperationId id) => views.ChangeAsync((now, m) => now.Increment(m), id);

    public Task<long> ReadAsync() => Task.FromResult((long)views.Value.Count);
}

[GrainType(Type)]
internal sealed class Cart([ReplicatedState("cart")] IReplicatedState<Items> cart) : Grain, ICart
{
    public const string Type = "year.cart";

    public Task SwapAsync(string item, string former, OperationId id) => cart.ChangeAsync(
        now =>
        {
            now.Quantities.Remove(former);
            now.Quantities[item] = 1;
        },
        id);

    public Task ClearAsync(OperationId id) => cart.ClearAsync(id);
}
