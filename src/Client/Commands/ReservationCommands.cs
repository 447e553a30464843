using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActiveActive.Client.Terminal;
using global::Shop.Contracts;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>reservations</c>: what holds a product's stock.</summary>
internal static class ReservationCommands
{
    public static Command Create(CommonOptions common)
    {
        var sku = new Argument<string>("SKU") { Description = "product key" };
        var handle = new Argument<string>("HANDLE") { Description = "reservation handle or id, as shown by 'list'" };
        var list = new Command("list", "Show the open reservations of a product, largest first.") { sku };
        list.SetAction((parsed, stop) => RunAsync<OpenReservation[]>(parsed, HttpMethod.Get, "", Show, stop));
        var force = new Option<bool>("--force")
        { Description = "release it even if it has no expiry and may belong to an order; requires the role 'break'" };
        var release = new Command("release", "Release a reservation.") { sku, handle, force };
        release.SetAction((parsed, stop) => RunAsync<StockLevel>(
            parsed, HttpMethod.Delete, $"/{Uri.EscapeDataString(parsed.GetValue(handle)!)}{(parsed.GetValue(force) ? "/force" : "")}",
            (console, stock) => console.WriteLine($"released: {stock.Available} of {stock.OnHand} are available"), stop));
        return new Command("reservations", "List and release a product's stock reservations.") { list, release };

        async Task RunAsync<T>(ParseResult parsed, HttpMethod method, string rest, Action<IAnsiConsole, T> show, CancellationToken stop)
        {
            using var admin = common.Admin(parsed);
            var path = $"admin/shop/stock/{Uri.EscapeDataString(parsed.GetValue(sku)!)}/reservations{rest}";
            var answer = await admin.SendJsonAsync(method, path, null, stop).ConfigureAwait(false);
            common.Screen(parsed).Show(answer, console => show(console, answer.Deserialize<T>(JsonSerializerOptions.Web)!));
        }
    }

    private static void Show(IAnsiConsole console, OpenReservation[] open)
    {
        var table = Tables.New("handle", "id", ">quantity", "expires");
        foreach (var held in open)
            table.AddRow(
                held.Handle, held.ReservationId, held.Quantity, held.ExpiresAt?.ToString("u", CultureInfo.InvariantCulture) ?? "never");
        if (open.Length == 0) console.WriteLine("no reservation is open");
        else console.Write(table);
    }
}
