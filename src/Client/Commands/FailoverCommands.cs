using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.Client.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>failover</c>: who decides that a site is lost, what was decided and why, and what operators do about it.</summary>
internal static class FailoverCommands
{
    public static Command Create(CommonOptions common)
    {
        var root = new Command(
            "failover", "Show each site's failover state, and who declares a site lost. Exits 1 if a site is lost or suspected.");
        var show = new Command("show", "Same as 'failover' without a subcommand.");
        foreach (var command in new[] { root, show })
            command.SetAction((parsed, stop) => RunAsync(common, parsed, (admin, end) => admin.GetFailoverAsync(end), stop));
        root.Subcommands.Add(show);
        root.Subcommands.Add(Set(common));
        root.Subcommands.Add(Approve(common));
        root.Subcommands.Add(To(common));
        root.Subcommands.Add(Back(common));
        return root;
    }

    private static Command Set(CommonOptions common)
    {
        var mode = new Option<string?>("--mode")
        {
            Description = "who decides: automatic, assisted (proposes, and waits for 'approve'), manual, or off", HelpName = "MODE",
        };
        mode.AcceptOnlyFromAmong("off", "manual", "assisted", "automatic");
        (Option<GivenTime?> Option, string Member)[] times =
        [
            (Durations.Option("--lost-after", "how long a site must be down to count as lost (default 10s)"), "lostAfterSeconds"),
            (Durations.Option(
                "--back-after",
                    "how long it must be healthy before failback (default 1m); doubles with each loss within a day"), "backAfterSeconds"),
            (Durations.Option("--back-after-at-most", "upper limit for that wait (default 1h)"), "backAfterAtMostSeconds"),
            (Durations.Option("--every", "minimum time between failback steps (default 30s)"), "everySeconds"),
        ];
        var share = new Option<string?>("--share")
        { Description = "percentage of its traffic restored after each step (default 10,50,100)", HelpName = "N[,N]" };
        var limits = new ShiftLimitOptions();
        var command = new Command("set", "Set the failover mode and thresholds. Omitted options keep their values.");
        foreach (var option in times.Select(t => (Option)t.Option).Prepend(mode).Append(share)) command.Options.Add(option);
        limits.AddTo(command);
        command.SetAction((parsed, stop) =>
        {
            var body = new JsonObject();
            if (parsed.GetValue(mode) is { } wanted) body["mode"] = wanted;
            foreach (var (option, member) in times)
                if (parsed.GetValue(option) is { } time) body[member] = time.Span.TotalSeconds;
            if (parsed.GetValue(share) is { } shares)
                body["share"] = new JsonArray([.. ShiftCommands.Shares(shares).Select(s => JsonValue.Create(s))]);
            limits.Write(parsed, body);
            if (body.Count == 0) throw new UsageException("specify what to set, for example --mode assisted.");
            return RunAsync(common, parsed, (admin, end) => admin.SetFailoverAsync(body.ToJsonString(), end), stop, isAct: true);
        });
        return command;
    }

    private static Command Approve(CommonOptions common)
    {
        var command = new Command("approve", "Approve the proposed action.");
        command.SetAction((parsed, stop) =>
            RunAsync(common, parsed, (admin, end) => admin.ActOnFailoverAsync("approve", null, end), stop, isAct: true));
        return command;
    }

    private static Command To(CommonOptions common)
    {
        var to = new Argument<string>("SITE") { Description = "site that takes over traffic and strong state" };
        var from = new Option<string?>("--from")
        { Description = "site to fail over from; required with more than two sites", HelpName = "SITE" };
        var command = new Command("to", "Move traffic and strong state off the other site now, regardless of the policy.")
        { to, from };
        command.SetAction((parsed, stop) =>
        {
            var body = parsed.GetValue(from) is { } site
                ? new JsonObject { ["from"] = site }
                : new JsonObject { ["to"] = parsed.GetValue(to) };
            return RunAsync(common, parsed, (admin, end) => admin.ActOnFailoverAsync("to", body.ToJsonString(), end), stop, isAct: true);
        });
        return command;
    }

    private static Command Back(CommonOptions common)
    {
        var force = new Option<bool>("--force") { Description = "fail back even if the site has not fully recovered" };
        var command = new Command("back", "Return traffic and strong state to lost sites, in steps.") { force };
        command.SetAction((parsed, stop) => RunAsync(common, parsed, (admin, end) => admin.ActOnFailoverAsync(
            "back", new JsonObject { ["force"] = parsed.GetValue(force) }.ToJsonString(), end), stop, isAct: true));
        return command;
    }

    private static async Task<int> RunAsync(
        CommonOptions common, ParseResult parsed, Func<AdminClient, CancellationToken, Task<JsonElement>> ask, CancellationToken stop,
        bool isAct = false)
    {
        using var admin = common.Admin(parsed);
        var told = await ask(admin, stop).ConfigureAwait(false);
        common.Screen(parsed).Show(told, console => Print(console, told));
        return isAct || told.GetProperty("sites").EnumerateArray().All(s => s.GetProperty("phase").GetString() == "serving")
            ? ClientProgram.Ok : ClientProgram.Failed;
    }

    private static void Print(IAnsiConsole console, JsonElement told)
    {
        var mode = told.GetProperty("policy").GetProperty("mode").GetString();
        console.WriteLine(mode switch
        {
            "off" => "fail-over is off: a site that is down gets no calls, and all of them again as soon as it answers",
            "manual" => "operators decide that a site is lost, and when its callers come back",
            "assisted" => "the gateways propose, and an operator approves",
            _ => "the gateways decide that a site is lost, and when its callers come back",
        });
        foreach (var site in told.GetProperty("sites").EnumerateArray())
        {
            var since = site.GetProperty("since") is { ValueKind: JsonValueKind.String } known
                ? known.GetDateTimeOffset().ToLocalTime().ToString(" 'since' yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture) : "";
            var (name, phase, share) = (
                site.GetProperty("site").GetString(), site.GetProperty("phase").GetString(), site.GetProperty("share").GetInt32());
            console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"site {name}: {phase}, {share} % of its callers{since}"));
            if (site.GetProperty("why").GetString() is { } why) console.WriteLine($"  because: {why}");
            if (site.GetProperty("waits").GetString() is { } waits) console.WriteLine($"  now: {waits}");
        }
    }
}
