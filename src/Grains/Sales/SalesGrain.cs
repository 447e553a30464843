using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActiveActive;
using Orleans.Concurrency;
using Orleans.Runtime;
using Orleans.Streams;
using Orleans.Streams.Core;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Sales in one shard of the orders. Key: its stream's key.</summary>
[Alias("shop.ISalesGrain")]
internal interface ISalesGrain : IGrainWithStringKey
{
    /// <summary>Units sold on a day, by SKU.</summary>
    [ReadOnly, Alias("Of")]
    Task<Dictionary<string, long>> Of(DateOnly day);
}

/// <summary>
/// Counts the confirmed orders of one stream; each site does so independently. An ordinary Orleans grain, with site-local state and
/// Orleans' own stream provider, which delivers at least once unless a subscriber is away too long.
/// </summary>
[GrainType("shop.sales"), ImplicitStreamSubscription(ConfirmedOrders.Namespace), SiteLocal]
internal sealed class SalesGrain(
    [PersistentState("sales")] IPersistentState<SalesState> sales, TimeProvider time, IGrainContext context)
    : IGrainBase, ISalesGrain, IStreamSubscriptionObserver, IAsyncObserver<OrderConfirmed>
{
    private bool _isUnsure;

    public IGrainContext GrainContext => context;

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<OrderConfirmed>().ResumeAsync(this);

    public Task<Dictionary<string, long>> Of(DateOnly day) => Task.FromResult(sales.State.Of(day));

    public async Task OnNextAsync(OrderConfirmed item, StreamSequenceToken? token = null)
    {
        // A failed write may or may not have been stored.
        if (_isUnsure) await sales.ReadStateAsync();
        _isUnsure = true;
        if (sales.State.Count(item, DateOnly.FromDateTime(time.GetUtcNow().UtcDateTime))) await sales.WriteStateAsync();
        _isUnsure = false;
    }

    /// <summary>Failed events are redelivered.</summary>
    public Task OnErrorAsync(Exception ex) => Task.CompletedTask;
}

/// <summary>Today's and yesterday's sales and their orders, so that a redelivered order is not counted twice.</summary>
[StateSchema(1)]
internal sealed class SalesState
{
    /// <summary>Enough to tell the orders of two days apart, however many there are.</summary>
    private const int DigestBytes = 12;

    /// <summary>The days, by their date.</summary>
    public Dictionary<string, SalesOfADay> Days { get; set; } = [];

    /// <summary>Units sold on a day, by SKU.</summary>
    public Dictionary<string, long> Of(DateOnly day) => Days.TryGetValue(Name(day), out var found) ? new(found.Sold) : [];

    /// <summary>Counts an order.</summary>
    /// <param name="order">The order; may be a duplicate.</param>
    /// <param name="today">Today; days before yesterday are dropped.</param>
    /// <returns>Whether that changed anything.</returns>
    public bool Count(OrderConfirmed order, DateOnly today)
    {
        var oldest = today.AddDays(-1);
        var id = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(order.OrderId)).AsSpan(0, DigestBytes));
        // If republished after midnight, it has a different day.
        if (order.Day < oldest || Days.Values.Any(d => d.Orders.Contains(id))) return false;
        foreach (var over in Days.Keys.Where(d => string.CompareOrdinal(d, Name(oldest)) < 0).ToArray()) Days.Remove(over);
        if (!Days.TryGetValue(Name(order.Day), out var day)) Days[Name(order.Day)] = day = new();
        day.Orders.Add(id);
        foreach (var line in order.Lines) day.Sold[line.Sku] = day.Sold.GetValueOrDefault(line.Sku) + line.Quantity;
        return true;
    }

    private static string Name(DateOnly day) => day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}

/// <summary>What was sold on one day.</summary>
internal sealed class SalesOfADay
{
    /// <summary>Units by SKU.</summary>
    public Dictionary<string, long> Sold { get; set; } = [];

    /// <summary>Digests of the ids of the orders that are counted.</summary>
    public HashSet<string> Orders { get; set; } = [];
}
