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
