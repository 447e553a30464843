namespace ActiveActive.Operations;

/// <summary>Finds mistakes on the command line and in the environment that the configuration system silently ignores. Pure.</summary>
/// <remarks>It skips words it does not understand, uses the next option as the value of one that has none, and rejects <c>-Key=value</c>
/// with an exception that repeats the value.</remarks>
internal static class HostArguments
{
    /// <summary>Sections and keys that belong to .NET's own hosts.</summary>
    private static readonly HashSet<string> Foreign = new(
    [
        "AllowedHosts", "applicationName", "captureStartupErrors", "contentRoot", "detailedErrors", "environment",
        "ForwardedHeaders_Enabled", "hostBuilder", "http_ports", "https_port", "https_ports",
        "hostingStartupAssemblies", "Kestrel", "Logging", "Metrics", "OpenTelemetry", "Orleans", "preferHostingUrls",
        "preventHostingStartup", "shutdownTimeoutSeconds", "suppressStatusMessages", "urls", "webroot",
    ], StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a section or key belongs to .NET's own hosts.</summary>
    public static bool IsForeign(string section) => Foreign.Contains(section);

    /// <summary>Checks a command line.</summary>
    public static void Check(IReadOnlyList<string> args, IReadOnlyCollection<string> sections, ConfigurationProblems problems)
    {
        for (var i = 0; i < args.Count; i++)
        {
            var argument = args[i];
            var name = argument.Split('=', 2)[0];
            var key = name.StartsWith("--", StringComparison.Ordinal) ? name[2..] : name.StartsWith('/') ? name[1..] : name;
            if (name == argument && key == name || key.StartsWith('-') || key.Length == 0)
            {
                // A bare word may be a value without its key, and a secret.
                problems.AddWrongKey($"argument {i + 1} of the command line", "is not an option; write --Section:Key=value.");
                continue;
            }

            var section = key.Split(':')[0];
            if (!sections.Contains(section, StringComparer.OrdinalIgnoreCase) && !IsForeign(section))
                problems.AddWrongKey($"--{key}", NearestName.Find(section, sections) is { } near
                    ? $"there is no such key; did you mean --{near}{key[section.Length..]}?"
                    : "there is no such option; --help lists the keys.");
            else if (name == argument && (++i == args.Count || args[i].StartsWith("--", StringComparison.Ordinal)))
            {
                problems.AddWrongKey($"--{key}", $"has no value; write --{key}=value.");
                i--;
            }
        }
    }

    /// <summary>
    /// Finds variables that disagree about one key: on Linux <c>Silo__Name</c> and <c>SILO__NAME</c> are distinct, and which one wins is
    /// arbitrary.
    /// </summary>
    public static void Check(
        IEnumerable<KeyValuePair<string, string?>> environment, IReadOnlyCollection<string> sections, ConfigurationProblems problems)
    {
        var keys = environment.Select(v => (v.Key, Path: v.Key.Replace("__", ":", StringComparison.Ordinal), v.Value))
            .Where(v => v.Path.Contains(':'))
            .GroupBy(v => v.Path, StringComparer.OrdinalIgnoreCase);
        foreach (var key in keys)
        {
            var section = key.Key.Split(':')[0];
            if (!sections.Contains(section, StringComparer.OrdinalIgnoreCase)) continue;
            if (key.Select(v => v.Value).Distinct(StringComparer.Ordinal).Count() > 1)
                problems.AddWrongKey(
                    string.Join(" and ", key.Select(v => v.Key).Order(StringComparer.Ordinal)),
                    "these environment variables set the same key to different values; keep one.");
        }
    }
}
