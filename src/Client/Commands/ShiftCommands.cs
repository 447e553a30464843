using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.Client.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>traffic shift</c> and <c>traffic stop</c>: planned moves of traffic in steps, which the gateways carry out.</summary>
internal static class ShiftCommands
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    public static Command Shift(CommonOptions common)
    {
        var to = new Option<string>("--to") { Description = "destination site", HelpName = "SITE", Required = true };
        var share = new Option<string>("--share")
        {
            Description = "percentage of calls after each step; 0 shifts them back", HelpName = "N[,N]",
            DefaultValueFactory = _ => "10,50,100"
        };
        var every = Durations.Option("--every", "minimum time between steps", usual: "30s");
        (Option<string?> Option, string Member)[] scopes =
        [
            (new("--tenant") { Description = "only calls of this tenant" }, "tenant"),
            (new("--grain") { Description = "only calls to this grain type" }, "grain"),
            (new("--key") { Description = "only calls to this key" }, "key"),
            (new("--route") { Description = "only requests under this path" }, "route"),
            (new("--from-key") { Description = "start of the key range (inclusive)" }, "keyFrom"),
            (new("--to-key") { Description = "end of the key range (exclusive)" }, "keyTo"),
        ];
        var limits = new ShiftLimitOptions();
        var groups = new Option<bool>("--groups") { Description = "also hand over the same share of strong-state groups" };
        var force = new Option<bool>("--force") { Description = "shift even if the site would be overloaded; this is recorded" };
        var noWait = new Option<bool>("--no-wait") { Description = "start it and return immediately" };
        var command = new Command(
            "shift", "Move traffic to a site in steps. The gateways carry on if this command ends. If the site exceeds its limits, they "
                + "roll back and the command exits 1.");
        foreach (var option in new Option[] { to, share, every, groups, force, noWait }) command.Options.Add(option);
        foreach (var (option, _) in scopes) command.Options.Add(option);
        limits.AddTo(command);
        command.SetAction(async (parsed, stop) =>
        {
            var body = new JsonObject
            {
                ["to"] = parsed.GetValue(to),
                ["share"] = new JsonArray([.. Shares(parsed.GetValue(share)!).Select(s => JsonValue.Create(s))]),
                ["everySeconds"] = parsed.Time(every).TotalSeconds, ["groups"] = parsed.GetValue(groups),
                ["force"] = parsed.GetValue(force),
            };
            foreach (var (option, member) in scopes)
                if (parsed.GetValue(option) is { } text) body[member] = text;
            limits.Write(parsed, body);
            using var admin = common.Admin(parsed);
            var traffic = await admin.BeginShiftAsync(body.ToJsonString(), stop).ConfigureAwait(false);
            return parsed.GetValue(noWait)
                ? End(common, parsed, traffic) : await WatchAsync(common, parsed, admin, traffic, stop).ConfigureAwait(false);
        });
        return command;
    }

    public static Command Stop(CommonOptions common)
    {
        var back = new Option<bool>("--back") { Description = "roll back the shifted traffic (default: keep the current share)" };
        var command = new Command("stop", "Stop the shift in progress.") { back };
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var traffic = await admin.StopShiftAsync(parsed.GetValue(back), stop).ConfigureAwait(false);
            common.Screen(parsed).Show(traffic, console => console.WriteLine(Describe(traffic.GetProperty("policy").GetProperty("shift"))));
            return ClientProgram.Ok;
        });
    }

    /// <summary>A shift's status, in a sentence.</summary>
    public static string Describe(JsonElement shift)
    {
        var shares = shift.GetProperty("share").EnumerateArray().Select(s => s.GetInt32()).ToArray();
        var phase = shift.GetProperty("phase").GetString();
        var step = shift.GetProperty("step").GetInt32(); // -1 until the first one is made
        var now = phase == "went-back" || step < 0 ? shift.GetProperty("before").GetInt32() : shares[step];
        var how = phase switch { "running" => "is under way", "done" => "is done", "stopped" => "was stopped", _ => "went back" };
        return string.Create(
            CultureInfo.InvariantCulture, $"the shift to site {shift.GetProperty("to").GetString()} {how}: it has {now} % of the calls")
            + (shift.GetProperty("why").GetString() is { } why ? $" ({why})" : "");
    }

    private static async Task<int> WatchAsync(
        CommonOptions common, ParseResult parsed, AdminClient admin, JsonElement traffic, CancellationToken stop)
    {
        var screen = common.Screen(parsed);
        var told = "";
        var begun = traffic;
        try
        {
            while (true)
            {
                // The next gateway queried may not know about it yet.
                if (!Knows(traffic, begun)) traffic = begun;
                var shift = traffic.GetProperty("policy").GetProperty("shift");
                if (shift.GetProperty("phase").GetString() != "running") return End(common, parsed, traffic);
                var line = Describe(shift);
                if (line != told) screen.Line($"{TimeProvider.System.GetLocalNow():HH:mm:ss} {told = line}");
                await Task.Delay(LookEvery, stop).ConfigureAwait(false);
                try
                {
                    traffic = await admin.GetTrafficAsync(stop).ConfigureAwait(false);
                }
                catch (AdminException away) when (away.Slug is ErrorSlugs.SiteUnavailable or ErrorSlugs.OutcomeUnknown)
                {
                    screen.Line($"{TimeProvider.System.GetLocalNow():HH:mm:ss} no gateway answers; the shift goes on without them "
                        + $"being asked: {away.Message}");
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            screen.Line("the gateways go on with it; 'activeactive traffic stop' ends it");
            return ClientProgram.Failed;
        }
    }

    /// <summary>Whether a gateway has the policy that a shift began with, or a newer one.</summary>
    internal static bool Knows(JsonElement traffic, JsonElement begun)
    {
        return Counter(traffic) >= Counter(begun);

        static long Counter(JsonElement of) => of.GetProperty("policy").GetProperty("version").GetProperty("counter").GetInt64();
    }

    private static int End(CommonOptions common, ParseResult parsed, JsonElement traffic)
    {
        var shift = traffic.GetProperty("policy").GetProperty("shift");
        common.Screen(parsed).Show(shift, console => console.WriteLine(Describe(shift)));
        return shift.GetProperty("phase").GetString() is "done" or "running" ? ClientProgram.Ok : ClientProgram.Failed;
    }

    /// <exception cref="UsageException">They are not shares.</exception>
    public static int[] Shares(string text) => [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Select(part => int.TryParse(part.TrimEnd('%'), NumberStyles.None, CultureInfo.InvariantCulture, out var percent) && percent <= 100
            ? percent : throw new UsageException($"--share takes whole numbers from 0 to 100, such as 10,50,100; got '{part}'."))];
}

/// <summary>Limits a site must stay within as it gets more traffic.</summary>
internal sealed class ShiftLimitOptions
{
    private readonly Option<double?> _failed = new("--max-failed")
    { Description = "maximum percentage of failed calls (default 1)", HelpName = "PERCENT" };
    private readonly Option<GivenTime?> _latency =
        Durations.Option("--max-latency", "maximum mean call latency (default 500ms)", unit: "ms");
    private readonly Option<GivenTime?> _lag = Durations.Option("--max-lag", "maximum replication lag (default 10s)");

    public ShiftLimitOptions() => _failed.BetweenIfGiven(0, 100);

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _failed, _latency, _lag }) command.Options.Add(option);
    }

    /// <summary>Adds the given limits to a request.</summary>
    public void Write(ParseResult parsed, JsonObject body)
    {
        if (parsed.GetValue(_failed) is { } percent) body["maxFailedPercent"] = percent;
        if (parsed.GetValue(_latency) is { } latency) body["maxMilliseconds"] = latency.Span.TotalMilliseconds;
        if (parsed.GetValue(_lag) is { } lag) body["maxLagSeconds"] = lag.Span.TotalSeconds;
    }
}
