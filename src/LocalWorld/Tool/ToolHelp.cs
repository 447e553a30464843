using System.CommandLine;
using ActiveActive.Client.Commands;

namespace ActiveActive.LocalWorld.Tool;

/// <summary>The tool's <c>--help</c>: its commands by task.</summary>
internal static class ToolHelp
{
    /// <summary>Heads the commands that are in no group. A test keeps it empty.</summary>
    public const string Ungrouped = "Other commands";

    /// <summary>A new command needs its first word here.</summary>
    private static readonly (string Task, string[] Commands)[] Groups =
    [
        ("Move in, deploy, and move out", ["check", "deploy", "schema", "create", "import", "export"]),
        ("See how it runs", ["status", "doctor", "verify", "audit"]),
        ("Move traffic", ["traffic", "drain", "undrain", "failover", "ownership"]),
        ("Look after the data", ["backup", "restore", "repair", "replication", "conflicts", "outbox"]),
        ("Change sites, stores and keys", ["sites", "spread", "move-store", "secrets"]),
        ("Recover from a disaster", ["far", "show", "take-over", ToolSpelling.RepairArbiter]),
        ("Rehearse failures", ["drill", "chaos", "backup-drill", "city-loss"]),
        ("Break and mend a local world", ["kill", "erase", "pause", "resume", "partition", "delay", "fill", "unfit", "heal", "start"]),
        ("Try it with the shop", ["demo", "shop", "load", "reservations", "issuer"]),
    ];

    /// <summary>The whole help.</summary>
    /// <param name="commands">All commands.</param>
    /// <param name="local">The root of the local world, for its options.</param>
    public static string Of(IReadOnlyList<ListedCommand> commands, RootCommand local)
    {
        var grouped = Groups.Select(group => (group.Task, Commands: group.Commands.SelectMany(word => Below(commands, word)).ToArray()))
            .ToList();
        grouped.Add((Ungrouped, [.. commands.Except(grouped.SelectMany(group => group.Commands))]));
        var sections = grouped.Where(group => group.Commands.Length > 0).Select(group => $"{group.Task}:\n{Table(group.Commands)}\n");
        return $"""
            Usage:
              {ToolSpelling.Tool} COMMAND [options]  '{ToolSpelling.Tool} COMMAND --help' has its options and exit codes.
              {ToolSpelling.Tool} [options]          Run all sites on this machine until Ctrl-C: the local world.

            {string.Concat(sections)}Options of the local world:{OptionsOf(local)}

            """;
    }

    /// <summary>The help of a group whose commands are in two programs.</summary>
    public static string OfGroup(string word, IEnumerable<ListedCommand> commands) =>
        $"Usage:\n  {ToolSpelling.Tool} {word} COMMAND [options]\n\nCommands:\n{Table(commands)}";

    /// <summary>The commands whose first word is this.</summary>
    public static IEnumerable<ListedCommand> Below(IEnumerable<ListedCommand> commands, string word) =>
        commands.Where(command => command.Name.Split(' ')[0] == word);

    private static string Table(IEnumerable<ListedCommand> commands) =>
        string.Concat(commands.Select(command => $"  {command.Name,-15} {command.Summary}\n"));

    /// <summary>The library lays them out only as a part of its own help.</summary>
    private static string OptionsOf(RootCommand local)
    {
        using var text = new StringWriter();
        local.Parse(["--help"]).Invoke(new InvocationConfiguration { Output = text });
        return text.ToString().Split("\nOptions:")[^1].Split("\nCommands:")[0].TrimEnd();
    }
}
