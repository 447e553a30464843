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

    /// <summary>The shop's Dockerfile without its first stage, which compiles: the programs are published already.</summary>
    public static string Dockerfile(DeploymentPlan deployment)
    {
        var text = Read("Dockerfile").Replace("--from=build /programs/", "programs/", StringComparison.Ordinal)
            .Replace("deploy/probe", "probe", StringComparison.Ordinal);
        var stages = text.Split("\n\n")[1..];
        // The application comes last: a new release then builds no other stage again.
        var (silo, others) = (stages[0], stages[1..]);
        string[] front = deployment.FrontProgram is { } program ? [StageOf("front", "Front", program)] : [];
        return string.Join("\n\n", [.. others.Select(s => s.TrimEnd()), StageOf("silo", "Silo", deployment.SiloProgram), .. front]) + "\n";

        string StageOf(string name, string folder, string assembly) => silo.Replace("AS silo", $"AS {name}", StringComparison.Ordinal)
            .Replace("COPY programs/Silo .", CopyProgram(folder), StringComparison.Ordinal)
            .Replace("\"Silo.dll\"", DeploymentPlan.Quote(assembly), StringComparison.Ordinal);
    }

    private static string CopyProgram(string folder) => $"""
        COPY programs/{folder} .
        # Only the processor that they were compiled for can load these.
        COPY programs/Precompiled/{folder} /precompiled
        RUN images=/precompiled/$(uname -m) && if [ -d "$images" ]; then cp -R "$images/." .; fi && rm -r /precompiled
        """;

    [GeneratedRegex(@"^(?<indent> +)(?<key>[A-Z][a-z]\w*?__[\w-]+|OTEL_\w+): (?<value>.*)$")]
    private static partial Regex Setting();

    [GeneratedRegex(@"\$\{(?<name>[A-Z_]+)(?<operator>:[-+?])?(?<word>[^}]*)\}")]
    private static partial Regex Variable();
}
