using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.Files;
using ActiveActive.Client.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>traffic</c>: the rules that route calls to sites, and who would serve a call.</summary>
internal static class TrafficCommands
{
    public static Command Create(CommonOptions common)
    {
        var root = new Command("traffic", "Show and change routing rules, explain a call's route, and shift traffic in steps.")
        { Show(common), TrafficEditCommand.Create(common) };
        root.Subcommands.Add(
            OfFile(common, "apply", "Apply a policy file atomically. Omitted settings keep their values.", isCheck: false));
        root.Subcommands.Add(OfFile(common, "check", "Validate a policy without applying it.", isCheck: true));
        root.Subcommands.Add(Explain(common));
        root.Subcommands.Add(ShiftCommands.Shift(common));
        root.Subcommands.Add(ShiftCommands.Stop(common));
        return root;
    }

    private static Command Show(CommonOptions common)
    {
        var command = new Command("show", "Show rules, weights, drains, the last shift and site health.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var traffic = await admin.GetTrafficAsync(stop).ConfigureAwait(false);
            common.Screen(parsed).Show(traffic, console => Print(console, traffic));
            return ClientProgram.Ok;
        });
    }

    private static Command OfFile(CommonOptions common, string name, string description, bool isCheck)
    {
        var file = new Argument<string>("FILE") { Description = "policy file in JSON; comments are allowed" };
        var command = new Command(name, description);
        command.Arguments.Add(file);
        command.SetAction(async (parsed, stop) =>
        {
            var text = JsonFile.Read(parsed.GetValue(file)!);
            using var admin = common.Admin(parsed);
            try
            {
                await SendAsync(common.Screen(parsed), admin, text, isCheck, stop).ConfigureAwait(false);
                return ClientProgram.Ok;
            }
            catch (AdminException refused)
            {
                throw text.Locate(refused);
            }
        });
        return command;
    }

    /// <summary>Sends a policy to a gateway to check or apply, and prints its warnings.</summary>
    public static async Task SendAsync(Screen screen, AdminClient admin, JsonFile text, bool isCheck, CancellationToken stop)
    {
        var answer = isCheck ? await admin.CheckTrafficAsync(text.ToJson(), stop).ConfigureAwait(false)
            : await admin.PutTrafficAsync(text.ToJson(), stop).ConfigureAwait(false);
        screen.Show(answer, console =>
        {
            foreach (var warning in GatewayReports.Items(answer, "warnings"))
                console.WriteLine(
                    $"warning: {text.At(GatewayReports.Text(warning, "field"), GatewayReports.Text(warning, "text")).In(text.Name)}");
            console.WriteLine(isCheck ? "it can be put in force" : "it is in force");
        });
    }

    private static Command Explain(CommonOptions common)
    {
        Option<string?> Of(string name, string description) => new(name) { Description = description, HelpName = "KEY" };
        (Option<string?> Key, string Grain, string Route)[] things =
        [
            (Of("--cart", "a cart"), "shop.cart", "/shop/carts/"), (Of("--product", "a product"), "shop.product", "/shop/products/"),
            (Of("--stock", "the stock of a product"), "shop.stock", "/shop/stock/"),
            (Of("--order", "an order"), "shop.order", "/shop/orders/"),
        ];
        var grain = new Option<string?>("--grain") { Description = "any grain", HelpName = "TYPE/KEY" };
        var route = new Option<string?>("--route") { Description = "request path, if not the default", HelpName = "PATH" };
        var header = new Option<string[]>(
            "--header")
        { Description = "request header; repeatable", HelpName = "'NAME: VALUE'" };
        var claim = new Option<string[]>(
            "--claim")
        { Description = "claim in the caller's token; repeatable", HelpName = "NAME=VALUE" };
        var from = new Option<string?>("--from") { Description = "the caller's address", HelpName = "IP" };
        var write = new Option<bool>("--write") { Description = "treat the call as a write" };
        var command = new Command("explain", "Show which site would serve a call, by which rule, and why the others would not.");
        foreach (var thing in things) command.Options.Add(thing.Key);
        foreach (var option in new Option[] { grain, route, header, claim, from, write }) command.Options.Add(option);
        command.SetAction(async (parsed, stop) =>
        {
            var named = things.Where(t => parsed.GetValue(t.Key) is not null).ToArray();
            if (named.Length + (parsed.GetValue(grain) is null ? 0 : 1) != 1)
                throw new UsageException("specify exactly one of --cart, --product, --stock, --order or --grain.");
            var parts = parsed.GetValue(grain)?.Split('/', 2);
            if (parts is { Length: 1 }) throw new UsageException("--grain takes TYPE/KEY, e.g. shop.cart/ann.");
            var (type, key) = parts is null ? (named[0].Grain, parsed.GetValue(named[0].Key)!) : (parts[0], parts[1]);
            var call = new JsonObject
            {
                ["grain"] = type, ["key"] = key, ["write"] = parsed.GetValue(write),
                ["headers"] = Pairs(parsed.GetValue(header), ':', "--header"), ["claims"] = Pairs(parsed.GetValue(claim), '=', "--claim"),
            };
            if ((parsed.GetValue(route) ?? (parts is null ? named[0].Route + key : null)) is { } path) call["route"] = path;
            if (parsed.GetValue(from) is { } address) call["address"] = address;
            using var admin = common.Admin(parsed);
            var told = await admin.ExplainTrafficAsync(call.ToJsonString(), stop).ConfigureAwait(false);
            common.Screen(parsed).Show(told, console => PrintExplanation(console, told));
            return ClientProgram.Ok;
        });
        return command;
    }

    private static JsonObject Pairs(string[]? texts, char between, string option)
    {
        var pairs = new JsonObject();
        foreach (var text in texts ?? [])
        {
            var at = text.IndexOf(between, StringComparison.Ordinal);
            if (at <= 0) throw new UsageException(
                $"{option} takes a name and a value separated by '{between}'; got '{text}'.");
            pairs[text[..at].Trim()] = text[(at + 1)..].Trim();
        }

        return pairs;
    }

    private static void PrintExplanation(IAnsiConsole console, JsonElement told)
    {
        var site = told.GetProperty("site").GetString();
        console.WriteLine($"{(site is null ? "refused" : $"site {site}")}: {told.GetProperty("because").GetString()}");
        foreach (var other in told.GetProperty("others").EnumerateObject())
            if (other.Value.GetString() != told.GetProperty("because").GetString())
                console.WriteLine($"not site {other.Name}: {other.Value.GetString()}");
        foreach (var rule in told.GetProperty("passedOver").EnumerateArray())
            console.WriteLine(
                $"rule '{rule.GetProperty("rule").GetString()}' does not hold: another {rule.GetProperty("condition").GetString()}");
    }

    private static void Print(IAnsiConsole console, JsonElement traffic)
    {
        var policy = traffic.GetProperty("policy");
        var sites = Tables.New("site", "health", ">busy", ">weight", ">calls/s", ">failed/s", ">ms");
        foreach (var site in traffic.GetProperty("sites").EnumerateArray())
        {
            var calls = site.GetProperty("calls");
            sites.AddRow(
                site.GetProperty("site").GetString(),
                site.GetProperty("health").GetString() + (site.GetProperty("drained").GetBoolean() ? ", drained" : ""),
                Percent(site, "busy"), site.GetProperty("weight").ToString(), Number(calls, "callsPerSecond"),
                Number(calls, "failuresPerSecond"), Number(calls, "meanMilliseconds"));
        }

        console.Write(sites);
        if (policy.TryGetProperty("rules", out var rules))
        {
            var table = Tables.New(">#", "rule", "calls", "go to");
            foreach (var (rule, number) in rules.EnumerateArray().Select((r, i) => (r, i + 1)))
                table.AddRow(number, rule.GetProperty("name").GetString(), Conditions(rule), Effect(rule));
            console.Write(table);
        }

        if (policy.TryGetProperty("shift", out var shift)) console.WriteLine(ShiftCommands.Describe(shift));
        if (traffic.GetProperty("arbiterTrouble").GetString() is { } trouble)
            console.WriteLine($"this is the policy known to the gateway; the arbiter cannot be asked: {trouble}");
    }

    private static string Percent(JsonElement of, string name) =>
        of.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number
        ? value.GetDouble().ToString("P0", CultureInfo.InvariantCulture) : "";

    private static string Number(JsonElement of, string name) =>
        Tables.Text(of.GetProperty(name).GetDouble().ToString("0.#", CultureInfo.InvariantCulture));

    private static string Conditions(JsonElement rule) =>
        !rule.TryGetProperty("match", out var match) || match.ValueKind != JsonValueKind.Object ? "all"
        : string.Join(", ", match.EnumerateObject().Where(m => m.Value.ValueKind != JsonValueKind.Null).Select(m => $"{m.Name} {m.Value}"));

    private static string Effect(JsonElement rule)
    {
        string? Member(string name) =>
            rule.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value.ToString() : null;
        return Member("forbid") is not null ? "nowhere when they write" : Member("shares") is { } shares ? shares
            : $"site {Member("site")}{(rule.TryGetProperty("only", out var only) && only.GetBoolean() ? " only" : "")}";
    }
}
