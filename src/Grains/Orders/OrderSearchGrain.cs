using ActiveActive;
using Orleans.Concurrency;
using Orleans.Runtime;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Asks the site's view of the orders.</summary>
[GrainType("shop.order-search"), Reentrant, SiteLocal]
internal sealed class OrderSearchGrain(IStateView<OrderState> orders, IGrainContext context) : IGrainBase, IOrderSearchGrain
{
    public IGrainContext GrainContext => context;

    public async Task<FoundOrders> Find(int limit, string? after, TimeSpan? maxStaleness, CancellationToken cancellationToken)
    {
        var sku = this.GetPrimaryKeyString();
        var page = await orders.FindAsync<IOrderGrain>(
            order => order.Lines.Any(line => line.Sku == sku), new() { Limit = limit, After = after, MaxStaleness = maxStaleness },
            cancellationToken);
        return new(
            page.Grains.Select(order => order.GetPrimaryKeyString()).ToArray(), page.Next,
            (long)Math.Ceiling(page.Staleness.TotalMilliseconds));
    }
}
