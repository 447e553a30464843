using System.CommandLine;
using System.CommandLine.Help;
using System.Reflection;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.LocalWorld.Commands;
using ActiveActive.LocalWorld.Deploying;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.LocalWorld.Tool;

/// <summary>
/// The command line of <c>activeactive</c>. It finds the command, and leaves the parsing to the program that has it: the local world,
/// the client and the operator have options of the same names.
/// </summary>
internal static class ToolProgram
{
    private const string Tool = ToolSpelling.Tool;

    /// <summary>The commands of this program itself. A new one also needs a group in <see cref="ToolHelp"/>.</summary>
    /// <param name="terminal">Standard output without a filter.</param>
    public static RootCommand DefineLocal(TextWriter terminal)
    {
        var root = new RootCommand();
        UpCommand.Configure(root, terminal);
        Command[] worlds =
        [
            DemoCommand.Create(), ChaosCommand.Create(), BackupDrillCommand.Create(), CityLossCommand.Create(), PlanCommand.Create(),
            StoreCommand.Create(), WardenCommand.Create(),
        ];
        foreach (var command in worlds) root.Subcommands.Add(command);
        if (OperatingSystem.IsWindows()) root.Subcommands.Add(WindowsProcesses.CreateCommand());
        root.Subcommands.Add(CheckCommand.Create());
        root.Subcommands.Add(IssuerCommand.Create());
        root.Subcommands.Add(DeployCommand.Create());
        return root;
    }

    /// <summary>Runs one command line on the console.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        var local = DefineLocal(Console.Out);
        ToolSpelling.UseOnConsole();
        try
        {
            return args switch
            {
                ["client", .. var rest] => await ClientProgram.RunOnConsoleAsync(rest),
                ["operator", .. var rest] => await OperatorProcess.RunAsync(rest),
                ["--version"] => Print(Console.Out, $"{Version()}\n", ClientProgram.Ok),
                _ => await DispatchAsync(args, local),
            };
        }
        catch (WorldException error)
        {
            return Print(Console.Error, $"{Tool}: {error.Message}\n", ClientProgram.Failed);
        }
    }

    /// <summary>The commands that the help lists. A group that two programs have is listed by its commands.</summary>
    public static ListedCommand[] Merge(IEnumerable<ListedCommand> listed) =>
    [
        .. listed.GroupBy(command => command.Name.Split(' ')[0]).SelectMany(same => same.Count(command => command.Name == same.Key) > 1
            ? same.Where(command => command.Name != same.Key) : same.Where(command => command.Name == same.Key)),
    ];

    private static async Task<int> DispatchAsync(string[] args, RootCommand local)
    {
        var words = Words(args, local);
        // '@' is a file of arguments, '[' a directive of the parser.
        if (words is [] or [['@' or '[', ..], ..] || Find(local, words[0]) is not null) return await RunLocalAsync(args, local);
        var (word, path) = (words[0], string.Join(' ', words.Take(2)));
        var ofClient = Find(DefineClient(), word);
        if (ofClient is not null && (ofClient.Subcommands.Count == 0 || (words.Count > 1 && Find(ofClient, words[1]) is not null)))
            return await ClientProgram.RunOnConsoleAsync(args);

        var operators = await OperatorProcess.ListAsync();
        var isOperators = operators.Any(command => command.Name == word);
        if (ofClient is not null && !isOperators) return await ClientProgram.RunOnConsoleAsync(args);
        if (ofClient is null ? isOperators : words.Count > 1 && operators.Any(command => command.Name == path))
            return await OperatorProcess.RunAsync(args);

        var listed = Listed(local, operators);
        if (ofClient is null) return Unknown(word, listed);
        if (words.Count > 1) return Unknown(path, [.. ToolHelp.Below(listed, word)]);
        var help = ToolHelp.OfGroup(word, ToolHelp.Below(Merge(listed), word));
        return args.Any(IsHelp) ? Print(Console.Out, help, ClientProgram.Ok) : Print(Console.Error, help, ClientProgram.Usage);
    }

    private static async Task<int> RunLocalAsync(string[] args, RootCommand local)
    {
        Console.SetOut(new VisibleWriter(Console.Out));
        Console.SetError(new VisibleWriter(Console.Error));
        var parsed = local.Parse(args);
        var command = parsed.CommandResult.Command;
        if (parsed.Action is HelpAction && command == local)
            return Print(Console.Out, ToolHelp.Of(Merge(Listed(local, await OperatorProcess.ListAsync())), local), ClientProgram.Ok);
        if (parsed.Errors.Count == 0) return await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
        var advice = $"Run '{Tool} {(command == local ? "" : $"{command.Name} ")}--help' for usage.";
        // Not the client's code for a usage error, which 'check' gives for warnings.
        return Print(Console.Error, $"{string.Join('\n', Mistakes.Of(parsed).Append(advice))}\n", ClientProgram.Failed);
    }

    /// <summary>The arguments that are neither options nor their values. Any unknown option before a command takes a value.</summary>
    private static List<string> Words(string[] args, RootCommand local)
    {
        var words = new List<string>();
        for (var i = 0; i < args.Length; i++)
        {
            var argument = args[i];
            if (IsHelp(argument)) continue;
            if (!argument.StartsWith('-')) words.Add(argument);
            else if (argument == "--version" || local.Options.Any(option => option.Name == argument && option is Option<bool>))
                i += i + 1 < args.Length && bool.TryParse(args[i + 1], out _) ? 1 : 0;
            else if (!argument.AsSpan().ContainsAny('=', ':')) i++;
        }

        return words;
    }

    private static bool IsHelp(string argument) => argument is "--help" or "-h" or "-?" or "/h" or "/?";

    private static Command? Find(Command group, string word) =>
        group.Subcommands.FirstOrDefault(command => command.Name == word || command.Aliases.Contains(word));

    private static RootCommand DefineClient() => ClientProgram.Define(new CommonOptions(TextWriter.Null, TextWriter.Null, _ => null));

    private static ListedCommand[] Listed(RootCommand local, ListedCommand[] operators) =>
        [.. ListedCommand.Of(local), .. ListedCommand.Of(DefineClient()), .. operators];

    private static int Unknown(string typed, ListedCommand[] listed)
    {
        string[] names = [.. listed.Select(command => command.Name)];
        var meant = Array.Find(names, name => name.EndsWith($" {typed}", StringComparison.Ordinal))
            ?? NearestName.Find(typed, [.. names, "client", "operator"]);
        var guess = meant is null || meant == typed ? "." : $": did you mean {meant}?";
        return Print(
            Console.Error, VisibleWriter.Show($"'{typed}' is not a command{guess}\nRun '{Tool} --help' for usage.\n"), ClientProgram.Usage);
    }

    /// <summary>A build for release appends its revision, which the package's version lacks.</summary>
    private static string Version() =>
        typeof(ToolProgram).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    private static int Print(TextWriter to, string text, int code)
    {
        to.Write(text);
        return code;
    }
}
