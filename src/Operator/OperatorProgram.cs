using System.CommandLine;
using ActiveActive.Client.Commands;
using ActiveActive.Operator.Import;

namespace ActiveActive.Operator;

/// <summary>The command line.</summary>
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
        return ClientProgram.RunAsync("operator", Define(common), common, args, output, error, cancellationToken);
    }

    internal static RootCommand Define(CommonOptions common)
    {
        var root = new RootCommand(
            "Works directly on the arbiter and the stores: ownership of strong state, backup, restore and moving. Also imports existing "
            + "state. Exit codes: 0 success, 1 failure, 2 usage error.");
        common.AddTo(root);
        new OwnershipCommands(common).AddTo(root);
        new ImportCommand(common).AddTo(root);
        return root;
    }
}
