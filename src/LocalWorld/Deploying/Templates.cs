using System.Text.RegularExpressions;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>The files of the shop's deployment, which are embedded in this program, and their adaptation to another application.</summary>
internal static partial class Templates
{
    /// <summary>Keeps our settings apart from the application's own.</summary>
    public const string Prefix = "ActiveActive__";

    private const string Root = "deploy/";

    /// <param name="path">From the repository's <c>deploy</c> folder.</param>
    public static string Read(string path)
    {
        var name = typeof(Templates).Assembly.GetManifestResourceNames().Single(name => name.Replace('\\', '/') == Root + path);
        using var reader = new StreamReader(typeof(Templates).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }

    /// <summary>The paths of all files below a folder, from that folder.</summary>
    public static IEnumerable<string> Below(string folder) =>
        from resource in typeof(Templates).Assembly.GetManifestResourceNames()
        let name = resource.Replace('\\', '/')
        where name.StartsWith($"{Root}{folder}/", StringComparison.Ordinal)
        select name[(Root.Length + folder.Length + 1)..];

    /// <summary>
    /// Fills in the variables of a Compose template that the choices decide. Settings also get <see cref="Prefix"/>, and lose all their
    /// variables. One that is then empty is left out, since it would override the user's files of settings.
    /// </summary>
    /// <param name="template">Its text.</param>
    /// <param name="values">By the variable's name.</param>
    /// <param name="unused">Beginnings of the lines to leave out, after their indent.</param>
    public static string Adapt(string template, IReadOnlyDictionary<string, string> values, IReadOnlyList<string> unused)
    {
        return string.Join('\n', template.Split('\n').Select(AdaptLine).OfType<string>());

        string? AdaptLine(string line)
        {
            if (unused.Any(start => line.TrimStart().StartsWith(start, StringComparison.Ordinal))) return null;
            if (Setting().Match(line) is not { Success: true } setting)
                return Variable().Replace(line, found => values.ContainsKey(found.Groups["name"].Value) ? Expand(found) : found.Value);
            var (key, value) = (setting.Groups["key"].Value, Variable().Replace(setting.Groups["value"].Value, Expand));
            return value.Length == 0 ? null : $"{setting.Groups["indent"]}{Prefix}{key}: {value}";
        }

        string Expand(Match variable)
        {
            var (value, word) = (values.GetValueOrDefault(variable.Groups["name"].Value), variable.Groups["word"].Value);
            return variable.Groups["operator"].Value switch
            {
                ":+" => string.IsNullOrEmpty(value) ? "" : word,
                ":-" => value ?? word,
                _ => value ?? "",
            };
        }
    }

    /// <summary>An image with the digest that <c>deploy/pin-images</c> has given it in one of the shop's files, if any.</summary>
    public static string Pinned(string path, string image) =>
        image + Regex.Match(Read(path), $"(?<={Regex.Escape(image)})@sha256:[0-9a-f]+").Value;

    [GeneratedRegex(@"^(?<indent> +)(?<key>[A-Z][a-z]\w*?__[\w-]+|OTEL_\w+): (?<value>.*)$")]
    private static partial Regex Setting();

    [GeneratedRegex(@"\$\{(?<name>[A-Z_]+)(?<operator>:[-+?])?(?<word>[^}]*)\}")]
    private static partial Regex Variable();
}
