using ActiveActive;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;
using Orleans.Runtime;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Views of one product, counted by both sites.</summary>
/// <remarks>Reentrant: concurrent calls share one write.</remarks>
[GrainType("shop.product-views"), Reentrant]
internal sealed class ProductViewsGrain(
    [ReplicatedState("views")] IReplicatedState<GrowOnlyCounter> views, IGrainContext context) : IGrainBase, IProductViewsGrain
{
    public IGrainContext GrainContext => context;

    public Task<long> Get(CancellationToken cancellationToken) => Task.FromResult(Count());

    public async Task<long> Increment(OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", this.GetPrimaryKeyString());
        await views.ChangeAsync((count, m) => count.Increment(m), Operation.Of(operation, "increment"), cancellationToken);
        return Count();
    }

    private long Count() => (long)Int128.Min(views.Value.Count, long.MaxValue);
}
