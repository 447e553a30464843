using System.CommandLine;
using ActiveActive.Client.Commands;

namespace ActiveActive.Operator;

/// <summary>The program <c>operator</c>: the commands that work on the stores and the arbiter.</summary>
public static class OperatorProgram
{
    /// <summary>Runs one command line; exit codes as those of <see cref="ClientProgram"/>.</summary>
    /// <param name="args">The arguments.</param>
    /// <param name="output">Where results go.</param>
    /// <param name="error">Where errors go.</param>
    /// <param name="environment">Looks up an environment variable.</param>
    /// <param name="cancellationToken">Ends the command.</param>
    public static Task<int> RunAsync(
        IReadOnlyList<string> args, TextWriter output, TextWriter error, Func<string, string?> environment,
        CancellationToken cancellationToken)
    {
        var common = new CommonOptions(output, error, environment);
        return CommandTree.RunBranchAsync(Define(common), common, args, cancellationToken);
    }

    internal static RootCommand Define(CommonOptions common)
    {
        var root = new RootCommand(
            "Works directly on the arbiter and the stores: ownership of strong state, backup, restore and moving. Also imports existing "
            + "state. Exit codes: 0 success, 1 failure, 2 usage error.")
        { HelpName = "operator" };
        var branch = new OwnershipCommands(common);
        common.AddTo(root);
        branch.AddOptions(root);
        branch.AddCommands(root);
        // This program's released spelling. In the tool, 'repair' is the command that mends damaged copies.
        CommandTree.Find(root, OwnershipCommands.RepairArbiter)!.Aliases.Add("repair");
        return root;
    }
}
