using System.CommandLine;

namespace ActiveActive.Client.Commands;

/// <summary>The program <c>client</c>: the commands that go through the gateways.</summary>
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
        return CommandTree.RunBranchAsync(Define(common), common, args, cancellationToken);
    }

    internal static RootCommand Define(CommonOptions common)
    {
        var root = new RootCommand(
            "Shop client, load generator and admin tool for an active-active shop. Exit codes: 0 success, 1 failure, 2 usage error.")
        { HelpName = "client" };
        common.AddTo(root);
        AddCommands(root, common);
        return root;
    }

    /// <summary>Adds this branch to a tree. Its commands need the options of <paramref name="common"/>.</summary>
    internal static void AddCommands(Command tree, CommonOptions common)
    {
        Command[] commands =
        [
            ShopCommands.Create(common), LoadCommand.Create(common), VerifyCommand.Create(common), RepairCommand.Create(common),
            ReplicationCommands.Create(common), ConflictCommands.Create(common), SitesCommands.Create(common),
            OwnershipCommands.Create(common), OutboxCommands.Create(common), TrafficCommands.Create(common),
            FailoverCommands.Create(common), DrillCommands.Create(common), ReservationCommands.Create(common),
            AuditCommands.Create(common), SecretsCommands.Create(common), .. OperatorCommands.Create(common),
        ];
        foreach (var command in commands) tree.Subcommands.Add(command);
        CommandTree.FarGroup(tree).Subcommands.Add(FarCommands.Status(common));
    }
}
