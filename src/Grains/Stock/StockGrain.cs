using ActiveActive;
using Orleans.Runtime;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Stock of one product, owned by one site at a time.</summary>
/// <remarks>Every decision is made inside its write, so concurrent calls for one SKU become one write. The epoch is read there too: by the
/// time a write completes, ownership may be gone. Expiry needs no timer: each call evaluates the stock as of now, and the next write stores
/// that.</remarks>
[GrainType("shop.stock")]
internal sealed class StockGrain(
    [StrongState("stock")] IStrongState<StockState> stock, IGrainContext context, ISiteIdentity site, TimeProvider time)
    : IGrainBase, IStockGrain, IOpenReservationsGrain
{
    public IGrainContext GrainContext => context;

    private long Epoch => stock.Token.Epoch;

    public Task<StockLevel?> Get(CancellationToken cancellationToken) => Task.FromResult(Now(stock.Value).ToLevel(site.Site, Epoch));

    public Task<OpenReservation[]> List(CancellationToken cancellationToken) => Task.FromResult(Now(stock.Value).Open());

    public Task<StockLevel> Set(long onHand, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", this.GetPrimaryKeyString());
        ShopRules.CheckQuantity("onHand", onHand, least: 0);
        return stock.ChangeAsync(
            state =>
            {
                var next = Now(state).Set(onHand);
                return (next, next.ToLevel(site.Site, Epoch)!);
            },
            Operation.Of(operation, "set", onHand), cancellationToken);
    }

    public Task<ReservationResult> Reserve(string reservationId, long quantity, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", this.GetPrimaryKeyString());
        KeyText.Check("reservationId", reservationId);
        ShopRules.CheckQuantity("quantity", quantity, least: 1);
        var life = ReservationLife.Seconds;
        return stock.ChangeAsync(
            stored =>
            {
                var state = Now(stored);
                var next = life is { } seconds
                    ? state.Reserve(reservationId, quantity, time.GetUtcNow().AddSeconds(seconds)) : state.Reserve(reservationId, quantity);
                return (next, new ReservationResult(
                    reservationId, quantity, Created: !ReferenceEquals(next, state), next.ToLevel(site.Site, Epoch)!));
            },
            default, cancellationToken);
    }

    public Task<ReleaseResult> Release(string reservationId, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", this.GetPrimaryKeyString());
        KeyText.Check("reservationId", reservationId);
        return stock.ChangeAsync(
            state =>
            {
                var (next, known) = Now(state).Release(reservationId);
                return (next, new ReleaseResult(known, next.ToLevel(site.Site, Epoch)));
            },
            default, cancellationToken);
    }

    public Task<StockLevel> ReleaseListed(string handle, bool force, CancellationToken cancellationToken)
    {
        KeyText.Check("handle", handle);
        return stock.ChangeAsync(
            state =>
            {
                var next = Now(state).ReleaseListed(handle, force);
                return (next, next.ToLevel(site.Site, Epoch)!);
            },
            default, cancellationToken);
    }

    public Task Settle(string reservationId, CancellationToken cancellationToken)
    {
        KeyText.Check("reservationId", reservationId);
        return stock.ChangeAsync(state => Now(state).Settle(reservationId), cancellationToken: cancellationToken);
    }

    private StockState Now(StockState stored) => stored.At(time.GetUtcNow());
}
