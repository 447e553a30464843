using System.CommandLine;
using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using ActiveActive.Operator.Ownership;
using Spectre.Console;

namespace ActiveActive.Operator.Export;

/// <summary><c>export</c>: pauses the application, and writes its shared data back through its own providers (O11).</summary>
/// <param name="common">The options of every command.</param>
/// <param name="access">Finds the arbiter.</param>
internal sealed class ExportCommand(CommonOptions common, Func<ParseResult, OwnershipAccess> access)
{
    private const string Refused = "Nothing was written. Follow the remedies above, or give up that data: --partial.";
    private const string StaysPaused = "The application is paused: run this again to go on, or add --cancel to let it run.";

    private const string Written = "Nothing was changed: plain Orleans may have written since the export, and that would be lost. Stay "
        + "with it, and stop these silos; or move in again, with empty stores and an empty arbiter. To give its writes up, add --force.";

    /// <summary>Listing a site's store, or waiting for a slow database, can take this long.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly Option<string?> _silos = new("--silo")
    { Description = "operations address of one silo per site (default: the local world's)", HelpName = "URL,URL" };
    private readonly Option<bool> _plan = new("--plan") { Description = "only list what would be carried, and what cannot be" };
    private readonly Option<bool> _partial = new("--partial") { Description = "go on without what cannot be carried" };
    private readonly Option<bool> _cancel = new("--cancel")
    { Description = "let the application run again; with --force, --arbiter and no --silo, this needs no running silo" };
    private readonly Option<bool> _force = new("--force")
    { Description = "give up what plain Orleans may have written since an earlier export, also with --cancel" };

    public Command Build()
    {
        var command = new Command(
            "export", "Write shared state, journals and reminders back through the application's own providers, for plain Orleans. Stop "
                + "all callers first. The application stays paused afterwards. Safe to interrupt and rerun, until plain Orleans has "
                + "written: then it is refused. Exits 1 if anything was not carried, except what --partial leaves out.")
        { _silos, _plan, _partial, _cancel, _force };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken stop)
    {
        var cancels = parsed.GetValue(_cancel);
        if (cancels && (parsed.GetValue(_plan) || parsed.GetValue(_partial)))
            throw new UsageException("--cancel ends an export: use it without --plan and --partial.");
        return await (cancels && parsed.GetValue(_silos) is null && access(parsed).KnowsArbiter
            ? CancelAtArbiterAsync(parsed, stop) : RunAtSilosAsync(parsed, stop)).ConfigureAwait(false);
    }

    private async Task<int> RunAtSilosAsync(ParseResult parsed, CancellationToken stop)
    {
        var (screen, world, named) = (common.Screen(parsed), common.World(parsed), parsed.GetValue(_silos));
        var silos = named is null ? world.Silos() : WorldLocator.Urls(named, "--silo");
        var patience = common.Timeout(parsed) < Patience ? Patience : common.Timeout(parsed);
        var key = world.FollowKey(named is null ? null : "--silo");
        AdminClient[] clients =
            [.. silos.Select(silo => new AdminClient([silo], key(), patience, common.Connections(parsed)) { CurrentKey = key })];
        try
        {
            var sites = await ExportingSites.FindAsync(clients, screen, stop).ConfigureAwait(false);
            if (sites.WasPaused && !parsed.GetValue(_force) && !parsed.GetValue(_plan)
                && await sites.FindChangesAsync(stop).ConfigureAwait(false) is { HasFailed: true } changes)
                return End(screen, changes, isFailure: true, Written, showsCarried: false);
            if (parsed.GetValue(_cancel))
            {
                await sites.ResumeAsync(stop).ConfigureAwait(false);
                return Cancelled(screen);
            }

            sites.RequireAll();
            await sites.TryTablesAsync(stop).ConfigureAwait(false);
            if (!parsed.GetValue(_plan)) return await ExportAsync(screen, sites, parsed.GetValue(_partial), stop).ConfigureAwait(false);
            var plan = await sites.PlanAsync("plan", "planning", stop).ConfigureAwait(false);
            var blocks = plan.Blocks(parsed.GetValue(_partial), mayResolve: true);
            return End(screen, plan, blocks, "This is only the plan: none of your data was changed.");
        }
        finally
        {
            foreach (var client in clients) client.Dispose();
        }
    }

    private static async Task<int> ExportAsync(Screen screen, ExportingSites sites, bool isPartial, CancellationToken stop)
    {
        // An application that cannot be exported is not paused for it.
        var plan = await sites.PlanAsync(sites.WasPaused ? "plan" : "prepare", "planning", stop).ConfigureAwait(false);
        if (plan.Blocks(isPartial, mayResolve: true))
            return End(screen, plan, isFailure: true, sites.WasPaused ? $"{Refused} {StaysPaused}" : Refused);
        screen.Line("pausing the application; until 'activeactive export --cancel' it stays paused, even if this command is interrupted");
        try
        {
            return await PauseAndWriteAsync(screen, sites, isPartial, stop).ConfigureAwait(false);
        }
        catch (AdminException)
        {
            screen.Line("The application may be paused: run this again to go on, or add --cancel to let it run.");
            throw;
        }
    }

    private static async Task<int> PauseAndWriteAsync(Screen screen, ExportingSites sites, bool isPartial, CancellationToken stop)
    {
        var unsaved = await sites.PauseAsync(isPartial, stop).ConfigureAwait(false);
        var plan = await sites.PlanAsync("plan", "planning again", stop).ConfigureAwait(false);
        if (unsaved is not null) plan.Add("all", unsaved);
        if (plan.Blocks(isPartial))
        {
            await sites.ResumeAsync(stop).ConfigureAwait(false);
            return End(screen, plan, isFailure: true, $"{Refused} The application runs again.");
        }

        if (!screen.IsJson) Show(screen.Console, plan);
        var survey = await sites.WalkAsync("survey", "noting what the providers have", stop).ConfigureAwait(false);
        var done = survey.HasFailed ? survey : await sites.WalkAsync("write", "writing", stop, isPartial).ConfigureAwait(false);
        if (!done.Blocks(isPartial)) done.AddTroubleOf(await sites.WalkAsync("check", "reading back", stop).ConfigureAwait(false));
        await sites.RequireStillPausedAsync(stop).ConfigureAwait(false);
        var isFailure = done.Blocks(isPartial);
        done.AddTroubleOf(plan);
        return End(screen, done, isFailure, showsCarried: false, last: isFailure ? $"The export is not complete. {StaysPaused}"
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{(done.Lines.All(line => line.IsCarried) ? "Everything" : "All but the above")} is exported; "
                + $"{done.Written:N0} rows had to be changed. The application stays paused: stop its silos, and start plain Orleans."));
    }

    private static int End(Screen screen, ExportTally tally, bool isFailure, string last, bool showsCarried = true)
    {
        screen.Show(new { succeeded = !isFailure, tally.Written, tally.Lines, message = last }, console =>
        {
            Show(console, tally, showsCarried);
            console.WriteLine(last);
        });
        return isFailure ? ClientProgram.Failed : ClientProgram.Ok;
    }

    private static void Show(IAnsiConsole console, ExportTally tally, bool showsCarried = true)
    {
        var table = Tables.New("site", "what", ">records", "goes to");
        foreach (var line in tally.Lines.Where(line => showsCarried && line.IsCarried))
            table.AddRow(line.Site, line.Subject, line.Count, line.Detail);
        if (!table.IsEmpty) console.Write(table);
        foreach (var line in tally.Lines.Where(line => !line.IsCarried))
            console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{(line.Fate is ExportLine.Left or ExportLine.Noted ? "not carried" : line.Fate)} in site {line.Site}: {line.Subject} "
                + $"({line.Count:N0}, such as {line.Example}): {line.Detail}"));
    }

    private static int Cancelled(Screen screen)
    {
        screen.Show(new { paused = false }, console => console.WriteLine(
            "The application runs again. What it writes from now on is not in its providers, until the next export."));
        return ClientProgram.Ok;
    }

    /// <summary>A silo that calls its grains as it starts cannot start during the pause.</summary>
    private async Task<int> CancelAtArbiterAsync(ParseResult parsed, CancellationToken stop)
    {
        var arbiter = access(parsed).Connect(common.Timeout(parsed));
        using var connection = arbiter as IDisposable;
        if (!parsed.GetValue(_force) && await ExportPause.ReadAsync(arbiter, stop).ConfigureAwait(false) is { Stage: ExportStage.Closed })
        {
            try
            {
                return await RunAtSilosAsync(parsed, stop).ConfigureAwait(false);
            }
            catch (Exception error) when (error is AdminException or UsageException)
            {
                throw new ConflictException(
                    $"only the silos can tell whether plain Orleans has written since the export, and they were not reached: "
                    + $"{error.Message} Name them with --silo. If it has not run, add --force.");
            }
        }

        await ExportPause.SetAsync(arbiter, ExportStage.Over, stop).ConfigureAwait(false);
        return Cancelled(common.Screen(parsed));
    }
}
