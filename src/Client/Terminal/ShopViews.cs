using System.Globalization;
using ActiveActive.Client.Shop;
using global::Shop.Contracts;
using Spectre.Console;

namespace ActiveActive.Client.Terminal;

/// <summary>The shop's responses as human-readable text.</summary>
internal static class ShopViews
{
    public static void ShowProducts(IAnsiConsole console, ProductPage page)
    {
        var table = Tables.New("sku", "name", ">price", ">version");
        foreach (var product in page.Items)
            table.AddRow(product.Sku, product.Name, Cents(product.PriceCents), product.Version);
        console.Write(table);
        if (page.Next is not null) console.WriteLine("there are more: raise --limit");
    }

    public static void ShowCart(IAnsiConsole console, Cart cart)
    {
        var table = Tables.New("sku", ">quantity");
        foreach (var line in cart.Items) table.AddRow(line.Sku, line.Quantity);
        console.Write(table);
        console.WriteLine(cart.Items.Count == 0 ? $"the cart is empty, version {cart.Version}" : $"version {cart.Version}");
    }

    public static void ShowStock(IAnsiConsole console, StockLevel stock)
    {
        var table = Tables.New(">on hand", ">reserved", ">available", ">version", ">epoch", "owner");
        table.AddRow(stock.OnHand, stock.Reserved, stock.Available, stock.Version, stock.Epoch, stock.Owner);
        console.Write(table);
    }

    public static void ShowOrder(IAnsiConsole console, Order order)
    {
        console.WriteLine(
            $"order {order.OrderId} of cart {order.Cart}: "
            + $"{order.Status.ToString().ToLowerInvariant()}{(order.Reason is null ? "" : $", {order.Reason}")}");
        var table = Tables.New("sku", ">quantity", ">unit price", ">sum");
        foreach (var line in order.Lines)
            table.AddRow(line.Sku, line.Quantity, Cents(line.UnitPriceCents), Cents(line.Quantity * line.UnitPriceCents));
        console.Write(table);
        console.WriteLine($"total {Cents(order.TotalCents)}");
    }

    public static void ShowFoundOrders(IAnsiConsole console, FoundOrders found)
    {
        foreach (var order in found.OrderIds.DefaultIfEmpty("no orders")) console.WriteLine(order);
        if (found.Next is not null) console.WriteLine($"there are more: add --after {found.Next}");
        if (found.StalenessMs > 0) console.WriteLine($"orders of the last {found.StalenessMs:N0} ms may be missing");
    }

    public static void ShowBestSellers(IAnsiConsole console, BestSellers best)
    {
        foreach (var product in best.Items) console.WriteLine($"{product.Sku}: {product.Sold} sold");
        if (best.Items.Count == 0) console.WriteLine("nothing sold yet today");
    }

    public static void ShowViews(IAnsiConsole console, ProductViews views) => console.WriteLine($"{views.Sku}: {views.Views} views");

    public static void ShowCredit(IAnsiConsole console, string customer, Credit credit) =>
        console.WriteLine($"{customer} has {Cents(credit.Cents)}, version {credit.Version}");

    public static void ShowTransfer(IAnsiConsole console, CreditTransfer transfer)
    {
        console.WriteLine($"transfer {transfer.TransferId}: {Cents(transfer.Cents)} from {transfer.From} to {transfer.To}");
        // A customer sees only their own credit.
        foreach (var (customer, credit) in new[] { (transfer.From, transfer.FromCredit), (transfer.To, transfer.ToCredit) })
            if (credit is not null) ShowCredit(console, $"after it {customer}", credit);
    }

    public static string Cents(long cents) => (cents / 100m).ToString("0.00", CultureInfo.InvariantCulture);
}
