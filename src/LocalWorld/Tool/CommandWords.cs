using System.CommandLine;
using ActiveActive.Client.Commands;

namespace ActiveActive.LocalWorld.Tool;

/// <summary>Lets a command's options stand before its name, where the parser would take them for the local world's.</summary>
internal static class CommandWords
{
    /// <summary>The positions of the arguments that are neither options nor their values. An unknown option takes a value.</summary>
    public static List<int> Find(string[] args, Command root)
    {
        var words = new List<int>();
        for (var i = 0; i < args.Length; i++)
        {
            var argument = args[i];
            if (argument is "--help" or "-h" or "-?" or "/h" or "/?") continue;
            if (!argument.StartsWith('-')) words.Add(i);
            else if (argument == "--version" || root.Options.Any(option => option.Name == argument && option is Option<bool>))
                i += i + 1 < args.Length && bool.TryParse(args[i + 1], out _) ? 1 : 0;
            else if (!argument.AsSpan().ContainsAny('=', ':')) i++;
        }

        return words;
    }

    /// <summary>The command line with the command's name first. A word that names no command in a group counts as its end.</summary>
    public static string[] ToFront(string[] args, List<int> words, Command root)
    {
        var name = new List<int>();
        var command = root;
        foreach (var word in words)
        {
            if (command is not { Subcommands.Count: > 0 }) break;
            var below = CommandTree.Find(command, args[word]);
            // A command that runs by itself, such as 'backup', may be followed by a value.
            if (below is not null || command == root || command.Action is null) name.Add(word);
            command = below;
        }

        return [.. name.Select(word => args[word]), .. args.Where((_, position) => !name.Contains(position))];
    }
}
