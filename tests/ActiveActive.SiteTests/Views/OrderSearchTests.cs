using ActiveActive.Client.Commands;
using ActiveActive.Tests.Doctor;
using ActiveActive.Tests.Gateway;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Views;

/// <summary>V1: <c>client shop orders</c>, through a gateway.</summary>
public sealed class OrderSearchTests
{
    [Fact]
    public async Task Orders_OfAProduct_AreListedInPages()
    {
        await using var shop = await Examined.StartAsync(silo => silo.AddShopGrains());
        foreach (var (order, sku) in new[] { ("order-1", "tea"), ("order-2", "milk"), ("order-3", "tea") })
        {
            await shop.Sites.A.Grains.GetGrain<IStockGrain>(sku).Set(10);
            await shop.Sites.A.Grains.GetGrain<ICartGrain>(order).Add(new CartLine(sku, 1));
            await shop.Sites.SettledAsync();
            await Answer.SendAsync(shop.Gateway.Public, "POST", "/shop/orders", $$"""{"orderId":"{{order}}","cart":"{{order}}"}""");
        }

        foreach (var site in new[] { shop.Sites.A, shop.Sites.B })
            await site.Grains.GetGrain<IOrderSearchGrain>("tea").Find(1, null, TimeSpan.Zero);
        var first = await ListAsync(shop, "tea", "--limit", "1");
        var second = await ListAsync(shop, "tea", "--limit", "1", "--after", first[1].Split(' ')[^1]);

        Assert.Equal(["order-1", "order-3"], new[] { first[0], second[0] }.Order(StringComparer.Ordinal));
        Assert.DoesNotContain("--after", second[1], StringComparison.Ordinal);
        Assert.Equal("no orders", (await ListAsync(shop, "' OR true--"))[0]);
        Assert.Contains("the page before", string.Concat(await ListAsync(shop, "tea", "--after", "x")), StringComparison.Ordinal);
    }

    private static async Task<string[]> ListAsync(Examined shop, params string[] arguments)
    {
        using var output = new StringWriter();
        await ClientProgram.RunAsync(
            ["shop", "orders", .. arguments, "--gateway", $"{shop.Gateway.Public.BaseAddress}", "--timeout", "180"], output, output,
            _ => null, TestContext.Current.CancellationToken);
        return $"{output}".Split('\n', StringSplitOptions.TrimEntries);
    }
}
