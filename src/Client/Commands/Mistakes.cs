using System.CommandLine;
using System.CommandLine.Parsing;

namespace ActiveActive.Client.Commands;

/// <summary>What is wrong with a command line, in the user's own terms.</summary>
internal static class Mistakes
{
    /// <summary>Writes a line for each, and where the usage is. A misspelt word is reported alone: it causes the other errors.</summary>
    public static void Report(ParseResult parsed, TextWriter error)
    {
        foreach (var mistake in Misspelt(parsed) is { } guess ? [guess] : parsed.Errors.Select(Plain).Distinct()) error.WriteLine(mistake);
        error.WriteLine($"Run '{PathOf(parsed.CommandResult)} --help' for usage.");
    }

    private static string PathOf(CommandResult result) =>
        result.Parent is CommandResult parent ? $"{PathOf(parent)} {result.Command.Name}" : ((RootCommand)result.Command).HelpName!;

    private static string? Misspelt(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (command.Subcommands.Count > 0 && parsed.UnmatchedTokens is [[not '-', ..] word, ..]
            && (Below(command).FirstOrDefault(path => path.EndsWith($" {word}", StringComparison.Ordinal))
                ?? NearestName.Find(word, command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name))) is { } meant)
            return $"'{word}' is not a command: did you mean {meant}?";

        string[] options = [.. command.Options.Concat(Inherited(parsed.CommandResult)).Select(o => o.Name)];
        // Search all tokens: an unknown option is parsed as an argument where one is expected. Omit its value, which may be a secret.
        foreach (var name in parsed.Tokens.Select(t => t.Value.Split('=')[0]).Where(t => t is ['-', '-', _, ..]).Except(options))
            if (NearestName.Find(name[2..], options.Select(o => o.TrimStart('-'))) is { } near)
                return $"'{name}' is not an option: did you mean --{near}?";
        return null;
    }

    private static IEnumerable<string> Below(Command command) =>
        command.Subcommands.SelectMany(group => group.Subcommands.Select(c => $"{group.Name} {c.Name}"));

    private static IEnumerable<Option> Inherited(CommandResult result) =>
        result.Parent is CommandResult parent ? parent.Command.Options.Where(o => o.Recursive).Concat(Inherited(parent)) : [];

    /// <summary>The parser's message names the type it failed to convert a value to.</summary>
    private static string Plain(ParseError error)
    {
        var (name, type) = error.SymbolResult switch
        {
            OptionResult given => (given.Option.Name, given.Option.ValueType),
            ArgumentResult { Parent: OptionResult given } => (given.Option.Name, given.Option.ValueType),
            ArgumentResult given => (given.Argument.Name, given.Argument.ValueType),
            _ => ("", typeof(string)),
        };
        type = type.GetElementType() ?? Nullable.GetUnderlyingType(type) ?? type;
        if (!error.Message.Contains(type.FullName!, StringComparison.Ordinal)) return error.Message;
        var kind = type.IsEnum ? $"one of {string.Join(", ", Enum.GetNames(type)).ToLowerInvariant()}" : Type.GetTypeCode(type) switch
        {
            TypeCode.Int32 or TypeCode.Int64 or TypeCode.UInt64 => "a whole number",
            TypeCode.Double or TypeCode.Decimal => "a number",
            TypeCode.Boolean => "true or false",
            _ => "a different type of value",
        };
        var wrong = error.SymbolResult!.Tokens.FirstOrDefault(t => error.Message.Contains($"'{t.Value}'", StringComparison.Ordinal));
        return wrong is null ? $"{name} takes {kind}." : $"{name} takes {kind}; got '{wrong.Value}'.";
    }
}
