using System.CommandLine;
using System.CommandLine.Help;
using System.Reflection;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.LocalWorld.Commands;
using ActiveActive.LocalWorld.Deploying;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.Operator;

namespace ActiveActive.LocalWorld.Tool;

/// <summary>The program <c>activeactive</c>: the local world's commands, with those of <c>client</c> and <c>operator</c>.</summary>
internal static class ToolProgram
{
    private const int Interrupted = 130;

    /// <summary>The tree with only the commands that run on this machine. A new one also needs a group in <see cref="ToolHelp"/>.</summary>
    /// <param name="terminal">Standard output without a filter.</param>
    public static RootCommand DefineLocal(TextWriter terminal)
    {
        var root = new RootCommand { HelpName = CommandTree.Tool };
        UpCommand.Configure(root, terminal);
        Command[] commands =
        [
            DemoCommand.Create(), ChaosCommand.Create(), BackupDrillCommand.Create(), CityLossCommand.Create(), PlanCommand.Create(),
            StoreCommand.Create(), WardenCommand.Create(), CheckCommand.Create(), IssuerCommand.Create(), DeployCommand.Create(),
        ];
        foreach (var command in commands) root.Subcommands.Add(command);
        if (OperatingSystem.IsWindows()) root.Subcommands.Add(WindowsProcesses.CreateCommand());
        return root;
    }

    /// <summary>Adds the other commands. Their options go on each command, since the root has the local world's of those names.</summary>
    public static RootCommand AddRemote(RootCommand tree, CommonOptions common)
    {
        Command[] local = [.. tree.Subcommands];
        ClientProgram.AddCommands(tree, common);
        var stores = new Operator.OwnershipCommands(common);
        foreach (var command in stores.AddCommands(tree)) stores.AddOptions(command);
        foreach (var command in tree.Subcommands.Except(local)) common.AddTo(command);
        return tree;
    }

    /// <summary>Runs one command line on the console.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        switch (args)
        {
            case ["client", .. var rest]:
                return await RunRemoteAsync(common => AsTool(ClientProgram.Define(common), "client").Parse(rest));
            case ["operator", .. var rest]:
                return await RunRemoteAsync(common => AsTool(OperatorProgram.Define(common), "operator").Parse(rest));
            case ["--version"]:
                await Console.Out.WriteLineAsync(Version());
                return ClientProgram.Ok;
        }

        // The other commands are added only if needed: a world's stores and its warden are processes of this program too.
        var tree = DefineLocal(Console.Out);
        var words = CommandWords.Find(args, tree);
        // '@' is a file of arguments, '[' a directive of the parser.
        var isLocal = words is not [var first, ..] || args[first] is ['@' or '[', ..] || CommandTree.Find(tree, args[first]) is not null;
        return isLocal
            ? await RunLocalAsync(tree, args)
            : await RunRemoteAsync(common => AddRemote(tree, common).Parse(CommandWords.ToFront(args, words, tree)));
    }

    private static RootCommand AsTool(RootCommand branch, string word)
    {
        branch.HelpName = $"{CommandTree.Tool} {word}";
        return branch;
    }

    private static async Task<int> RunRemoteAsync(Func<CommonOptions, ParseResult> parse)
    {
        using var interrupts = new Interrupts(TimeProvider.System);
        var common = CommonOptions.OfConsole();
        try
        {
            return await Task.Run(() => CommandTree.RunAsync(parse(common), common, timeToExit: null, interrupts.First))
                .WaitAsync(interrupts.Second);
        }
        catch (OperationCanceledException) when (interrupts.Second.IsCancellationRequested)
        {
            return Interrupted;
        }
    }

    private static async Task<int> RunLocalAsync(RootCommand tree, string[] args)
    {
        Console.SetOut(new VisibleWriter(Console.Out));
        Console.SetError(new VisibleWriter(Console.Error));
        var parsed = tree.Parse(args);
        if (parsed.Action is HelpAction && parsed.CommandResult.Command == tree)
        {
            await Console.Out.WriteAsync(ToolHelp.Of(AddRemote(tree, CommonOptions.OfConsole())));
            return ClientProgram.Ok;
        }

        try
        {
            if (parsed.Errors.Count == 0) return await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
            Mistakes.Report(parsed, Console.Error);
        }
        catch (WorldException error)
        {
            await Console.Error.WriteLineAsync($"{CommandTree.Tool}: {error.Message}");
        }

        // Also for a usage error: 'check' gives the other commands' code for that to warnings.
        return ClientProgram.Failed;
    }

    /// <summary>A build for release appends its revision, which the package's version lacks.</summary>
    private static string Version() =>
        typeof(ToolProgram).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}
