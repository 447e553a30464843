using System.Text.RegularExpressions;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Alerts;

/// <summary>
/// The supplied rules and routes with all durations shortened: conditions must hold for a second, increases and rates use 15 s, and ages
/// count from 10 s. Amounts, severities and routes are unchanged.
/// </summary>
internal static partial class HurriedAlerts
{
    private static readonly string Supplied = Path.Combine(LauncherProcess.Built("LocalWorld"), "deploy");

    private static readonly string Rules = string.Concat(
        Directory.GetFiles(Path.Combine(Supplied, "prometheus", "alerts"), "*.yml").Select(File.ReadAllText));

    /// <summary>The supplied alerts, and who is told of them: <c>page</c> or <c>ticket</c>.</summary>
    public static IReadOnlyDictionary<string, string> Receivers { get; } = Rule().Matches(Rules)
        .ToDictionary(rule => rule.Groups[1].Value, rule => rule.Groups[2].Value == "critical" ? "page" : "ticket");

    /// <summary>What the rules want to see rise.</summary>
    public static IReadOnlyList<string> Counters { get; } = [.. Rising().Matches(Rules).Select(c => c.Groups[1].Value).Distinct()];

    /// <summary>Writes them, laid out as the supplied ones.</summary>
    /// <param name="folder">Where to.</param>
    /// <param name="inbox">The address that is told.</param>
    public static void Write(string folder, string inbox)
    {
        foreach (var file in Directory.GetFiles(Supplied, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(folder, Path.GetRelativePath(Supplied, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.WriteAllText(copy, Address().Replace(Hurry(File.ReadAllText(file)), $"{inbox}/$1"));
        }
    }

    private static string Hurry(string text)
    {
        text = Lasting().Replace(text, "$1: 1s");
        text = Window().Replace(text, "[15s]");
        return Age().Replace(text, "$1 > 10000");
    }

    [GeneratedRegex(@"- alert: (\w+)\n(?:(?!- alert:)[\s\S])*?severity: (\w+)")]
    private static partial Regex Rule();

    [GeneratedRegex(@"(?:increase|rate)\((\w+_total)\b")]
    private static partial Regex Rising();

    [GeneratedRegex(@"\b(for|group_wait|group_interval|scrape_interval|evaluation_interval): \d+\w+")]
    private static partial Regex Lasting();

    [GeneratedRegex(@"\[\d+m\]")]
    private static partial Regex Window();

    /// <summary>Of more than 10 s.</summary>
    [GeneratedRegex(@"(_milliseconds\)) > \d{5,}")]
    private static partial Regex Age();

    [GeneratedRegex(@"http://(page|ticket)\.invalid/")]
    private static partial Regex Address();
}
