using System.Text;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Security;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Shop;

/// <summary>No reservation ends a product's sale for good.</summary>
[Collection<OnShopGateway>]
public sealed class ReservationTests(ShopGateway shop)
{
    private static readonly DateTimeOffset End = DateTimeOffset.FromUnixTimeSeconds(2_000_000_000);

    [Fact]
    public void Reservation_PastItsEnd_IsGivenBackAndThoseOfOrdersAreNot()
    {
        var stock = new StockState().Set(10).Reserve("held", 4, End).Reserve("order", 1).Reserve("sold", 2, End).Settle("sold");
        Assert.Same(stock, stock.Reserve("held", 4, End.AddDays(1)));
        Assert.Equal(7, stock.At(End).Reserved);

        var later = stock.At(End.AddSeconds(1));

        Assert.Equal((3, stock.Version + 1, null, null), (later.Reserved, later.Version, later.Expiries, later.Ids));
        Assert.Throws<ConflictException>(() => later.Reserve("held", 4, End.AddDays(1)));
    }

    [Fact]
    public void State_CapturedWithAnExpiry_IsReadAndWrittenTheSame()
    {
        const string Captured = "\u0001\u0000\u0001"
            + """{"onHand":10,"version":2,"reserved":4,"reservations":{"gvPpxpXca40bEYGNVwGRng":4},"""
            + """ "ended":"","expiries":{"gvPpxpXca4":2000000000},"ids":{"gvPpxpXca4":"r1"}}""";
        var (codec, text) = (new JsonStrongStateCodec(), Captured.Replace(" ", "", StringComparison.Ordinal));

        Assert.Equal(text, Encoding.UTF8.GetString(codec.Encode(new StockState().Set(10).Reserve("r1", 4, End))));
        Assert.Equal(
            [new OpenReservation("82f3e9c695dc6b8d", "r1", 4, End)], codec.Decode<StockState>(Encoding.UTF8.GetBytes(text)).Open());
    }

    [Theory]
    [InlineData(4)]
    [InlineData(ShopLimits.KeyBytes)]
    public void Reservations_AsManyAsMayBeOpenAndAllExpiring_FitIntoTheDefault(int idLength)
    {
        var stock = new StockState().Set(ShopLimits.Quantity);
        for (var i = 0; i < EndedReservations.Remembered; i++) stock = stock.Release($"ended-{i}").State;
        for (var i = 0; i < ShopLimits.OpenReservations; i++) stock = stock.Reserve($"{i:D4}".PadRight(idLength, '"'), 1000, End);

        Assert.InRange(new JsonStrongStateCodec().Encode(stock).Length, 1, new StrongStateOptions().MaxStateBytes);
        Assert.Equal(0, stock.At(End.AddSeconds(1)).Reserved);
    }

    [Fact]
    public async Task Reservation_OfAllTheStock_ExpiresAndTheStockCanBeSetAgain()
    {
        var path = $"/shop/stock/{shop.NewKey("sku")}";
        await Answer.SendAsync(shop.Http, "PUT", path, """{"onHand":1000000}""");

        var held = await Answer.SendAsync(
            shop.Http, "POST", $"{path}/reservations", """{"reservationId":"r","quantity":1000000,"seconds":1}""");

        Assert.Equal(201, held.Status);
        await Until.HoldsAsync(
            "its end", async () => (await Answer.SendAsync(shop.Http, "GET", path)).Text("reserved") == "0" ? null : "it holds");
        Assert.Equal(200, (await Answer.SendAsync(shop.Http, "PUT", path, """{"onHand":5}""")).Status);
    }

    [Fact]
    public async Task Operator_ListsAndReleases_AlsoWhatAnEarlierReleaseKeptADigestOf()
    {
        var sku = shop.NewKey("a/sku");
        var stock = shop.Sites[0].Grains.GetGrain<IStockGrain>(sku);
        await stock.Set(10);
        await stock.Reserve("forgotten", 7);
        await Answer.SendAsync(
            shop.Http, "POST", $"/shop/stock/{Uri.EscapeDataString(sku)}/reservations", """{"reservationId":"r","quantity":3}""");

        var open = JsonSerializer.Deserialize<OpenReservation[]>((await RunAsync("list", sku, "--json")).Text, JsonSerializerOptions.Web)!;

        Assert.Equal(
            [(null, 7, false), ("r", 3, true)], open.Select(held => (held.ReservationId, held.Quantity, held.ExpiresAt is not null)));
        Assert.Equal(1, (await RunAsync("release", sku, open[0].Handle)).Code);
        Assert.Contains("7 of 10", (await RunAsync("release", sku, open[0].Handle, "--force")).Text, StringComparison.Ordinal);
        Assert.Contains("10 of 10", (await RunAsync("release", sku, "r")).Text, StringComparison.Ordinal);
        Assert.Equal(1, (await RunAsync("release", sku, "r")).Code);
    }

    private Task<(int Code, string Text)> RunAsync(params string[] command) => TestSecrets.ClientAsync(
        ["reservations", .. command, "--admin", $"{shop.Running.Admin.BaseAddress}", "--key-file", $"{shop.Running.Folder}/admin.key"]);
}
