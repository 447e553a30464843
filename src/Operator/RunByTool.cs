using System.CommandLine;
using System.IO.Pipes;
using ActiveActive.Client.Commands;

namespace ActiveActive.Operator;

/// <summary>This program as a part of <c>activeactive</c>, which starts it as a process: the two need different library versions.</summary>
internal static class RunByTool
{
    /// <summary>The commands, as the tool names them.</summary>
    public static RootCommand Define(CommonOptions common)
    {
        var root = OperatorProgram.Define(common);
        root.HelpName = ToolSpelling.Tool;
        var repair = root.Subcommands.Single(command => command.Name == "repair");
        var renamed = new Command(ToolSpelling.RepairArbiter, repair.Description) { Action = repair.Action };
        renamed.Aliases.Add(repair.Name); // for 'activeactive operator repair'
        foreach (var option in repair.Options) renamed.Options.Add(option);
        root.Subcommands.Remove(repair);
        root.Subcommands.Add(renamed);
        return root;
    }

    /// <summary>Prints the commands.</summary>
    public static async Task<int> ListAsync(TextWriter output)
    {
        foreach (var command in ListedCommand.Of(Define(new CommonOptions(output, output, _ => null))))
            await output.WriteLineAsync(command.ToString());
        return ClientProgram.Ok;
    }

    /// <summary>Runs one command line, and stops it gracefully when the tool closes the pipe or dies.</summary>
    public static async Task<int> RunAsync(string pipe, IReadOnlyList<string> args)
    {
        // A terminal signals both processes, and 'kill' only the tool. So only the tool counts.
        Console.CancelKeyPress += (_, pressed) => pressed.Cancel = true;
        ToolSpelling.UseOnConsole();
        var common = new CommonOptions(Console.Out, Console.Error, Environment.GetEnvironmentVariable);
        return await ClientProgram.RunAsync(ToolSpelling.Tool, Define(common), common, args, Console.Out, Console.Error, EndOf(pipe));
    }

    private static CancellationToken EndOf(string pipe)
    {
        var ended = new CancellationTokenSource();
        new Thread(() =>
        {
            using var input = new AnonymousPipeClientStream(PipeDirection.In, pipe);
            _ = input.ReadByte();
            ended.Cancel();
        })
        { IsBackground = true }.Start();
        return ended.Token;
    }
}
