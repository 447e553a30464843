using System.CommandLine;

namespace ActiveActive.Client.Commands;

/// <summary>A command as the tool's help lists it.</summary>
/// <param name="Name">One word, or two for a command of a group.</param>
/// <param name="Summary">The first sentence of its description.</param>
internal sealed record ListedCommand(string Name, string Summary)
{
    /// <summary>As its only argument, makes <c>operator</c> print its commands, one a line.</summary>
    public const string ListArgument = "--list-for-tool";

    /// <summary>As its first argument, says that the tool runs <c>operator</c>. The second is a pipe, which ends at Ctrl-C.</summary>
    public const string RunArgument = "--run-by-tool";

    /// <summary>Says that a deployment's script runs either program as the tool. A container's own arguments come before it.</summary>
    public const string SpellArgument = "--spell-as-tool";

    /// <summary>The commands of a program, and those directly below them.</summary>
    public static IEnumerable<ListedCommand> Of(Command root) => Shown(root).SelectMany(command => Shown(command)
        .Select(below => Of($"{command.Name} {below.Name}", below)).Prepend(Of(command.Name, command)));

    /// <summary>Reads what <see cref="ToString"/> wrote.</summary>
    public static ListedCommand Parse(string line) =>
        line.Split('\t', 2) is [var name, var summary] ? new(name, summary) : new(line, "");

    public override string ToString() => $"{Name}\t{Summary}";

    private static IEnumerable<Command> Shown(Command group) => group.Subcommands.Where(command => !command.Hidden);

    private static ListedCommand Of(string name, Command command) =>
        new(name, $"{(command.Description ?? "").ReplaceLineEndings(" ").Split(". ")[0].TrimEnd('.')}.");
}
