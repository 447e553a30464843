using ActiveActive;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;
using Orleans.Runtime;
using Shop.Contracts;
// These types and their order are the stored format: changing them needs a new schema version.
using ProductFields = ActiveActive.Crdts.Fields<
    ActiveActive.Crdts.LastWriterWinsRegister<string, ActiveActive.Crdts.TextCodec>,
    ActiveActive.Crdts.LastWriterWinsRegister<long, ActiveActive.Crdts.Int64Codec>>;

namespace Shop.Grains;

/// <summary>One product, in both sites.</summary>
/// <remarks>Reentrant, so it can be read at any time. Changes run one at a time: each also writes the catalogue.</remarks>
[GrainType("shop.product"), Reentrant]
internal sealed class ProductGrain(
    [ReplicatedState("product", FieldNames = ["name", "price"])] IReplicatedState<ProductFields> product, IGrainContext context,
    IGrainFactory grains)
    : IGrainBase, IProductGrain, IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);

    public IGrainContext GrainContext => context;

    private string Sku => this.GetPrimaryKeyString();

    private ICatalogueGrain Catalogue => grains.GetGrain<ICatalogueGrain>(ICatalogueGrain.Key);

    public Task<Product?> Get(CancellationToken cancellationToken) => Task.FromResult(ToProduct());

    public async Task<Product> Put(ProductDetails details, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", Sku);
        ShopRules.Check(details);
        await _turn.WaitAsync(cancellationToken);
        try
        {
            // List first: a full catalogue rejects the product, and a crash in between leaves a SKU without a product, which readers skip,
            // rather than a product nobody can find. List again on each change, so that the SKU, like the product, survives a concurrent
            // removal in the other site.
            if (ToProduct() is not { } now || new ProductDetails(now.Name, now.PriceCents) != details)
                await ListAsync(cancellationToken);
            await product.ChangeAsync(
                (fields, m) => fields.Put(m, details), Operation.Of(operation, "put", details.Name, details.PriceCents), cancellationToken);
            return ToProduct()!;
        }
        finally
        {
            _turn.Release();
        }
    }

    public async Task Remove(OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", Sku);
        await _turn.WaitAsync(cancellationToken);
        try
        {
            await product.ChangeAsync((fields, m) => fields.Remove(m, Sku), Operation.Of(operation, "remove"), cancellationToken);
            // A concurrent write from the other site may have kept it.
            if (ToProduct() is null) await UnlistAsync();
            if (ToProduct() is not null) await Catalogue.Add(Sku, CancellationToken.None);
        }
        finally
        {
            _turn.Release();
        }
    }

    public Task<bool> IsRemoved(CancellationToken cancellationToken) => Task.FromResult(product.Value.IsRemoved());

    public void Dispose() => _turn.Dispose();

    private async Task ListAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Catalogue.Add(Sku, cancellationToken);
        }
        catch (SiteUnavailableException error)
        {
            // Passed on as it is, another grain's refusal would count as unknown. Nothing has happened yet, so the other site may serve.
            throw new SiteUnavailableException($"product '{Sku}' was not changed: {error.Message}");
        }
    }

    private async Task UnlistAsync()
    {
        try
        {
            await Catalogue.Remove(Sku, CancellationToken.None);
        }
        catch (ActiveActiveException error)
        {
            throw new OutcomeUnknownException(
                $"product '{Sku}' is removed, and may still take a place in the catalogue: {error.Message} Remove it again under the same "
                + "operation id.");
        }
    }

    private Product? ToProduct() => product.Value.ToProduct(Sku, (long)product.Version);
}

/// <summary>
/// The product logic. Name and price merge independently, last writer wins. Without a price there is no product: a removal clears the price
/// and leaves the name to show that one existed.
/// </summary>
internal static class ProductChanges
{
    /// <summary>
    /// Assigns only the details that differ from this site's, so an unchanged detail does not undo the other site's change to it.
    /// </summary>
    public static ProductFields Put(this ProductFields product, MutationContext mutation, ProductDetails details)
    {
        var (name, price) = (Assign(product.First, mutation, details.Name), Assign(product.Second, mutation, details.PriceCents));
        // The price must also survive a removal concurrent with the new name. Rewritten with its old stamp, it loses to any newer one.
        if (!name.IsEmpty && price.IsEmpty && product.Second.TryGet(out var now))
            price = product.Second.Assign(mutation, now.Stamp, now.Value);
        return new(name, price);
    }

    /// <summary>Removes the product.</summary>
    /// <exception cref="NotFoundException">There is none, as far as this site knows.</exception>
    public static ProductFields Remove(this ProductFields product, MutationContext mutation, string sku) =>
        product.ToProduct(sku, 0) is null
        ? throw new NotFoundException($"There is no product '{sku}'.") : ProductFields.OfSecond(product.Second.Clear(mutation));

    /// <summary>Whether there was a product, and it was removed.</summary>
    public static bool IsRemoved(this ProductFields product) => product.Second.IsEmpty && !product.First.IsEmpty;

    /// <summary>The product as callers see it; null when it was never put, or was removed.</summary>
    public static Product? ToProduct(this ProductFields product, string sku, long version) =>
        product.First.TryGet(out var name) & product.Second.TryGet(out var price)
        ? new Product(sku, name.Value, price.Value, version) : null;

    private static LastWriterWinsRegister<TValue, TCodec> Assign<TValue, TCodec>(
        LastWriterWinsRegister<TValue, TCodec> field, MutationContext mutation, TValue value)
        where TCodec : IValueCodec<TValue> =>
        field.TryGet(out var now) && TCodec.Compare(now.Value, value) == 0
        ? LastWriterWinsRegister<TValue, TCodec>.Empty : field.Assign(mutation, mutation.Stamp, value);
}
