using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive;

/// <summary>Gives related grains one affinity key, and so one group (S32). Immutable. Stored data depends on every result.</summary>
/// <remarks>
/// It is text and not a delegate, so that silos can compare it, and gateways and commands can apply it. It reads the text of a grain's id,
/// since the stores have nothing else.
/// </remarks>
internal sealed class AffinityRule
{
    /// <summary>Grain property of shared classes in the cluster's manifest, if there is a rule.</summary>
    public const string GrainProperty = "aa.affinity";

    /// <summary>What the ids of shared streams begin with. Provider, namespace and key follow, each escaped.</summary>
    public const string Streams = "aa.stream/";

    public const string Forms = "'key', 'prefix:SEPARATOR', 'pattern:REGEX' or 'none'";

    private const int MaxLength = 2_000;

    /// <summary>All types of a cluster have the same, and a pattern takes milliseconds to build.</summary>
    private static readonly ConcurrentDictionary<string, AffinityRule> OfManifests = new();

    private readonly Func<string, string?>? _keyOf;

    private AffinityRule(string text, Func<string, string?>? keyOf) => (Text, _keyOf) = (text, keyOf);

    public static AffinityRule None { get; } = new("none", null);

    /// <summary>Two rules are the same if this is.</summary>
    public string Text { get; }

    public bool IsNone => _keyOf is null;

    /// <exception cref="FormatException">It is no rule. The message says what to write.</exception>
    public static AffinityRule Parse(string? text) => text?.Split(':', 2) switch
    {
        null or [""] or ["none"] => None,
        _ when text.Length > MaxLength => throw new FormatException($"use at most {MaxLength} characters."),
        ["key"] => new(text, KeyIn),
        ["prefix", { Length: > 0 } separator] => new(text, id => KeyIn(id).Split(separator, 2)[0]),
        ["pattern", { Length: > 0 } pattern] => new(text, Capturing(pattern)),
        _ => throw new FormatException($"use {Forms}."),
    };

    /// <summary>The rule that a cluster's manifest has for a grain type.</summary>
    public static AffinityRule Of(GrainProperties type) =>
        type.Properties.TryGetValue(GrainProperty, out var text) ? OfManifests.GetOrAdd(text, Parse) : None;

    /// <summary>Why a text is no rule; null if it is one.</summary>
    public static string? FindProblem(string? text)
    {
        try
        {
            Parse(text);
            return null;
        }
        catch (FormatException error)
        {
            return error.Message;
        }
    }

    public GroupId GroupOf(GrainId grain, int groups) => StrongGroups.OfText(KeyOf(grain) ?? grain.ToString(), groups);

    /// <returns>Null if the rule leaves the grain where it would be without one.</returns>
    public string? KeyOf(GrainId grain)
    {
        if (_keyOf is null) return null;
        var id = grain.ToString();
        if (id.StartsWith(Streams, StringComparison.Ordinal)) return _keyOf($"stream/{StreamKeyIn(id)}");
        // Our own grains stand for their groups, and those of drills have to reach all groups.
        return id.StartsWith("aa.", StringComparison.Ordinal) || id.StartsWith("test.strong-register/", StringComparison.Ordinal)
            ? null : _keyOf(id);
    }

    public override string ToString() => Text;

    private static string KeyIn(string id) => id[(id.IndexOf('/', StringComparison.Ordinal) + 1)..];

    /// <summary>Each of its bytes was escaped as one character.</summary>
    private static string StreamKeyIn(string id) =>
        Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(Uri.UnescapeDataString(id[(id.LastIndexOf('/') + 1)..])));

    private static Func<string, string?> Capturing(string pattern)
    {
        Regex regex;
        try
        {
            // Callers choose keys: none may take long, and no timeout may decide about a group.
            regex = new(
                pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | RegexOptions.Singleline,
                Regex.InfiniteMatchTimeout);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw new FormatException($"use a regular expression without lookarounds or backreferences. {error.Message}");
        }

        if (regex.GetGroupNumbers().Length == 1) throw new FormatException("put the affinity key in parentheses, as in 'pattern:/(.*?)-'.");
        return id => regex.Match(id).Groups.Values.Skip(1).FirstOrDefault(group => group.Success)?.Value;
    }
}
