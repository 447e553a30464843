using ActiveActive.Crdts;
using ActiveActive.Tests.Gateway;
using Shop.Contracts;
using Shop.Grains;
using CartLines = ActiveActive.Crdts.ObservedRemoveMap<string, ActiveActive.Crdts.RemovableCounter, ActiveActive.Crdts.TextCodec>;
using ProductFields = ActiveActive.Crdts.Fields<
    ActiveActive.Crdts.LastWriterWinsRegister<string, ActiveActive.Crdts.TextCodec>,
    ActiveActive.Crdts.LastWriterWinsRegister<long, ActiveActive.Crdts.Int64Codec>>;
using TextSet = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Shop;

/// <summary>
/// G1, G2, G3: the shop in two sites that write without each other and exchange what they wrote. Each state also keeps its stored form.
/// </summary>
[Collection<OnShopGateway>]
public sealed class ReplicatedShopTests(ShopGateway gateway)
{
    private static readonly GrainLife A = new(SiteId.Parse("a"), "i1", 1);

    private IGrainFactory Here => gateway.Sites[0].Grains;

    private IGrainFactory There => gateway.Sites[1].Grains;

    /// <summary>
    /// Bytes as first stored. They stay readable for good; to capture a state that is new here, run the test with an empty text: it prints
    /// what is written.
    /// </summary>
    public static TheoryData<string, byte[], string> Captured { get; } = new()
    {
        { "cart", Causal<CartLines>.Empty.Mutate(A, (c, m) => c.Add(m, new CartLine("tea", 2))).State.Encode(),
            "0101016102693101010100010374656101000104" },
        { "product", Causal<ProductFields>.Empty.Mutate(
            A, (p, m) => p.Put(m, new ProductDetails("Tea", 250)), new HlcTimestamp(7, 1)).State.Encode(),
            "01010161026931010101010100010701035465610100020701F403" },
        { "views", Causal<GrowOnlyCounter>.Empty.Mutate(A, (v, m) => v.Increment(m)).State.Encode(), "010101610269310101010001000102" },
        { "catalogue", Causal<TextSet>.Empty.Mutate(A, (s, m) => s.Register(m, "tea")).State.Encode(),
            "01010161026931010101000103746561010001" },
    };

    [Theory]
    [MemberData(nameof(Captured))]
    public void State_CapturedBytes_AreReadAndWrittenTheSame(string name, byte[] written, string captured)
    {
        Assert.True(captured == Convert.ToHexString(written),
            $"{name}: written today as {Convert.ToHexString(written)}, captured as {captured}");
        var bytes = Convert.FromHexString(captured);
        Assert.Equal(bytes, name switch
        {
            "cart" => Causal<CartLines>.Decode(bytes).Encode(),
            "product" => Causal<ProductFields>.Decode(bytes).Encode(),
            "views" => Causal<GrowOnlyCounter>.Decode(bytes).Encode(),
            _ => Causal<TextSet>.Decode(bytes).Encode(),
        });
    }

    [Fact]
    public async Task Cart_EditedInBothSites_AddsUpAndLosesNothing()
    {
        var key = gateway.NewKey("cart");
        await Here.GetGrain<ICartGrain>(key).Add(new CartLine("tea", 2));
        await There.GetGrain<ICartGrain>(key).Add(new CartLine("tea", 3));
        await ExchangeAsync(key);
        await Here.GetGrain<ICartGrain>(key).Remove("tea");
        await There.GetGrain<ICartGrain>(key).Add(new CartLine("tea", 4));

        await ExchangeAsync(key);

        var (here, there) = (await Here.GetGrain<ICartGrain>(key).Get(), await There.GetGrain<ICartGrain>(key).Get());
        Assert.Equal([new CartLine("tea", 4)], here.Items);
        Assert.Equal((here.Items[0], here.Version), (Assert.Single(there.Items), there.Version));
    }

    [Fact]
    public async Task Order_PlacedHereWhileThereIsAdded_TakesOnlyWhatItSaw()
    {
        var (key, sku) = (gateway.NewKey("cart"), gateway.NewKey("sku"));
        await Here.GetGrain<IStockGrain>(sku).Set(10);
        await Here.GetGrain<ICartGrain>(key).Add(new CartLine(sku, 2));
        await ExchangeAsync(key);
        await There.GetGrain<ICartGrain>(key).Add(new CartLine(sku, 3));

        var orderKey = gateway.NewKey("order");
        var order = await Here.PlaceAsync(orderKey, key);
        await gateway.Sites[0].Reminders.EndedAsync(Here.GetGrain<IOrderGrain>(orderKey));
        await ExchangeAsync(key);

        Assert.Equal(2, Assert.Single(order.Order.Lines).Quantity);
        Assert.Equal([new CartLine(sku, 3)], (await Here.GetGrain<ICartGrain>(key).Get()).Items);
        Assert.Equal([new CartLine(sku, 3)], (await There.GetGrain<ICartGrain>(key).Get()).Items);
    }

    [Fact]
    public async Task Cart_EmptiedInTheOtherSiteBeforeItArrivesThere_TakesExactlyWhatWasSeen()
    {
        var key = gateway.NewKey("cart");
        await Here.GetGrain<ICartGrain>(key).Add(new CartLine("tea", 2));
        var seen = await Here.GetGrain<ICartGrain>(key).Observe();
        await Here.GetGrain<ICartGrain>(key).Add(new CartLine("tea", 1));

        await There.GetGrain<ICartGrain>(key).RemoveObserved(seen.Observation, OperationId.Parse("o1"));
        await There.GetGrain<ICartGrain>(key).RemoveObserved(seen.Observation, OperationId.Parse("o1"));
        await ExchangeAsync(key);

        Assert.Equal([new CartLine("tea", 1)], (await There.GetGrain<ICartGrain>(key).Get()).Items);
        Assert.Equal([new CartLine("tea", 1)], (await Here.GetGrain<ICartGrain>(key).Get()).Items);
        await Assert.ThrowsAsync<InvalidRequestException>(() => Here.GetGrain<ICartGrain>(key).RemoveObserved("no observation", default));
    }

    [Fact]
    public async Task Product_PutInBothSites_IsOneProductListedOnce()
    {
        var sku = gateway.NewKey("sku");
        await Here.GetGrain<IProductGrain>(sku).Put(new ProductDetails("Tea", 250));
        await There.GetGrain<IProductGrain>(sku).Put(new ProductDetails("Thé", 300));
        await ExchangeAsync(sku, ICatalogueGrain.Key);

        var (here, there) = (await Here.GetGrain<IProductGrain>(sku).Get(), await There.GetGrain<IProductGrain>(sku).Get());

        Assert.Equal(here, there);
        Assert.Single(await There.GetGrain<ICatalogueGrain>(ICatalogueGrain.Key).List(), s => s == sku);
    }

    [Fact]
    public async Task Product_RemovedInOneSite_IsGoneInBoth()
    {
        var sku = gateway.NewKey("sku");
        await Here.GetGrain<IProductGrain>(sku).Put(new ProductDetails("Tea", 250));
        await ExchangeAsync(sku, ICatalogueGrain.Key);

        await There.GetGrain<IProductGrain>(sku).Remove();
        await ExchangeAsync(sku, ICatalogueGrain.Key);

        foreach (var site in (IGrainFactory[])[Here, There])
        {
            Assert.Null(await site.GetGrain<IProductGrain>(sku).Get());
            Assert.True(await site.GetGrain<IProductGrain>(sku).IsRemoved());
            Assert.DoesNotContain(sku, await site.GetGrain<ICatalogueGrain>(ICatalogueGrain.Key).List());
        }
    }

    [Theory]
    [InlineData("Green tea", 250)]
    [InlineData("Tea", 300)]
    [InlineData("Green tea", 300)]
    public async Task Product_RemovedHereAndChangedThere_StaysWholeAndListed(string name, long price)
    {
        var sku = gateway.NewKey("sku");
        await Here.GetGrain<IProductGrain>(sku).Put(new ProductDetails("Tea", 250));
        await ExchangeAsync(sku, ICatalogueGrain.Key);

        await Here.GetGrain<IProductGrain>(sku).Remove();
        await There.GetGrain<IProductGrain>(sku).Put(new ProductDetails(name, price));
        await ExchangeAsync(sku, ICatalogueGrain.Key);

        foreach (var site in (IGrainFactory[])[Here, There])
        {
            Assert.Equal((name, price), await site.GetGrain<IProductGrain>(sku).Get() is { } p ? (p.Name, p.PriceCents) : default);
            Assert.Contains(sku, await site.GetGrain<ICatalogueGrain>(ICatalogueGrain.Key).List());
        }
    }

    [Fact]
    public void Catalogue_Full_TakesAProductAgainAfterARemoval()
    {
        // Write under many lives and merge: sequential additions would each copy the whole state.
        var full = Enumerable.Range(0, ShopLimits.CatalogueSize).Chunk(100)
            .Select((part, i) => part.Aggregate(Causal<TextSet>.Empty, (c, sku) =>
                c.Mutate(new GrainLife(A.Site, A.Incarnation, (ulong)i + 1), (s, m) => s.Register(m, $"{sku:00000}")).State))
            .Aggregate((one, other) => one.Merge(other));

        Assert.Throws<ConflictException>(() =>
        {
            full.Mutate(A, (s, m) => s.Register(m, "new"));
        });
        Assert.Equal(ShopLimits.CatalogueSize, full.Mutate(A, (s, m) => s.Register(m, "00007")).State.Value.Items.Count);
        var after = full.Mutate(A, (s, m) => s.Remove(m, "00007")).State.Mutate(A, (s, m) => s.Register(m, "new")).State;

        Assert.Equal((true, false), (after.Value.Contains("new"), after.Value.Contains("00007")));
    }

    [Fact]
    public async Task Views_CountedInBothSites_AddUp()
    {
        var sku = gateway.NewKey("sku");
        for (var i = 0; i < 3; i++) await Here.GetGrain<IProductViewsGrain>(sku).Increment();
        await There.GetGrain<IProductViewsGrain>(sku).Increment();

        await ExchangeAsync(sku);
        await ExchangeAsync(sku);

        Assert.Equal((4, 4), (await Here.GetGrain<IProductViewsGrain>(sku).Get(), await There.GetGrain<IProductViewsGrain>(sku).Get()));
    }

    [Fact]
    public async Task Removal_OfWhatIsNotThere_IsRememberedUnderItsId()
    {
        var cart = Here.GetGrain<ICartGrain>(gateway.NewKey("cart"));
        await cart.Remove("tea", OperationId.Parse("remove-1"));
        await cart.Add(new CartLine("tea", 1));

        Assert.Single((await cart.Remove("tea", OperationId.Parse("remove-1"))).Items);
        await Assert.ThrowsAsync<ConflictException>(() => cart.Remove("milk", OperationId.Parse("remove-1")));
    }

    [Fact]
    public async Task Store_DoesNotTellTheState_CallsAreNotAppliedAndTheNextActivationAnswers()
    {
        var key = gateway.NewKey("cart");
        gateway.Sites[0].Replicated.ArmRead("cart", key);

        await Assert.ThrowsAsync<SiteUnavailableException>(() => Here.GetGrain<ICartGrain>(key).Get());

        Assert.Equal([new CartLine("tea", 1)], (await Here.GetGrain<ICartGrain>(key).Add(new CartLine("tea", 1))).Items);
    }

    private async Task ExchangeAsync(params string[] keys)
    {
        await gateway.Sites[0].Replicated.DeliverAsync(There, keys);
        await gateway.Sites[1].Replicated.DeliverAsync(Here, keys);
    }
}
