using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Files;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using ActiveActive.Drills.Nemesis;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>drill</c>: rehearsed failures with proof of what survived. A gateway runs them, even after this command exits.</summary>
internal static class DrillCommands
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    public static Command Create(CommonOptions common)
    {
        return new Command("drill", "Rehearse a failure under load, and check what survived.")
        { List(common), Check(common), Run(common), Watch(common), Abort(common), Report(common) };
    }

    private static Command List(CommonOptions common)
    {
        var command = new Command("list", "List the available drills, the running one, and earlier results.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var drills = await admin.GetDrillsAsync(stop).ConfigureAwait(false);
            common.Screen(parsed).Show(drills, console => Print(console, drills));
            return ClientProgram.Ok;
        });
    }

    private static Command Check(CommonOptions common)
    {
        var drill = new AskedDrill();
        var command = new Command("check", "Check whether a drill can run and show its steps, without running it.");
        drill.AddTo(command);
        command.SetAction(async (parsed, stop) =>
        {
            var (body, file) = drill.Read(parsed);
            using var admin = drill.Admin(common, parsed);
            try
            {
                var plan = await admin.SendJsonAsync(
                    HttpMethod.Post, "admin/drills/check", body.ToJsonString(), stop).ConfigureAwait(false);
                common.Screen(parsed).Show(plan, console =>
                {
                    console.WriteLine($"{Text(plan, "drill")} can be run:");
                    foreach (var (i, step) in GatewayReports.Items(plan, "steps").Index()) console.WriteLine($"  {i + 1}. {step}");
                    foreach (var warning in GatewayReports.Items(plan, "warnings")) console.WriteLine($"warning: {warning}");
                });
                return ClientProgram.Ok;
            }
            catch (AdminException refused) when (file is not null)
            {
                throw file.Locate(refused);
            }
        });
        return command;
    }

    private static Command Run(CommonOptions common)
    {
        var drill = new AskedDrill();
        var force = new Option<bool>("--force") { Description = "run even if the system is already degraded" };
        var noWait = new Option<bool>("--no-wait") { Description = "start it and return immediately" };
        var command = new Command(
            "run", "Run a drill. Exits 0 if every objective was met, no write was lost and all data is verified.");
        drill.AddTo(command);
        foreach (var option in new Option[] { force, noWait }) command.Options.Add(option);
        command.SetAction(async (parsed, stop) =>
        {
            var (body, file) = drill.Read(parsed);
            body["force"] = parsed.GetValue(force);
            var program = drill.FaultCommand.Read(parsed);
            if (program is not null && parsed.GetValue(noWait))
                throw new UsageException("--fault-command needs a command that waits for the drill: leave out --no-wait.");
            using var admin = drill.Admin(common, parsed);
            try
            {
                var (runner, run) = await BeginAsync(admin, body.ToJsonString(), stop).ConfigureAwait(false);
                var id = run.GetProperty("id").GetString()!;
                if (!parsed.GetValue(noWait)) return await WatchAsync(common, parsed, runner, id, program, stop).ConfigureAwait(false);
                common.Screen(parsed).Show(
                    run, console => console.WriteLine($"{Text(run, "gateway")} runs it: 'activeactive drill watch' shows how it goes"));
                return ClientProgram.Ok;
            }
            catch (AdminException refused) when (file is not null)
            {
                throw file.Locate(refused);
            }
        });
        return command;
    }

    /// <summary>Begins it at the first gateway that it does not take down.</summary>
    private static async Task<(AdminClient Runner, JsonElement Run)> BeginAsync(AdminClient admin, string body, CancellationToken stop)
    {
        AdminException? refusal = null;
        foreach (var runner in admin.FromEachListener())
        {
            try
            {
                return (runner, await runner.BeginDrillAsync(body, stop).ConfigureAwait(false));
            }
            catch (AdminException refused)
                when (refused.Slug == ErrorSlugs.Conflict && refused.Message.Contains("would take down", StringComparison.Ordinal))
            {
                refusal = refused;
            }
        }

        throw refusal!;
    }

    private static Command Watch(CommonOptions common)
    {
        var faultCommand = new FaultCommandOption();
        var command = new Command("watch", "Follow the running drill until it ends. Same exit code as 'run'.") { faultCommand };
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var program = faultCommand.Read(parsed);
            var drills = await admin.GetDrillsAsync(stop).ConfigureAwait(false);
            if (!drills.TryGetProperty("run", out var run))
                throw Text(drills, "unknown") is { Length: > 0 } unknown
                    ? new AdminException(ErrorSlugs.ArbiterUnreachable, CallOutcome.NotApplied, unknown) : new UsageException(
                        "no drill has run yet: start one with 'activeactive drill run NAME'.");
            return await WatchAsync(common, parsed, admin, Text(run, "id"), program, stop).ConfigureAwait(false);
        });
    }

    private static Command Abort(CommonOptions common)
    {
        var faultCommand = new FaultCommandOption();
        var command = new Command("abort", "Abort the running drill and undo its changes. A second abort skips the cleanup.")
        { faultCommand };
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var (screen, program) = (common.Screen(parsed), faultCommand.Read(parsed));
            var run = await (program is null ? admin.AbortDrillAsync(stop) : OperatorFaults.AbortAsync(admin, stop)).ConfigureAwait(false);
            screen.Show(run, console => console.WriteLine(
                run.TryGetProperty("givenUpBy", out _) ? $"{Text(run, "drill")} ends, and things are left as they are"
                    : $"{Text(run, "gateway")} ends {Text(run, "drill")} and puts everything back"));
            if (program is not null)
                return await new OperatorFaults(program, admin, Text(run, "id"), screen, TimeProvider.System).LeaveAsync()
                    .ConfigureAwait(false) ? ClientProgram.Ok : ClientProgram.Failed;
            if (OperatorFaults.HasAny(run))
                screen.Line(
                    "a client ends its faults; if the one that began them is gone: activeactive drill abort --fault-command PROGRAM");
            return ClientProgram.Ok;
        });
    }

    private static Command Report(CommonOptions common)
    {
        var id = new Argument<string>("ID")
        {
            Description = "drill id (see 'drill list')", Arity = ArgumentArity.ZeroOrOne, DefaultValueFactory = _ => "last",
        };
        var html = new Option<string?>("--html") { Description = "write a standalone HTML report", HelpName = "FILE" };
        var junit = new Option<string?>("--junit") { Description = "write JUnit results for a build server", HelpName = "FILE" };
        var command = new Command("report", "Show a drill's report, or write it to a file. Exits 1 if the drill did not pass.")
        { id, html, junit };
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            foreach (var (form, file) in new[] { ("html", parsed.GetValue(html)), ("junit", parsed.GetValue(junit)) })
                if (file is not null)
                    await WriteAsync(file, await admin.GetDrillReportAsync(parsed.GetValue(id)!, form, stop).ConfigureAwait(false), stop)
                        .ConfigureAwait(false);
            return await ShowAsync(common, parsed, admin, parsed.GetValue(id)!, tell: null, stop).ConfigureAwait(false);
        });
    }

    private static async Task WriteAsync(string file, string text, CancellationToken stop)
    {
        try
        {
            await File.WriteAllTextAsync(file, text, stop).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{file} cannot be written: {error.Message}");
        }
    }

    private static async Task<int> WatchAsync(
        CommonOptions common, ParseResult parsed, AdminClient admin, string id, FaultProgram? program, CancellationToken stop)
    {
        var screen = common.Screen(parsed);
        var faults = program is null ? null : new OperatorFaults(program, admin, id, screen, TimeProvider.System);
        var code = ClientProgram.Failed;
        try
        {
            code = await FollowAsync(common, parsed, admin, id, faults, stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            screen.Line(faults is null ? "the drill goes on; 'activeactive drill watch' shows it again, 'activeactive drill abort' ends it"
                : "ending the drill's steps and faults; 'activeactive drill watch' shows the rest");
        }
        finally
        {
            if (faults is not null && !await faults.LeaveAsync().ConfigureAwait(false)) code = ClientProgram.Failed;
        }

        return code;
    }

    private static async Task<int> FollowAsync(
        CommonOptions common, ParseResult parsed, AdminClient admin, string id, OperatorFaults? faults, CancellationToken stop)
    {
        var screen = common.Screen(parsed);
        var told = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            try
            {
                var drills = await admin.GetDrillsAsync(stop).ConfigureAwait(false);
                var isKnown = drills.TryGetProperty("run", out var run);
                if (isKnown && (Text(run, "id") != id || Text(run, "phase") == "Over"))
                    return await ShowAsync(common, parsed, admin, id, Tell, stop).ConfigureAwait(false);
                if (isKnown) Tell(run); // else the arbiter elects a new leader, and the drill goes on
                if (faults is not null) await faults.ServeAsync(drills, stop).ConfigureAwait(false);
            }
            catch (AdminException away)
                when (away.Slug is ErrorSlugs.SiteUnavailable or ErrorSlugs.OutcomeUnknown or ErrorSlugs.ArbiterUnreachable
                    or ErrorSlugs.Overloaded)
            {
                // Expected in many drills. The drill continues.
            }

            if (faults is not null) await faults.EndOverdueAsync().ConfigureAwait(false);
            await Task.Delay(LookEvery, stop).ConfigureAwait(false);
        }

        void Tell(JsonElement of)
        {
            foreach (var happened in of.GetProperty("events").EnumerateArray())
            {
                var line = string.Create(
                    CultureInfo.InvariantCulture, $"{happened.GetProperty("seconds").GetDouble(),6:0.0} s  {Text(happened, "text")}");
                if (told.Add(line)) screen.Line(line);
            }
        }
    }

    private static async Task<int> ShowAsync(
        CommonOptions common, ParseResult parsed, AdminClient admin, string id, Action<JsonElement>? tell, CancellationToken stop)
    {
        using var document = JsonDocument.Parse(await admin.GetDrillReportAsync(id, "json", stop).ConfigureAwait(false));
        var report = document.RootElement.Clone();
        tell?.Invoke(report);
        common.Screen(parsed).Show(report, console => PrintReport(console, report, common.SameWorld(parsed)));
        return Text(report, "outcome") == "Passed" ? ClientProgram.Ok : ClientProgram.Failed;
    }

    private static void PrintReport(IAnsiConsole console, JsonElement report, string sameWorld)
    {
        if (report.TryGetProperty("figures", out var figures) && figures.GetArrayLength() > 0)
        {
            var table = Tables.New("what", ">measured", ">at most", "");
            foreach (var figure in figures.EnumerateArray())
            {
                var (value, unit) = (figure.GetProperty("value").GetDouble(), Text(figure, "unit"));
                double? most = figure.TryGetProperty("objective", out var objective) ? objective.GetDouble() : null;
                table.AddRow(
                    Text(figure, "name"), Amount(value, unit), most is { } limit ? Amount(limit, unit) : "",
                    most is null ? "" : value <= most ? "met" : "missed");
            }

            console.Write(table);
        }

        PrintVerdicts(console, report);
        if (IsPractice(report)) console.WriteLine("this was practice: no fault was made, so it says nothing of a loss");
        var why = Text(report, "why");
        console.WriteUnbroken($"{Text(report, "drill")} {Outcome(report)}{(why.Length > 0 ? $": {why}" : "")} "
            + $"(to save its report: activeactive drill report {Text(report, "id")} --html FILE{sameWorld})");
    }

    private static void PrintVerdicts(IAnsiConsole console, JsonElement report)
    {
        var isOfAll = report.GetProperty("verdicts").EnumerateArray().ToLookup(v => Text(v, "result").Length > 0);
        var broken = isOfAll[false].Where(v => v.GetProperty("violations").GetInt32() > 0).ToArray();
        foreach (var verdict in broken)
            console.WriteLine($"broken: {Text(verdict, "promise")}: {verdict.GetProperty("first")[0].GetString()}");
        if (isOfAll[false].Count() is > 0 and var checks && broken.Length == 0)
            console.WriteLine($"all {checks} checks of the drill's own data held");
        foreach (var verdict in isOfAll[true])
        {
            console.WriteLine($"{Text(verdict, "promise")}? {Text(verdict, "result")}");
            foreach (var one in GatewayReports.Items(verdict, "first").Select(one => $"{one}").Except([Text(verdict, "result")]))
                console.WriteLine($"  {one}");
        }

        foreach (var what in GatewayReports.Items(report, "notChecked")) console.WriteLine($"not checked: {what}");
        if (Text(report, "left") is { Length: > 0 } left) console.WriteLine($"the drill's own state was left: {left}");
    }

    private static void Print(IAnsiConsole console, JsonElement drills)
    {
        var known = Tables.New("drill", "begins by itself", "what it does");
        foreach (var drill in drills.GetProperty("drills").EnumerateArray())
            known.AddRow(
                Text(drill, "name"),
                drill.TryGetProperty("next", out var next)
                    ? next.GetDateTimeOffset().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture) : "",
                Text(drill, "about"));
        console.Write(known);
        foreach (var problem in drills.GetProperty("problems").EnumerateArray()) console.WriteLine(problem.GetString()!);
        if (Text(drills, "unknown") is { Length: > 0 } unknown) console.WriteLine(unknown);
        if (drills.TryGetProperty("run", out var run) && Text(run, "phase") != "Over")
            console.WriteLine($"{Text(run, "drill")} runs{(IsPractice(run) ? " as practice" : "")} at {Text(run, "gateway")}: "
                + $"step {run.GetProperty("step").GetInt32()} of {run.GetProperty("steps").GetArrayLength()}");
        if (drills.GetProperty("reports").GetArrayLength() == 0) return;
        var past = Tables.New("id", "when", "drill", "outcome", ">longest pause", ">whole again");
        foreach (var report in drills.GetProperty("reports").EnumerateArray())
            past.AddRow(
                Text(report, "id"),
                report.GetProperty("beganAt").GetDateTimeOffset().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture),
                Text(report, "drill"), Outcome(report), Longest(report, "longest pause"), Longest(report, "whole again"));
        console.Write(past);
        foreach (var report in drills.GetProperty("reports").EnumerateArray())
            if (Text(report, "why") is { Length: > 0 } why) console.WriteLine($"{Text(report, "id")}: {why}");
    }

    private static bool IsPractice(JsonElement of) => of.TryGetProperty("isPractice", out var flag) && flag.GetBoolean();

    private static string Outcome(JsonElement report) =>
        $"{(IsPractice(report) ? "practice " : "")}{Text(report, "outcome").ToLowerInvariant()}";

    /// <summary>The largest of a report's figures with this name prefix.</summary>
    private static string Longest(JsonElement report, string name) =>
        report.GetProperty("figures").EnumerateArray().Where(f => Text(f, "name").StartsWith(name, StringComparison.Ordinal))
        .Select(f => f.GetProperty("value").GetDouble()).DefaultIfEmpty(-1).Max() is >= 0 and var seconds ? Amount(seconds, "s") : "";

    private static string Amount(double value, string unit) => $"{value.ToString("#,0.##", CultureInfo.InvariantCulture)} {unit}".TrimEnd();

    private static string Text(JsonElement of, string name) => of.TryGetProperty(name, out var value) ? value.GetString() ?? "" : "";

    /// <summary>The options that select and configure a drill.</summary>
    private sealed class AskedDrill
    {
        private readonly Argument<string> _drill = new("DRILL") { Description = "drill name (see 'drill list') or drill file" };
        private readonly Option<string?> _site = new("--site")
        {
            Description = "target site (default: a site other than that of the gateway running the drill)", HelpName = "SITE",
        };
        private readonly Option<bool> _practice = new("--practice") { Description = "run everything except the faults" };

        public FaultCommandOption FaultCommand { get; } = new();

        public void AddTo(Command command)
        {
            command.Arguments.Add(_drill);
            command.Options.Add(_site);
            command.Options.Add(_practice);
            command.Options.Add(FaultCommand);
        }

        /// <summary>The request, and the drill's file; null for a drill selected by name.</summary>
        public (JsonObject Body, JsonFile? File) Read(ParseResult parsed)
        {
            var named = parsed.GetValue(_drill)!;
            var file = File.Exists(named) || named.EndsWith(".json", StringComparison.OrdinalIgnoreCase) ? JsonFile.Read(named) : null;
            var body = new JsonObject
            {
                ["drill"] = file is null ? JsonValue.Create(named) : JsonNode.Parse(file.ToJson()),
                ["practice"] = parsed.GetValue(_practice),
            };
            if (parsed.GetValue(_site) is { } about) body["site"] = about;
            if (FaultCommand.Read(parsed) is not null) body["clientFaults"] = true;
            return (body, file);
        }

        /// <summary>The drill's runner must survive it.</summary>
        public AdminClient Admin(CommonOptions common, ParseResult parsed) =>
            common.Admin(parsed, parsed.GetValue(_site) is { } lost ? $"site:{lost}" : null);
    }
}
