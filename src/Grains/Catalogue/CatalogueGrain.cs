using ActiveActive;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;
using Orleans.Runtime;
using Shop.Contracts;
// These types and their order are the stored format: changing them needs a new schema version.
using TextSet = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace Shop.Grains;

/// <summary>The catalogue, in both sites.</summary>
/// <remarks>Reentrant: decisions are made inside the write, and concurrent calls share one write.</remarks>
[GrainType("shop.catalogue"), Reentrant]
internal sealed class CatalogueGrain(
    [ReplicatedState("catalogue")] IReplicatedState<TextSet> catalogue, IGrainContext context) : IGrainBase, ICatalogueGrain
{
    private (TextSet Of, string[] Skus)? _listed;

    public IGrainContext GrainContext => context;

    public Task<IReadOnlyList<string>> List(CancellationToken cancellationToken)
    {
        var skus = catalogue.Value;
        if (_listed is not { } listed || !ReferenceEquals(listed.Of, skus)) _listed = listed = (skus, skus.Items.ToArray());
        return Task.FromResult<IReadOnlyList<string>>(listed.Skus);
    }

    public Task Add(string sku, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", sku);
        return catalogue.ChangeAsync((skus, m) => skus.Register(m, sku), cancellationToken: cancellationToken);
    }

    public Task Remove(string sku, CancellationToken cancellationToken)
    {
        KeyText.Check("sku", sku);
        return catalogue.ChangeAsync((skus, m) => skus.Remove(m, sku), cancellationToken: cancellationToken);
    }
}

/// <summary>The decisions about the catalogue.</summary>
internal static class CatalogueChanges
{
    /// <summary>Registers a SKU. An existing one is rewritten, so that it survives a concurrent removal.</summary>
    /// <exception cref="ConflictException">The catalogue is full, as far as this site knows.</exception>
    public static TextSet Register(this TextSet skus, MutationContext mutation, string sku)
    {
        if (skus.Items.Count >= ShopLimits.CatalogueSize && !skus.Contains(sku))
            throw new ConflictException(
                $"the catalogue holds {skus.Items.Count} products; {ShopLimits.CatalogueSize} is the limit; remove one first.");
        return skus.Add(mutation, sku);
    }
}
