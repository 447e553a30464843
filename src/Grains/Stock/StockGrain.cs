using ActiveActive;
using Orleans.Runtime;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Stock of one product, owned by one site at a time.</summary>
/// <remarks>Every decision is made inside its write, so concurrent calls for one SKU become one write. The epoch is read there too: by the
/// time a write completes, ownership may be gone. Expiry needs no timer: the first call that sees it stores it before
/// it answers, because the next owner's clock may be behind.</remarks>
[GrainType("shop.stock")]
internal sealed class StockGrain(
    [StrongState("stock")] IStrongState<StockState> stock, IGrainContext context, ISiteIdentity site, TimeProvider time)
    : IGrainBase, IStockGrain, IOpenReservationsGrain
{
    public IGrainContext GrainContext => context;

    private long Epoch => stock.Token.Epoch;

    public async Task<StockLevel?> Get(CancellationToken cancellationToken)
    {
        await ExpireAsync(cancellationToken);
        return stock.Value.ToLevel(site.Site, Epoch);
    }

    public async Task<OpenReservation[]> List(CancellationToken cancellationToken)
    {
        await ExpireAsync(cancellationToken);
        return stock.Value.Open();
    }

    public Task<StockLevel> Set(long onHand, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", this.GetPrimaryKeyString());
        ShopRules.CheckQuantity("onHand", onHand, least: 0);
        return ChangeAsync(
            state =>
            {
                var next = state.Set(onHand);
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
        return ChangeAsync(
            state =>
            {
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
        return ChangeAsync(
            state =>
            {
                var (next, known) = state.Release(reservationId);
                return (next, new ReleaseResult(known, next.ToLevel(site.Site, Epoch)));
            },
            default, cancellationToken);
    }

    public Task<StockLevel> ReleaseListed(string handle, bool force, CancellationToken cancellationToken)
    {
        KeyText.Check("handle", handle);
        return ChangeAsync(
            state =>
            {
                var next = state.ReleaseListed(handle, force);
                return (next, next.ToLevel(site.Site, Epoch)!);
            },
            default, cancellationToken);
    }

    public Task Settle(string reservationId, CancellationToken cancellationToken)
    {
        KeyText.Check("reservationId", reservationId);
        return ChangeAsync(state => (state.Settle(reservationId), true), default, cancellationToken);
    }

    /// <remarks>Expiry is a write of its own: a change that is refused because of it stores nothing.</remarks>
    private async Task<TResult> ChangeAsync<TResult>(
        Func<StockState, (StockState, TResult)> change, Operation operation, CancellationToken cancellationToken)
    {
        var now = await ExpireAsync(cancellationToken);
        return await stock.ChangeAsync(state => change(state.At(now)), operation, cancellationToken);
    }

    /// <returns>The time up to which every expiry is stored.</returns>
    private async ValueTask<DateTimeOffset> ExpireAsync(CancellationToken cancellationToken)
    {
        var (now, stored) = (time.GetUtcNow(), stock.Value);
        if (stored.At(now).Version != stored.Version) await stock.ChangeAsync(state => state.At(now), default, cancellationToken);
        return now;
    }
}
