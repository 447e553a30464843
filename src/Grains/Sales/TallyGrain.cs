using ActiveActive;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Shop.Grains;

/// <summary>Sales in one share of the orders. Key: <see cref="TallyGrain.KeyOf"/>.</summary>
[Alias("shop.ITallyGrain")]
internal interface ITallyGrain : IGrainWithIntegerKey, IOutboxSubscriber<OrderConfirmed>
{
    /// <summary>Units sold on a day, by SKU.</summary>
    [ReadOnly, Alias("Of")]
    Task<Dictionary<string, long>> Of(DateOnly day);
}

/// <summary>Counts the orders that the outbox brings: each exactly once, so it need not remember them.</summary>
[GrainType("shop.tally")]
internal sealed class TallyGrain([StrongState("tally")] IStrongState<Tally> tally, ConfirmedOrders orders, IGrainContext context)
    : IGrainBase, ITallyGrain
{
    public const int Shares = 8;

    public IGrainContext GrainContext => context;

    public static long KeyOf(IGrainContext order) => order.GrainId.GetUniformHashCode() % Shares;

    public Task<Dictionary<string, long>> Of(DateOnly day) => tally.ReadAsync(now => now.Days.GetValueOrDefault(day) ?? []);

    public Task OnEventAsync(OrderConfirmed item, OutboxDelivery delivery) => tally.ChangeAsync(now => now.Count(item, orders.Today));
}

/// <summary>Units sold today and yesterday, by SKU.</summary>
[StateSchema(1)]
internal sealed class Tally
{
    public Dictionary<DateOnly, Dictionary<string, long>> Days { get; set; } = [];

    public void Count(OrderConfirmed order, DateOnly today)
    {
        if (!Days.TryGetValue(order.Day, out var sold)) Days[order.Day] = sold = [];
        foreach (var line in order.Lines) sold[line.Sku] = sold.GetValueOrDefault(line.Sku) + line.Quantity;
        foreach (var over in Days.Keys.Where(day => day < today.AddDays(-1))) Days.Remove(over);
    }
}
