using System.CommandLine;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;

namespace ActiveActive.Client.Commands;

/// <summary>The command line: parses, runs one command, and turns what went wrong into one line and an exit code.</summary>
public static class ClientProgram
{
    /// <summary>The command did what it was asked.</summary>
    public const int Ok = 0;

    /// <summary>The command failed, or a check it made failed.</summary>
    public const int Failed = 1;

    /// <summary>The command line, a file or an address it names is wrong.</summary>
    public const int Usage = 2;

    /// <summary>Runs one command line.</summary>
    /// <param name="args">The arguments.</param>
    /// <param name="output">Where results go.</param>
    /// <param name="error">Where errors go.</param>
    /// <param name="environment">Looks up an environment variable.</param>
    /// <param name="cancellationToken">Ends the command; a load still prints its summary.</param>
    /// <returns><see cref="Ok"/>, <see cref="Failed"/> or <see cref="Usage"/>.</returns>
    public static Task<int> RunAsync(
        IReadOnlyList<string> args, TextWriter output, TextWriter error, Func<string, string?> environment,
        CancellationToken cancellationToken)
    {
        var common = new CommonOptions(output, error, environment);
        return RunAsync("client", Define(common), common, args, output, error, cancellationToken);
    }

    internal static RootCommand Define(CommonOptions common)
    {
        var root = new RootCommand(
            "Shop client, load generator and admin tool for an active-active shop. Exit codes: 0 success, 1 failure, 2 usage error.");
        common.AddTo(root);
        root.Subcommands.Add(ShopCommands.Create(common));
        root.Subcommands.Add(LoadCommand.Create(common));
        root.Subcommands.Add(VerifyCommand.Create(common));
        root.Subcommands.Add(RepairCommand.Create(common));
        root.Subcommands.Add(ReplicationCommands.Create(common));
        root.Subcommands.Add(ConflictCommands.Create(common));
        root.Subcommands.Add(SitesCommands.Create(common));
        root.Subcommands.Add(OwnershipCommands.Create(common));
        root.Subcommands.Add(FarCommands.Create(common));
        root.Subcommands.Add(OutboxCommands.Create(common));
        root.Subcommands.Add(TrafficCommands.Create(common));
        root.Subcommands.Add(FailoverCommands.Create(common));
        root.Subcommands.Add(DrillCommands.Create(common));
        root.Subcommands.Add(ReservationCommands.Create(common));
        root.Subcommands.Add(AuditCommands.Create(common));
        root.Subcommands.Add(SecretsCommands.Create(common));
        foreach (var command in OperatorCommands.Create(common)) root.Subcommands.Add(command);
        return root;
    }

    /// <summary>Runs one command line on the console. The first Ctrl-C stops it gracefully; the second kills the process.</summary>
    internal static async Task<int> RunOnConsoleAsync(IReadOnlyList<string> args)
    {
        using var stop = new CancellationTokenSource();
        Console.CancelKeyPress += (_, pressed) =>
        {
            if (stop.IsCancellationRequested) return;
            pressed.Cancel = true;
            stop.Cancel();
        };
        return await RunAsync(args, Console.Out, Console.Error, Environment.GetEnvironmentVariable, stop.Token).ConfigureAwait(false);
    }

    /// <summary>Runs one command line of any program with these options.</summary>
    internal static async Task<int> RunAsync(
        string name, RootCommand root, CommonOptions common, IReadOnlyList<string> args, TextWriter output, TextWriter error,
        CancellationToken cancellationToken)
    {
        (output, error) = (new VisibleWriter(output), new VisibleWriter(error));
        var parsed = root.Parse(args);
        if (parsed.Errors.Count > 0)
        {
            foreach (var mistake in Mistakes.Of(parsed)) await error.WriteLineAsync(mistake).ConfigureAwait(false);
            await error.WriteLineAsync($"Run '{name} {Path(parsed)}--help' for usage.").ConfigureAwait(false);
            return Usage;
        }

        try
        {
            var invocation = new InvocationConfiguration
            {
                Output = output, Error = error, EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = FaultCommandOption.TimeToExit(parsed),
            };
            return await parsed.InvokeAsync(invocation, cancellationToken).ConfigureAwait(false);
        }
        catch (UsageException e)
        {
            common.Screen(parsed).Fail(e.Message, "usage", CallOutcome.NotApplied);
            return Usage;
        }
        catch (ActiveActiveException e)
        {
            common.Screen(parsed).Fail(e.Message, e.Slug, e.Outcome);
            return Failed;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            common.Screen(parsed).Fail("cancelled before a response arrived.", "cancelled", CallOutcome.Unknown);
            return Failed;
        }
    }

    private static string Path(ParseResult parsed)
    {
        var names = new Stack<string>();
        for (var at = parsed.CommandResult; at.Parent is System.CommandLine.Parsing.CommandResult parent; at = parent)
            names.Push(at.Command.Name);
        return names.Count == 0 ? "" : string.Join(' ', names) + " ";
    }
}
