using System.CommandLine;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.LocalWorld.Warden;
using ActiveActive.Planning;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.LocalWorld.Commands;

/// <summary>
/// <c>plan</c>: for an external runner of a world's processes, such as an Aspire app host. Prints them as JSON on one line, then holds the
/// world's folder and ports until its input ends, and acts as warden of the processes started from the plan.
/// </summary>
/// <remarks>The caller holds the write end of the input. The kernel closes it however the caller dies.</remarks>
internal static class PlanCommand
{
    /// <summary>After this, processes still stopping gracefully are killed.</summary>
    private static readonly TimeSpan GoodOrder = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>A quick restart may find processes still shutting down.</summary>
    private static readonly TimeSpan Patience = GoodOrder + TimeSpan.FromSeconds(5);

    public static Command Create()
    {
        var data = new Option<string>("--data") { Description = "Folder of the world's data.", Required = true };
        var silos = new Option<int>("--silos") { Description = "Silos of each site.", Required = true };
        var service = new Option<string>("--service-id") { Description = "Service id of the application." };
        var (store, hub, sites) = (StoreKinds.Option(), HubKinds.Option(), SitesOption.Create());
        var command = new Command("plan", "Print what runs in a world, and hold its folder until the input ends.")
        { data, silos, service, store, hub, sites };
        command.Hidden = true;
        command.SetAction((parsed, _) =>
        {
            var (folder, number) = (parsed.GetRequiredValue(data), parsed.GetRequiredValue(silos));
            var options = new WorldOptions
            {
                Data = folder, Silos = number, ServiceId = parsed.GetValue(service) ?? "", FolderPatience = Patience,
                Hub = parsed.GetValue(hub) ?? "",
            };
            return RunAsync(
                options with { Store = parsed.GetValue(store) ?? "", Sites = SitesOption.Split(parsed.GetValue(sites)) },
                Console.In, Console.Out, Console.Error, TimeProvider.System);
        });
        return command;
    }

    /// <summary>Does it.</summary>
    /// <returns>Exit code: 1 if the world cannot be prepared; the error output says why.</returns>
    internal static async Task<int> RunAsync(
        WorldOptions options, TextReader input, TextWriter output, TextWriter errors, TimeProvider time)
    {
        // A signal to the terminal or group is meant for the plan's caller; we exit after it.
        using var interrupt = PosixSignalRegistration.Create(System.Runtime.InteropServices.PosixSignal.SIGINT, c => c.Cancel = true);
        using var hangUp = PosixSignalRegistration.Create(System.Runtime.InteropServices.PosixSignal.SIGHUP, c => c.Cancel = true);
        using var terminate = PosixSignalRegistration.Create(System.Runtime.InteropServices.PosixSignal.SIGTERM, c => c.Cancel = true);
        using var http = new HttpClient();
        try
        {
            using var world = await PreparedWorld.OpenAsync(options with { OnlyPlanned = true }, http, time, CancellationToken.None);
            _ = new ProcessLedger(world.Plan.Folder.LedgerFile, world.Plan.RunId, NullLogger.Instance);
            await output.WriteLineAsync(JsonSerializer.Serialize(Describe(world), PlannedWorldJson.Default.PlannedWorld));
            await output.FlushAsync();
            await input.ReadToEndAsync();
            await EndAsync(world.Plan.RunId, time);
            return 0;
        }
        catch (WorldException error)
        {
            await errors.WriteLineAsync(error.Message);
            return 1;
        }
    }

    private static async Task EndAsync(string runId, TimeProvider time)
    {
        await new Polling(time, GoodOrder, Poll).UntilAsync(() => !RunMarker.Find(runId).Any(), CancellationToken.None);
        await OrphanReaper.ReapAsync([], runId, GoodOrder, time);
    }

    private static PlannedWorld Describe(PreparedWorld world) => new(
        world.Key.Text,
        [
            .. world.Processes.Select(process => Describe(process, world.Plan)),
            new PlannedProcess
            {
                Name = "groups", // of strong state: created before any silo starts
                Command = OperatorRun.Command(world.Plan, "create"),
                Environment = Marked([], world.Plan),
                Addresses = new Dictionary<string, Uri>(),
            },
        ]);

    private static PlannedProcess Describe(ProcessSpec process, WorldPlan plan) => new()
    {
        Name = process.Name,
        Command = process.Role is ProcessRole.Silo or ProcessRole.Gateway ? [] : [process.FileName, .. process.Arguments],
        Environment = Marked(process.Environment, plan),
        Addresses = Addresses(process),
        Question = process.Probe.Question,
    };

    private static Dictionary<string, Uri> Addresses(ProcessSpec process) => process.Role switch
    {
        ProcessRole.Silo => new() { ["operations"] = new Uri(process.OperationsUrl!) },
        ProcessRole.Gateway => new() { ["http"] = new Uri(process.Endpoint), ["console"] = new Uri(process.OperationsUrl!) },
        ProcessRole.Arbiter => new() { ["http"] = new Uri(process.Endpoint) },
        _ when process.Kind == SiteStoreRole.Postgres => new() { ["tcp"] = new Uri($"tcp://{new Uri(process.Endpoint).Authority}") },
        _ => new() { ["tcp"] = new Uri($"tcp://{process.Endpoint}") },
    };

    private static Dictionary<string, string> Marked(IEnumerable<KeyValuePair<string, string>> environment, WorldPlan plan)
    {
        var marked = new Dictionary<string, string>(ChildProcess.ManyOnOneMachine) { [RunMarker.Variable] = plan.RunId };
        foreach (var (key, value) in environment) marked[key] = value;
        return marked;
    }
}
