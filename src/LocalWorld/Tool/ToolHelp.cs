using System.CommandLine;
using ActiveActive.Client.Commands;

namespace ActiveActive.LocalWorld.Tool;

/// <summary>The tool's <c>--help</c>: its commands by task.</summary>
internal static class ToolHelp
{
    /// <summary>Heads the commands that are in no group. A test keeps it empty.</summary>
    public const string Ungrouped = "Other commands";

    /// <summary>A new command needs its name here.</summary>
    private static readonly (string Task, string[] Commands)[] Groups =
    [
        ("Move in, deploy, and move out", ["check", "deploy", "schema", "create", "import", "export"]),
        ("See how it runs", ["status", "doctor", "verify", "audit"]),
        ("Move traffic", ["traffic", "drain", "undrain", "failover", "ownership"]),
        ("Look after the data", ["backup", "restore", "repair", "replication", "conflicts", "outbox"]),
        ("Change sites, stores and keys", ["sites", "spread", "move-store", "secrets"]),
        ("Recover from a disaster", ["far", "show", "take-over", "repair-arbiter"]),
        ("Rehearse failures", ["drill", "chaos", "backup-drill", "city-loss"]),
        ("Break and mend a local world", ["kill", "erase", "pause", "resume", "partition", "delay", "fill", "unfit", "heal", "start"]),
        ("Try it with the shop", ["demo", "shop", "load", "reservations", "issuer"]),
    ];

    /// <summary>The whole help of a tree.</summary>
    public static string Of(RootCommand tree)
    {
        Command[] shown = [.. tree.Subcommands.Where(command => !command.Hidden)];
        var grouped = Groups.Select(group => (group.Task, Commands: group.Commands.Join(shown, name => name, c => c.Name, (_, c) => c)))
            .ToList();
        grouped.Add((Ungrouped, [.. shown.Except(grouped.SelectMany(group => group.Commands))]));
        var sections = grouped.Where(group => group.Commands.Any()).Select(group => $"{group.Task}:\n{Table(group.Commands)}\n");
        return $"""
            Usage:
              {CommandTree.Tool} COMMAND [options]  '{CommandTree.Tool} COMMAND --help' has its options and exit codes.
              {CommandTree.Tool} [options]          Run all sites on this machine until Ctrl-C: the local world.

            {string.Concat(sections)}Options of the local world:{OptionsOf(tree)}

            """;
    }

    private static string Table(IEnumerable<Command> commands) =>
        string.Concat(commands.Select(command => $"  {command.Name,-15} {FirstSentence(command.Description ?? "")}\n"));

    private static string FirstSentence(string text) => $"{text.ReplaceLineEndings(" ").Split(". ")[0].TrimEnd('.')}.";

    /// <summary>The library lays them out only as a part of its own help.</summary>
    private static string OptionsOf(RootCommand local)
    {
        using var text = new StringWriter();
        local.Parse(["--help"]).Invoke(new InvocationConfiguration { Output = text });
        return text.ToString().Split("\nOptions:")[^1].Split("\nCommands:")[0].TrimEnd();
    }
}
