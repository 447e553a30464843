using ActiveActive;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;
using Orleans.Runtime;
using Shop.Contracts;
// These types and their order are the stored format: changing them needs a new schema version.
using CartLines = ActiveActive.Crdts.ObservedRemoveMap<string, ActiveActive.Crdts.RemovableCounter, ActiveActive.Crdts.TextCodec>;

namespace Shop.Grains;

/// <summary>A shopper's cart, in both sites.</summary>
/// <remarks>Reentrant: decisions are made inside the write, and concurrent calls share one write.</remarks>
[GrainType("shop.cart"), Reentrant]
internal sealed class CartGrain([ReplicatedState("cart")] IReplicatedState<CartLines> cart, IGrainContext context) : IGrainBase, ICartGrain
{
    public IGrainContext GrainContext => context;

    public Task<Cart> Get(CancellationToken cancellationToken) => Task.FromResult(ToCart());

    public Task<ObservedCart> Observe(CancellationToken cancellationToken) =>
        Task.FromResult(new ObservedCart(ToCart(), Convert.ToBase64String(Observation.Of(cart.Value).Encode())));

    public Task<Cart> Add(CartLine line, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("cart", this.GetPrimaryKeyString());
        KeyText.Check("sku", line?.Sku);
        ShopRules.CheckQuantity("quantity", line!.Quantity, least: 1);
        return ChangeAsync((lines, m) => lines.Add(m, line), Operation.Of(operation, "add", line.Sku, line.Quantity), cancellationToken);
    }

    public Task<Cart> Remove(string sku, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("cart", this.GetPrimaryKeyString());
        KeyText.Check("sku", sku);
        return ChangeAsync((lines, m) => lines.Remove(m, sku), Operation.Of(operation, "remove", sku), cancellationToken);
    }

    public Task<Cart> RemoveObserved(string observation, OperationId operation, CancellationToken cancellationToken)
    {
        var observed = Read(observation);
        return ChangeAsync(
            (_, m) => CartChanges.RemoveObserved(m, observed), Operation.Of(operation, "remove-observed", observation), cancellationToken);
    }

    private static Observation Read(string observation)
    {
        try
        {
            return Observation.Decode(Convert.FromBase64String(observation ?? ""));
        }
        catch (FormatException error)
        {
            throw new InvalidRequestException("observation", $"observation is invalid: {error.Message}");
        }
    }

    private Cart ToCart() => cart.Value.ToCart((long)cart.Version);

    private async Task<Cart> ChangeAsync(
        Func<CartLines, MutationContext, CartLines> change, Operation operation, CancellationToken cancellationToken)
    {
        await cart.ChangeAsync(change, operation, cancellationToken);
        return ToCart();
    }
}

/// <summary>
/// All cart logic. A line is the sum of its additions, each with its own dot: additions from both sites add up, and a removal or an order
/// takes only what it saw, whatever was removed and added in between.
/// </summary>
/// <remarks>Each site enforces the limits on its own view; a merged cart may exceed them until something is removed.</remarks>
internal static class CartChanges
{
    /// <summary>The cart as callers see it.</summary>
    public static Cart ToCart(this CartLines lines, long version)
    {
        var items = new CartLine[lines.Count];
        for (var i = 0; i < items.Length; i++) items[i] = new CartLine(lines.Keys[i], Quantity(lines, lines.Keys[i]));
        return new Cart(items, version);
    }

    /// <summary>Adds to a line.</summary>
    /// <exception cref="ConflictException">The cart is full, or the line would exceed its limit.</exception>
    public static CartLines Add(this CartLines lines, MutationContext mutation, CartLine line)
    {
        if (lines.Count >= ShopLimits.CartLines && !lines.ContainsKey(line.Sku))
            throw new ConflictException(
                $"the cart holds {lines.Count} different SKUs; {ShopLimits.CartLines} is the limit; remove one first.");
        var quantity = Quantity(lines, line.Sku) + (Int128)line.Quantity;
        if (quantity > ShopLimits.Quantity)
            throw new ConflictException($"the cart would hold {quantity} of {line.Sku}; {ShopLimits.Quantity} is the limit.");
        return lines.Update(mutation, line.Sku, (additions, m) => additions.Add(m, line.Quantity));
    }

    /// <summary>Takes out what was observed and nothing that was added since.</summary>
    public static CartLines RemoveObserved(MutationContext mutation, Observation observed)
    {
        mutation.Replace(observed);
        return CartLines.Empty;
    }

    private static long Quantity(CartLines lines, string sku) =>
        lines.TryGet(sku, out var additions) ? (long)Int128.Min(additions.Count, long.MaxValue) : 0;
}
