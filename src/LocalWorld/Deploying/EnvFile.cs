using System.Text.RegularExpressions;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>Reads a file of variables as Compose does. Pure.</summary>
internal static partial class EnvFile
{
    /// <param name="name">The file's name, for errors.</param>
    /// <param name="text">Its content.</param>
    /// <param name="outside">The variables that its values may use. They win over its own.</param>
    /// <exception cref="WorldException">Compose would refuse it.</exception>
    public static Dictionary<string, string> Parse(string name, string text, Func<string, string?> outside)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        text = text.TrimStart('\uFEFF').Replace("\r\n", "\n", StringComparison.Ordinal);
        for (var at = Gap().Match(text).Length; at < text.Length; at += Gap().Match(text, at).Length)
        {
            try
            {
                var statement = Statement().Match(text, at);
                if (!statement.Success) throw new FormatException("write KEY=VALUE, and close each quote");
                if (ValueOf(statement, key => outside(key) ?? variables.GetValueOrDefault(key), outside) is { } value)
                    variables[statement.Groups["key"].Value] = value;
                at += statement.Length;
            }
            catch (FormatException error)
            {
                // Without the line's text, which may be a password.
                throw new WorldException($"line {text.AsSpan(0, at).Count('\n') + 1} of {name} cannot be read: {error.Message}.");
            }
        }

        return variables;
    }

    /// <returns>Null for a key that stands alone, and that is not set outside.</returns>
    private static string? ValueOf(Match statement, Func<string, string?> find, Func<string, string?> outside) =>
        statement.Groups["single"] is { Success: true } single ? Escape().Replace(single.Value, one => one.Value == @"\'" ? "'" : one.Value)
        : statement.Groups["double"] is { Success: true } quoted ? Expand(Escape().Replace(quoted.Value, Unescape), find)
        : statement.Groups["bare"] is { Success: true } bare ? Expand(bare.Value.Split(" #")[0].TrimEnd(), find)
        : outside(statement.Groups["key"].Value);

    private static string Unescape(Match escape) => escape.Value[1] switch
    {
        '$' => "$$",
        '"' or '\\' => escape.Value[1..],
        'a' or 'b' or 'f' or 'n' or 'r' or 't' or 'v' => Regex.Unescape(escape.Value),
        _ => escape.Value,
    };

    private static string Expand(string text, Func<string, string?> find) => Variable().Replace(text, variable =>
    {
        if (variable.Value == "$$") return "$";
        if (!variable.Groups["name"].Success) throw new FormatException("put a value with a dollar sign in single quotes");
        var (name, how) = (variable.Groups["name"].Value, variable.Groups["how"].Value);
        var value = find(name);
        var isSet = how.StartsWith(':') ? !string.IsNullOrEmpty(value) : value is not null;
        return (how.TrimStart(':'), isSet) switch
        {
            ("-", false) or ("+", true) => Expand(variable.Groups["word"].Value, find),
            ("?", false) => throw new FormatException($"it needs the variable {name}"),
            _ => value ?? "",
        };
    });

    [GeneratedRegex(@"\G(\s|#.*)*")]
    private static partial Regex Gap();

    [GeneratedRegex("""
        \G(export\s+)?(?<key>[\w.\[\]-]+)[ \t]*
        (\n|\z|[=:](?>[ \t]*)('(?<single>([^'\\]|\\[\s\S])*)'|"(?<double>([^"\\]|\\[\s\S])*)"|(?!['"])(?<bare>.*)))
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Statement();

    [GeneratedRegex(@"\\[\s\S]")]
    private static partial Regex Escape();

    [GeneratedRegex("""
        \$(\$|(?<name>[A-Za-z_][A-Za-z0-9_]*)
        |\{(?<name>[A-Za-z_][A-Za-z0-9_]*)((?<how>:?[-+?])(?<word>([^{}]|(?<open>\{)|(?<-open>\}))*?(?(open)(?!))))?\}|\{)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Variable();
}
