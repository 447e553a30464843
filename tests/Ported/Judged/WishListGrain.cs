using ActiveActive;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace Ported;

/// <summary>A list of wishes in both sites whose every call chaos records.</summary>
[Alias("ported.IWishListGrain")]
public interface IWishListGrain : IGrainWithStringKey
{
    /// <summary>The wishes.</summary>
    [Alias("Get"), ReadOnly]
    Task<WishList> Get();

    /// <summary>Adds one.</summary>
    [Alias("Add")]
    Task<WishList> Add(string wish, OperationId id);

    /// <summary>Removes one, as far as this site has seen it added.</summary>
    [Alias("Remove")]
    Task<WishList> Remove(string wish, OperationId id);
}

/// <summary>Answer of <see cref="IWishListGrain"/>.</summary>
/// <param name="Items">The wishes.</param>
/// <param name="Version">Grows with every change.</param>
[GenerateSerializer, Immutable, Alias("ported.WishList")]
public sealed record WishList([property: Id(0)] IReadOnlyList<string> Items, [property: Id(1)] long Version);

/// <inheritdoc cref="IWishListGrain"/>
[GrainType("ported.wish-list")]
public sealed class WishListGrain([ReplicatedState("wishes")] IReplicatedState<AddWinsSet<string, TextCodec>> wishes)
    : Grain, IWishListGrain
{
    /// <inheritdoc/>
    public Task<WishList> Get() => Task.FromResult(new WishList([.. wishes.Value.Items], (long)wishes.Version));

    /// <inheritdoc/>
    public async Task<WishList> Add(string wish, OperationId id)
    {
        await wishes.ChangeAsync((set, m) => set.Add(m, wish), id);
        return await Get();
    }

    /// <inheritdoc/>
    public async Task<WishList> Remove(string wish, OperationId id)
    {
        await wishes.ChangeAsync((set, m) => set.Remove(m, wish), id);
        return await Get();
    }
}
