using ActiveActive.Arbitration;
using ActiveActive.Client.Commands;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Transactions;
using Microsoft.Extensions.Options;
using Shop.Contracts;

namespace ActiveActive.Tests.Outbox;

/// <summary>S18 through a gateway: <c>client outbox</c>, and the shop's best sellers.</summary>
public sealed class OutboxCommandTests(CreditRouteTests.Shop shop) : IClassFixture<CreditRouteTests.Shop>
{
    [Fact]
    public async Task ParkedEvents_ListedDroppedAndReplayed_TheRestArrives()
    {
        await Until.TrueAsync("format 2", () => shop.Site.Services.GetRequiredService<IOutbox>().IsAvailable);
        shop.Site.Services.GetRequiredService<IOptions<StrongStateOptions>>().Value.ParkEventsAfter = TimeSpan.Zero;
        var (grains, name) = (shop.Site.Grains, "test.outbox.moved/[red]a&b");
        var (from, to) = (grains.Ledger("changed", "p"), grains.GetGrain<ILedger>(GrainId.Parse(name)));
        to.Break();
        foreach (var line in new[] { "one", "two" }) await from.AddAsync(line, to);
        var parked = await Backlogs.ParkedAsync(grains, to);

        await ExpectAsync(0, "events waiting: 2", "list", "--subscriber", name);
        await ExpectAsync(0, "[red]a&b", "list");
        await ExpectAsync(0, "FormatException: broken", "list", "--json");
        await ExpectAsync(2, "drop takes --id or --subscriber", "drop");
        await ExpectAsync(1, "events dropped: 0", "drop", "--subscriber", "nobody");
        await ExpectAsync(1, "only parked backlogs count", "replay", "--subscriber", nameof(MovedLedger));
        await ExpectAsync(1, "--id takes the 'first'", "drop", "--id", "foo");
        await ExpectAsync(0, "events dropped: 1", "drop", "--id", parked.First);
        await Backlogs.ParkedAsync(grains, to);
        to.Mend();
        await ExpectAsync(0, "events resumed: 1", "replay");

        Assert.Equal("two", await to.UpToAsync("two"));
    }

    [Fact]
    public async Task Orders_PlacedTwiceWithoutAnyHub_CountOnceAmongTheBestSellers()
    {
        await Until.TrueAsync("format 2", () => shop.Site.Services.GetRequiredService<IOutbox>().IsAvailable);
        var (grains, began) = (shop.Site.Grains, Today());
        await grains.GetGrain<IStockGrain>("tea").Set(10);

        // The stock does not suffice for the last.
        foreach (var order in new[] { "o1", "o1", "o2", "o3" })
        {
            await grains.GetGrain<ICartGrain>(order).Add(new CartLine("tea", 4));
            await Answer.SendAsync(shop.Gateway.Public, "POST", "/shop/orders", $$"""{"orderId":"{{order}}","cart":"{{order}}"}""");
        }

        await Until.AnswerAsync("all events to be taken", () => grains.GetGrain<IOutboxGrain>(0).ListAsync(), left => left.Events == 0);
        var best = await grains.GetGrain<IBestSellersGrain>(IBestSellersGrain.Key).Get();
        Assert.True(best is [("tea", 8)] || Today() != began, $"expected 8 of tea, got {string.Join(", ", best)}");

        static DateTime Today() => TimeProvider.System.GetUtcNow().UtcDateTime.Date;
    }

    private async Task ExpectAsync(int code, string text, params string[] command)
    {
        using var output = new StringWriter();
        var key = Path.Combine(shop.Gateway.Folder, "admin.key");
        var ended = await ClientProgram.RunAsync(
            ["outbox", .. command, "--admin", $"{shop.Gateway.Admin.BaseAddress}", "--key-file", key, "--timeout", "180"], output, output,
            _ => null, TestContext.Current.CancellationToken);
        Assert.True(
            ended == code && $"{output}".Contains(text, StringComparison.Ordinal), $"expected {code} and '{text}', got {ended}: {output}");
    }
}
