using System.CommandLine;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using ActiveActive.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary>The operator's commands: what runs where, faults on command, drains.</summary>
internal static class OperatorCommands
{
    public static IEnumerable<Command> Create(CommonOptions common)
    {
        yield return StatusCommand.Create(common);
        yield return DoctorCommand.Create(common);
        yield return Fault(
            common, "kill", FaultKinds.Kill, "Kill a process or a whole site.",
            Target("silo, gateway or store by name (a-1, gateway-a, store-b), or site:a for a whole site"),
            For("how long a killed site stays down; a single process restarts immediately"));
        yield return Fault(
            common, "erase", FaultKinds.Erase, "Kill a hub or a store and delete its data. It restarts empty.",
            Target("hub or store by name (hub-a, store-b)"), null);
        yield return Fault(
            common, "pause", FaultKinds.Pause, "Suspend a process (SIGSTOP). It resumes automatically.",
            Target("process by name, or site:a for a whole site"), For("how long it stays suspended"));
        yield return Resume(common);
        yield return Partition(common);
        yield return Delay(common);
        yield return Fault(
            common, "fill", FaultKinds.Fill, "Make a store reject writes, as if it were out of memory.",
            Target("store by name (store-b); redis-server only"), For("how long it rejects writes"));
        yield return Unfit(common);
        yield return Heal(common);
        yield return Start(common);
        yield return Drain(common, "drain", "Send new calls to the other sites; calls in flight finish.", drain: true);
        yield return Drain(common, "undrain", "Send calls to a drained site again.", drain: false);
    }

    /// <summary>A fault that needs only a target and, unless it is instantaneous, a duration.</summary>
    private static Command Fault(
        CommonOptions common, string name, string kind, string description, Argument<string> target, Option<GivenTime?>? time) =>
        Make(common, name, description, [target], time is null ? [] : [time], (p, admin, stop) => StartAsync(
            common, p, admin,
            new FaultRequest { Kind = kind, Target = p.GetValue(target)!, DurationSeconds = time is null ? null : Seconds(p, time) },
            stop));

    private static Command Resume(CommonOptions common)
    {
        var target = Target("same as for 'pause'");
        return Make(common, "resume", "Resume a paused process now.", [target], [], (p, admin, stop) =>
            EndAsync(common, p, admin, f => f.Kind == FaultKinds.Pause && f.Target == p.GetValue(target),
                $"{p.GetValue(target)} is not paused", stop));
    }

    private static Command Partition(CommonOptions common)
    {
        var target = Target("silo by name (cut off from the other silos of its cluster), or link:a-b (link:a>b for one way)");
        var time = For("duration of the fault");
        var mode = new Option<string>("--mode")
        {
            Description =
            "stall: connections stay open but carry nothing; refuse: they are closed and new ones refused. A link always stalls",
            DefaultValueFactory = _ => FaultKinds.Stall,
        };
        mode.AcceptOnlyFromAmong(FaultKinds.Stall, FaultKinds.Refuse);
        return Make(common,
            "partition", "Cut a silo off from its cluster, or the sites from each other.", [target], [mode, time], (p, admin, stop) =>
        {
            var name = p.GetValue(target)!;
            var isLink = name.StartsWith("link:", StringComparison.Ordinal);
            if (isLink && p.GetResult(mode) is { Implicit: false } && p.GetValue(mode) == FaultKinds.Refuse)
                throw new UsageException("a link cannot refuse: omit --mode, or name a silo.");
            var kind = isLink ? FaultKinds.Cut : p.GetValue(mode)!;
            return StartAsync(
                common, p, admin, new FaultRequest { Kind = kind, Target = name, DurationSeconds = Seconds(p, time) }, stop);
        });
    }

    private static Command Delay(CommonOptions common)
    {
        var target = Target("link:a-b, or link:a>b for one way");
        var delay = Durations.Argument("one-way delay, such as 40ms; at most 10s", ("0s", "10s"), unit: "ms");
        var time = For("duration of the fault");
        return Make(common, "delay", "Add latency to the link between the sites.", [target, delay], [time], (p, admin, stop) => StartAsync(
            common,
            p,
            admin,
            new FaultRequest
            {
                Kind = FaultKinds.Delay, Target = p.GetValue(target)!, DelayMilliseconds = p.GetValue(delay)!.Span.TotalMilliseconds,
                DurationSeconds = Seconds(p, time)
            },
            stop));
    }

    private static Command Unfit(CommonOptions common)
    {
        var target = Target("silo by name, or site:a for all silos of a site");
        var time = For("duration of the fault");
        var hold = new Option<bool>("--hold") { Description = "make activations hang instead of fail" };
        return Make(common, "unfit", "Make activation fail for grains whose keys end in -1.", [target], [hold, time],
            (p, admin, stop) => StartAsync(
                common, p, admin, new FaultRequest
                {
                    Kind = p.GetValue(hold) ? FaultKinds.Hold : FaultKinds.Abort, Target = p.GetValue(target)!,
                    DurationSeconds = Seconds(p, time),
                }, stop));
    }

    private static Command Heal(CommonOptions common)
    {
        var target = new Argument<string?>("TARGET")
        { Description = "fault target or id (default: all faults)", Arity = ArgumentArity.ZeroOrOne };
        return Make(common, "heal", "End faults.", [target], [], (p, admin, stop) =>
            EndAsync(common, p, admin, f => p.GetValue(target) is not { } wanted || f.Target == wanted || f.Id == wanted,
                p.GetValue(target) is { } name ? $"no fault is active on {name}" : null, stop));
    }

    private static Command Start(CommonOptions common)
    {
        var name = new Argument<string>("PROCESS") { Description = "silo, gateway, store, hub or arbiter member by name (store-b)" };
        return Make(common, "start", "Restart a process that the local world has given up on.", [name], [], async (p, admin, stop) =>
        {
            var path = $"admin/processes/{Uri.EscapeDataString(p.GetValue(name)!)}/start";
            var process = await admin.SendJsonAsync(HttpMethod.Post, path, null, stop).ConfigureAwait(false);
            common.Screen(p).Show(
                process, console => console.WriteLine($"{p.GetValue(name)} starts; 'activeactive doctor' says how it goes"));
        });
    }

    private static Command Drain(CommonOptions common, string name, string description, bool drain)
    {
        var site = new Argument<string>("SITE") { Description = "site id" };
        return Make(common, name, description, [site], [], async (p, admin, stop) =>
        {
            await admin.DrainAsync(p.GetValue(site)!, drain, stop).ConfigureAwait(false);
            common.Screen(p).Show(
                new { site = p.GetValue(site), drained = drain },
                console => console.WriteLine($"site {p.GetValue(site)} {(drain ? "is drained" : "takes calls again")}"));
        });
    }

    private static Argument<string> Target(string description) => new("TARGET") { Description = description };

    private static Option<GivenTime?> For(string description) =>
        Durations.Option("--for", $"{description} (default 30s, at most 10m)", ("100ms", "10m"));

    private static double? Seconds(ParseResult parsed, Option<GivenTime?> time) => parsed.GetValue(time)?.Span.TotalSeconds;

    private static Command Make(
        CommonOptions common, string name, string description, Argument[] arguments, Option[] options,
        Func<ParseResult, AdminClient, CancellationToken, Task> act)
    {
        var command = new Command(name, description);
        foreach (var argument in arguments) command.Arguments.Add(argument);
        foreach (var option in options) command.Options.Add(option);
        command.SetAction(async (parsed, stop) =>
        {
            using var admin = common.Admin(parsed, parsed.GetResult("TARGET") is null ? null : parsed.GetValue<string?>("TARGET"));
            await act(parsed, admin, stop).ConfigureAwait(false);
            return ClientProgram.Ok;
        });
        return command;
    }

    private static async Task StartAsync(
        CommonOptions common, ParseResult parsed, AdminClient admin, FaultRequest fault, CancellationToken stop)
    {
        var started = await admin.StartFaultAsync(fault, stop).ConfigureAwait(false);
        if (started.State == "failed")
            throw new AdminException("fault-failed", CallOutcome.NotApplied, started.Detail ?? $"{fault.Kind} {fault.Target} failed.");
        common.Screen(parsed).Show(started, console =>
        {
            var processes = started.Processes.Count == 0 ? "" : $" ({string.Join(", ", started.Processes)})";
            if (started.State != "active")
            {
                console.WriteLine($"{started.Kind} {started.Target}{processes}: done");
                return;
            }

            console.WriteLine(
                $"{started.Kind} {started.Target}{processes}: fault {started.Id}, until {started.Until.ToLocalTime():HH:mm:ss}");
            console.WriteUnbroken($"end it now with: activeactive heal {started.Id}{common.SameWorld(parsed)}");
        });
    }

    private static async Task EndAsync(
        CommonOptions common, ParseResult parsed, AdminClient admin, Func<FaultStatus, bool> match, string? whenNone,
        CancellationToken stop)
    {
        var active = (await admin.GetFaultsAsync(stop).ConfigureAwait(false)).Where(f => f.State == "active").ToArray();
        var ending = active.Where(match).ToArray();
        if (ending.Length == 0 && whenNone is not null)
            throw new AdminException(
                ErrorSlugs.NotFound, CallOutcome.NotApplied,
                $"{whenNone}; "
                + $"active are: {(active.Length == 0 ? "none" : string.Join(", ", active.Select(f => $"{f.Kind} {f.Target} ({f.Id})")))}.");
        foreach (var fault in ending) await admin.EndFaultAsync(fault.Id, stop).ConfigureAwait(false);
        common.Screen(parsed).Show(
            new { ended = ending.Select(f => f.Id) },
            console => console.WriteLine(
                ending.Length == 0 ? "no fault is active" : $"ended {string.Join(", ", ending.Select(f => $"{f.Kind} {f.Target}"))}"));
    }
}
