using System.CommandLine;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;

namespace ActiveActive.Client.Commands;

/// <summary>
/// Runs the commands that go to gateways, stores and the arbiter. The tool has the whole tree of them; <c>client</c> and <c>operator</c>
/// each have one branch.
/// </summary>
internal static class CommandTree
{
    /// <summary>The tool's name, which all advice uses.</summary>
    public const string Tool = "activeactive";

    /// <summary>A deployment's script passes it to a program that stands in for the tool. A container's arguments come before it.</summary>
    private const string AsTool = "--spell-as-tool";

    /// <summary>The group that both branches add to.</summary>
    public static Command FarGroup(Command tree)
    {
        if (Find(tree, "far") is { } existing) return existing;
        var far = new Command("far", "Work with the far site.");
        tree.Subcommands.Add(far);
        return far;
    }

    /// <summary>The command of a group that a word names; null if there is none.</summary>
    public static Command? Find(Command group, string word) =>
        group.Subcommands.FirstOrDefault(command => command.Name == word || command.Aliases.Contains(word));

    /// <summary>Runs a branch's program on the console. The first Ctrl-C stops it gracefully; the second kills the process.</summary>
    public static async Task<int> RunOnConsoleAsync(Func<CommonOptions, RootCommand> define, string[] args)
    {
        using var stop = new CancellationTokenSource();
        Console.CancelKeyPress += (_, pressed) =>
        {
            if (stop.IsCancellationRequested) return;
            pressed.Cancel = true;
            stop.Cancel();
        };
        var common = CommonOptions.OfConsole();
        return await RunBranchAsync(define(common), common, args, stop.Token).ConfigureAwait(false);
    }

    /// <summary>Runs one command line of a branch's program, which a termination signal ends within a bounded time.</summary>
    public static Task<int> RunBranchAsync(RootCommand root, CommonOptions common, IReadOnlyList<string> args, CancellationToken stop)
    {
        if (args.Contains(AsTool)) root.HelpName = Tool;
        var parsed = root.Parse([.. args.Where(argument => argument != AsTool)]);
        return RunAsync(parsed, common, FaultCommandOption.TimeToExit(parsed), stop);
    }

    /// <summary>Runs a command, and turns what went wrong into one line and an exit code.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="common">The options that its tree was made with.</param>
    /// <param name="timeToExit">How long it may go on after a signal; null if the caller handles signals.</param>
    /// <param name="stop">Ends the command.</param>
    public static async Task<int> RunAsync(ParseResult parsed, CommonOptions common, TimeSpan? timeToExit, CancellationToken stop)
    {
        var invocation = new InvocationConfiguration
        {
            Output = new VisibleWriter(common.Output),
            Error = new VisibleWriter(common.Error),
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = timeToExit,
        };
        if (parsed.Errors.Count > 0)
        {
            Mistakes.Report(parsed, invocation.Error);
            return ClientProgram.Usage;
        }

        try
        {
            return await parsed.InvokeAsync(invocation, stop).ConfigureAwait(false);
        }
        catch (UsageException e)
        {
            common.Screen(parsed).Fail(e.Message, "usage", CallOutcome.NotApplied);
            return ClientProgram.Usage;
        }
        catch (ActiveActiveException e)
        {
            common.Screen(parsed).Fail(e.Message, e.Slug, e.Outcome);
            return ClientProgram.Failed;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            common.Screen(parsed).Fail("cancelled before a response arrived.", "cancelled", CallOutcome.Unknown);
            return ClientProgram.Failed;
        }
    }
}
