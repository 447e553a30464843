using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Shop;
using global::Shop.Contracts;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>shop credit …</c>: store credit, and transfers of it.</summary>
internal sealed partial class ShopCommands
{
    private Command StoreCredit()
    {
        var (customer, amount, id) = (Key("CUSTOMER", "id of the customer"), Amount(leastCents: 0), Key("ID", "id of the transfer"));
        return new Command("credit", "Store credit: show it, set it, send it to another customer.")
        {
            Make("show", "Show the credit of a customer.", [customer], (p, client, call, stop) =>
                Run(p, client.GetCreditAsync(Value(p, customer), call, stop),
                    (console, has) => ShowCredit(console, Value(p, customer), has))),
            Make("set", "Set the credit of a customer.", [customer, amount], (p, client, call, stop) => Run(
                p, client.SetCreditAsync(Value(p, customer), p.GetValue(amount), call, stop),
                (console, has) => ShowCredit(console, Value(p, customer), has))),
            Transfer(),
            Make("transfer-status", "Show a transfer of the last 24 hours. If staff do not find it, attempts under way are ended.", [id],
                (p, client, call, stop) => Run(p, client.GetTransferAsync(Value(p, id), call, stop), ShowTransfer)),
        };
    }

    private Command Transfer()
    {
        var (from, to, amount) = (Key("FROM", "customer who gives"), Key("TO", "customer who gets"), Amount(leastCents: 1));
        var id = new Option<string?>("--id")
        { Description = "id of the transfer: the same id again transfers once (default: a new one)", HelpName = "ID" };
        var command = Make("transfer", "Send credit to another customer, at both or not at all.", [from, to, amount], SendAsync);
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
                // Without the id, which may have been drawn here, nobody could find out, and sending again would pay twice.
                throw new ShopCallException(
                    error.Slug, error.Outcome,
                    $"{error.Message} Ask with 'shop credit transfer-status {name}', or repeat with --id {name}.",
                    error.Status, error.Field, error.Attempts, error);
            }
        }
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
                $"AMOUNT takes {Cents(leastCents)} to {ShopLimits.CreditCents / 100} with at most two decimals; "
                + $"'{text}' is not that.");
            return 0;
        },
    };

    private static void ShowCredit(IAnsiConsole console, string customer, Credit credit) =>
        console.WriteLine($"{customer} has {Cents(credit.Cents)}, version {credit.Version}");

    private static void ShowTransfer(IAnsiConsole console, CreditTransfer transfer)
    {
        console.WriteLine($"transfer {transfer.TransferId}: {Cents(transfer.Cents)} from {transfer.From} to {transfer.To}");
        // A customer is told their own credit only.
        foreach (var (customer, credit) in new[] { (transfer.From, transfer.FromCredit), (transfer.To, transfer.ToCredit) })
            if (credit is not null) ShowCredit(console, $"after it {customer}", credit);
    }
}
