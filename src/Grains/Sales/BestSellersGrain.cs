using ActiveActive;
using Orleans.Concurrency;
using Orleans.Runtime;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Adds up the tallies, and the orders that were confirmed before there was an outbox, at most once a second.</summary>
[GrainType("shop.best-sellers"), Reentrant, SiteLocal]
internal sealed class BestSellersGrain(
    ShopStreams streams, IGrainFactory grains, TimeProvider time, IGrainContext context, IOutbox? outbox = null)
    : IGrainBase, IBestSellersGrain
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private Task<IReadOnlyList<SoldProduct>>? _list;
    private long _askedAt;

    public IGrainContext GrainContext => context;

    private bool HasTallies => outbox?.IsAvailable == true;

    public Task<IReadOnlyList<SoldProduct>> Get(CancellationToken cancellationToken)
    {
        if (streams.Providers.Count == 0 && !HasTallies)
            throw new NotFoundException("no best sellers are kept: they need strong state in format 2, or Streams:Hub.");
        if (_list is null || _list.IsFaulted || (_list.IsCompleted && time.GetElapsedTime(_askedAt) > MaxAge))
            (_list, _askedAt) = (AskAsync(), time.GetTimestamp());
        return _list.WaitAsync(cancellationToken);
    }

    private async Task<IReadOnlyList<SoldProduct>> AskAsync()
    {
        var today = DateOnly.FromDateTime(time.GetUtcNow().UtcDateTime);
        var shares = await Task.WhenAll(ConfirmedOrders.Keys.Select(key => grains.GetGrain<ISalesGrain>(key).Of(today))
            .Concat(Enumerable.Range(0, HasTallies ? TallyGrain.Shares : 0).Select(key => grains.GetGrain<ITallyGrain>(key).Of(today))));
        return
        [
            .. shares.SelectMany(share => share).GroupBy(sold => sold.Key, sold => sold.Value, StringComparer.Ordinal)
                .Select(sku => new SoldProduct(sku.Key, sku.Sum())).OrderByDescending(p => p.Sold)
                .ThenBy(p => p.Sku, StringComparer.Ordinal)
                .Take(ShopLimits.BestSellers),
        ];
    }
}
