using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Shop;
using global::Shop.Contracts;
using Spectre.Console;
using static ActiveActive.Client.Terminal.ShopViews;

namespace ActiveActive.Client.Commands;

/// <summary><c>shop …</c>: one command per call of the contract, showing which site served it and why.</summary>
internal sealed class ShopCommands
{
    private readonly CommonOptions _common;
    private readonly Option<string?> _prefer = new("--prefer-site")
    { Description = "preferred site, used while it is healthy", HelpName = "SITE", Recursive = true };
    private readonly Option<string?> _key = new("--idempotency-key")
    { Description = "identifies the change: repeating it with the same key takes effect once", HelpName = "KEY", Recursive = true };
    private readonly Option<string?> _session = new("--session")
    { Description = "session token from an earlier call, to read that call's writes", HelpName = "TOKEN", Recursive = true };
    private readonly Option<GivenTime?> _staleness =
        Durations.Option("--max-staleness", "maximum staleness of replicated state, or of a far copy", unit: "ms").ForSubcommands();
    private readonly Option<bool> _duplicate = new("--allow-duplicate")
    { Description = "allow a replicated write to be retried in the other site", Recursive = true };

    private ShopCommands(CommonOptions common) => _common = common;

    public static Command Create(CommonOptions common)
    {
        var shop = new ShopCommands(common);
        var command = new Command("shop", "Shop: products, carts, stock, orders and store credit.");
        foreach (var option in new Option[] { shop._prefer, shop._key, shop._session, shop._staleness, shop._duplicate })
            command.Options.Add(option);
        foreach (var sub in shop.Commands()) command.Subcommands.Add(sub);
        return command;
    }

    private IEnumerable<Command> Commands()
    {
        var sku = Key("SKU", "product key");
        var cart = Key("CART", "cart id");
        yield return Browse();
        yield return PutProduct();
        yield return Make("remove-product", "Remove a product from the catalogue.", [sku], (p, client, call, stop) =>
            Run(p, client.RemoveProductAsync(Value(p, sku), call, stop), (console, gone) => console.WriteLine($"{gone.Sku} is removed")));
        yield return Make("add", "Add a product to a cart.", [cart, sku, Quantity(1)], (p, client, call, stop) =>
            Run(p, client.AddToCartAsync(Value(p, cart), new CartLine(Value(p, sku), p.GetValue<long>("QUANTITY")), call, stop), ShowCart));
        yield return Make("remove", "Remove a product from a cart.", [cart, sku], (p, client, call, stop) =>
            Run(p, client.RemoveFromCartAsync(Value(p, cart), Value(p, sku), call, stop), ShowCart));
        yield return Make(
            "cart", "Show a cart.", [cart], (p, client, call, stop) => Run(p, client.GetCartAsync(Value(p, cart), call, stop), ShowCart));
        yield return Stock();
        yield return Reserve();
        var reservation = Key("ID", "reservation id");
        yield return Make("release", "Release a reservation.", [sku, reservation], (p, client, call, stop) =>
            Run(p, client.ReleaseAsync(Value(p, sku), Value(p, reservation), call, stop), ShowStock));
        yield return Checkout();
        var order = Key("ORDER", "order id");
        yield return Make(
            "order", "Show an order.", [order], (
                p, client, call, stop) => Run(p, client.GetOrderAsync(Value(p, order), call, stop), ShowOrder));
        yield return Orders();
        yield return StoreCredit();
        yield return Make("best-sellers", "Show today's best sellers across all sites.", [], (p, client, call, stop) =>
            Run(p, client.GetBestSellersAsync(call, stop), ShowBestSellers));
        yield return Make("view", "View a product page, counting one view.", [sku], (p, client, call, stop) =>
            Run(p, client.AddViewAsync(Value(p, sku), call, stop), ShowViews));
        yield return Make("views", "Show a product page's view count.", [sku], (p, client, call, stop) =>
            Run(p, client.GetViewsAsync(Value(p, sku), call, stop), ShowViews));
    }

    private Command Browse()
    {
        var sku = new Argument<string?>("SKU")
        { Description = "product key (default: list the catalogue)", Arity = ArgumentArity.ZeroOrOne };
        var limit = new Option<int>("--limit")
        { Description = "maximum number of products to list", HelpName = "N", DefaultValueFactory = _ => 50 };
        var command = Make("browse", "Show the catalogue, or one product.", [sku], (p, client, call, stop) => p.GetValue(sku) is { } one
            ? Run(p, client.GetProductAsync(one, call, stop), (console, product) => ShowProducts(console, new ProductPage([product], null)))
            : Run(p, client.ListProductsAsync(p.GetValue(limit), null, call, stop), ShowProducts));
        command.Options.Add(limit);
        return command;
    }

    private Command Orders()
    {
        var sku = Key("SKU", "product key");
        var limit = new Option<int>("--limit")
        { Description = "maximum number of orders to list", HelpName = "N", DefaultValueFactory = _ => 50 };
        var after = new Option<string?>("--after") { Description = "continue an earlier list", HelpName = "NEXT" };
        var command = Make("orders", "List the orders that contain a product. Needs PostgreSQL.", [sku], (p, client, call, stop) =>
            Run(p, client.FindOrdersAsync(Value(p, sku), p.GetValue(limit), p.GetValue(after), call, stop), ShowFoundOrders));
        command.Options.Add(limit);
        command.Options.Add(after);
        return command;
    }

    private Command PutProduct()
    {
        var sku = Key("SKU", "product key");
        var name = new Argument<string>("NAME") { Description = "display name" };
        var price = new Argument<decimal>("PRICE") { Description = "price with at most two decimals, e.g. 12.50", CustomParser = Price };
        return Make("put-product", "Create a product or replace its name and price.", [sku, name, price], (p, client, call, stop) => Run(
            p,
            client.PutProductAsync(Value(p, sku), new ProductDetails(p.GetValue(name)!, (long)(p.GetValue(price) * 100)), call, stop),
            (console, product) => ShowProducts(console, new ProductPage([product], null))));
    }

    private Command Stock()
    {
        var sku = Key("SKU", "product key");
        var set = new Option<long?>("--set") { Description = "set the quantity on hand", HelpName = "QUANTITY" };
        var command = Make("stock", "Show the stock of a product, or set it.", [sku], (p, client, call, stop) =>
            Run(p, p.GetValue(set) is { } onHand
                ? client.SetStockAsync(Value(p, sku), onHand, call, stop) : client.GetStockAsync(Value(p, sku), call, stop), ShowStock));
        command.Options.Add(set);
        return command;
    }

    private Command Reserve()
    {
        var sku = Key("SKU", "product key");
        var id = new Option<string?>("--id")
        { Description = "reservation id; repeating an id reserves once (default: a new id)", HelpName = "ID" };
        var command = Make("reserve", "Reserve a quantity of a product for a day.", [sku, Quantity(1)], (p, client, call, stop) => Run(
            p,
            client.ReserveAsync(Value(p, sku), p.GetValue(id) ?? NewId("reservation"), p.GetValue<long>("QUANTITY"), call, stop),
            (console, held) =>
            {
                console.WriteLine($"reservation {held.ReservationId}: {held.Quantity}{(held.Created ? "" : " (held already)")}");
                ShowStock(console, held.Stock);
            }));
        command.Options.Add(id);
        return command;
    }

    private Command Checkout()
    {
        var cart = Key("CART", "cart id");
        var id = new Option<string?>("--order")
        { Description = "order id; repeating an id orders once (default: a new id)", HelpName = "ID" };
        var command = Make("checkout", "Order the contents of a cart, all or nothing.", [cart], (p, client, call, stop) =>
            Run(p, client.PlaceOrderAsync(p.GetValue(id) ?? NewId("order"), Value(p, cart), call, stop), ShowOrder));
        command.Options.Add(id);
        return command;
    }

    private Command StoreCredit()
    {
        var (customer, amount, id) = (Key("CUSTOMER", "customer id"), Amount(leastCents: 0), Key("ID", "transfer id"));
        return new Command("credit", "Show, set and transfer store credit.")
        {
            Make("show", "Show a customer's credit.", [customer], (p, client, call, stop) =>
                Run(p, client.GetCreditAsync(Value(p, customer), call, stop),
                    (console, has) => ShowCredit(console, Value(p, customer), has))),
            Make("set", "Set a customer's credit.", [customer, amount], (p, client, call, stop) => Run(
                p, client.SetCreditAsync(Value(p, customer), p.GetValue(amount), call, stop),
                (console, has) => ShowCredit(console, Value(p, customer), has))),
            Transfer(),
            Make("transfer-status",
                "Show a transfer from the last 24 hours. For staff, a transfer that is not found has its running attempts aborted.", [id],
                (p, client, call, stop) => Run(p, client.GetTransferAsync(Value(p, id), call, stop), ShowTransfer)),
        };
    }

    private Command Transfer()
    {
        var (from, to, amount) = (Key("FROM", "paying customer"), Key("TO", "receiving customer"), Amount(leastCents: 1));
        var id = new Option<string?>("--id")
        { Description = "transfer id; repeating an id transfers once (default: a new id)", HelpName = "ID" };
        var command = Make("transfer", "Transfer credit to another customer atomically.", [from, to, amount], SendAsync);
        command.Options.Add(id);
        return command;

        async Task SendAsync(ParseResult p, ShopHttpClient client, ShopCallOptions call, CancellationToken stop)
        {
            var name = p.GetValue(id) ?? NewId("transfer");
            try
            {
                var sent = client.TransferCreditAsync(name, Value(p, from), Value(p, to), p.GetValue(amount), call, stop);
                await Run(p, sent, ShowTransfer).ConfigureAwait(false);
            }
            catch (ShopCallException error) when (error.Outcome == CallOutcome.Unknown)
            {
                // Without the id, which may have been generated here, nobody could look up the outcome, and resending would pay twice.
                throw new ShopCallException(
                    error.Slug, error.Outcome,
                    $"{error.Message} Ask with 'shop credit transfer-status {name}', or repeat with --id {name}.",
                    error.Status, error.Field, error.Attempts, error);
            }
        }
    }

    private Command Make(
        string name, string description, Argument[] arguments,
        Func<ParseResult, ShopHttpClient, ShopCallOptions, CancellationToken, Task> act)
    {
        var command = new Command(name, description);
        foreach (var argument in arguments) command.Arguments.Add(argument);
        command.SetAction(async (parsed, stop) =>
        {
            using var client = _common.Shop(parsed, parsed.GetValue(_session));
            await act(parsed, client, Wishes(parsed), stop).ConfigureAwait(false);
            return ClientProgram.Ok;
        });
        return command;
    }

    private ShopCallOptions Wishes(ParseResult parsed) => new()
    {
        Operation = parsed.GetValue(_key) is { } key
            ? OperationId.TryParse(key, out var id)
            ? id : throw new World.UsageException($"--idempotency-key takes 1 to {OperationId.MaxBytes} bytes without control characters.")
            : default,
        PreferSite = parsed.GetValue(_prefer),
        MaxStaleness = parsed.GetValue(_staleness)?.Span,
        AllowDuplicate = parsed.GetValue(_duplicate),
    };

    private async Task Run<T>(ParseResult parsed, Task<ShopAnswer<T>> sent, Action<IAnsiConsole, T> show)
    {
        var answer = await sent.ConfigureAwait(false);
        var served = answer.Served;
        _common.Screen(parsed).Show(
            new
            {
                value = answer.Value,
                created = answer.Created,
                served = new
                {
                    served.Site, served.Reason, served.Gateway, served.Attempts,
                    milliseconds = Math.Round(served.Elapsed.TotalMilliseconds, 3), served.MayBeDuplicate
                },
            },
            console =>
            {
                show(console, answer.Value);
                var tries = served.Attempts == 1 ? "" : $", {served.Attempts} attempts";
                console.WriteLine(
                    $"served by site {served.Site} ({served.Reason}) through {served.Gateway} in "
                    + $"{served.Elapsed.TotalMilliseconds:0.0} ms{tries}");
                if (served.MayBeDuplicate) console.WriteLine("an earlier attempt may have been applied in the other site as well");
            });
    }

    private static Argument<string> Key(string name, string description)
    {
        var argument = new Argument<string>(name) { Description = description };
        argument.Validators.Add(result =>
        {
            var bytes = System.Text.Encoding.UTF8.GetByteCount(result.Tokens.Count == 0 ? "" : result.Tokens[0].Value);
            if (bytes is 0 or > ShopLimits.KeyBytes) result.AddError($"{name} takes 1 to {ShopLimits.KeyBytes} bytes.");
        });
        return argument;
    }

    private static Argument<long> Quantity(long usual)
    {
        var argument = new Argument<long>("QUANTITY")
        { Description = $"1 to {ShopLimits.Quantity}", DefaultValueFactory = _ => usual, Arity = ArgumentArity.ZeroOrOne };
        argument.Validators.Add(result =>
        {
            if (result.Errors.Any() || result.Tokens.Count == 0) return;
            if (!long.TryParse(result.Tokens[0].Value, CultureInfo.InvariantCulture, out var quantity)
                || quantity is < 1 or > ShopLimits.Quantity)
                result.AddError($"QUANTITY takes 1 to {ShopLimits.Quantity}.");
        });
        return argument;
    }

    private static decimal Price(System.CommandLine.Parsing.ArgumentResult result)
    {
        var text = result.Tokens.Single().Value;
        if (decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var price)
            && price <= ShopLimits.PriceCents / 100m && decimal.Round(price, 2) == price)
            return price;
        result.AddError($"PRICE takes 0 to {ShopLimits.PriceCents / 100} with at most two decimals, e.g. 12.50; got '{text}'.");
        return 0;
    }

    /// <summary>An amount as people write it; its value is in cents.</summary>
    private static Argument<long> Amount(long leastCents) => new("AMOUNT")
    {
        Description = "amount with at most two decimals, e.g. 12.50",
        CustomParser = result =>
        {
            var text = result.Tokens.Single().Value;
            if (decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var amount)
                && amount >= leastCents / 100m && amount <= ShopLimits.CreditCents / 100m && decimal.Round(amount, 2) == amount)
                return (long)(amount * 100);
            result.AddError(
                $"AMOUNT takes {Cents(leastCents)} to {ShopLimits.CreditCents / 100} with at most two decimals; got '{text}'.");
            return 0;
        },
    };

    private static string Value(ParseResult parsed, Argument<string> argument) => parsed.GetValue(argument)!;

    private static string NewId(string kind) => $"{kind}-{Guid.NewGuid():N}";
}
