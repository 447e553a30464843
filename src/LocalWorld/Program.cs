using System.CommandLine;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.LocalWorld.Commands;

// Before any parsing: the client has options of the same names.
if (args is ["client", .. var rest]) return await ClientProgram.RunOnConsoleAsync(rest);

if (!OperatingSystem.IsLinux())
{
    await Console.Error.WriteLineAsync(
        "localworld: the local world runs on Linux only (also under WSL): it relies on Linux process control.");
    return 1;
}

var terminal = Console.Out;
Console.SetOut(new VisibleWriter(terminal));
Console.SetError(new VisibleWriter(Console.Error));
var root = new RootCommand("Run all sites on this machine until Ctrl-C. Each store, silo and gateway is a separate process.");
UpCommand.Configure(root, terminal);
root.Subcommands.Add(CheckCommand.Create());
root.Subcommands.Add(new Command("client", "Inspect and operate a running world; 'client --help' lists how."));
root.Subcommands.Add(DemoCommand.Create());
root.Subcommands.Add(ChaosCommand.Create());
root.Subcommands.Add(BackupDrillCommand.Create());
root.Subcommands.Add(CityLossCommand.Create());
root.Subcommands.Add(IssuerCommand.Create());
root.Subcommands.Add(PlanCommand.Create());
root.Subcommands.Add(StoreCommand.Create());
root.Subcommands.Add(WardenCommand.Create());
return await root.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
