using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>
/// A planned move of traffic to a site, in steps. Part of the policy, so that it continues when the gateway that began it is gone.
/// Immutable.
/// </summary>
/// <remarks>Its share is a rule in front of all others, called <see cref="RuleName"/>; what the rule does not take goes as
/// before.</remarks>
public sealed record TrafficShift
{
    /// <summary>Most steps.</summary>
    public const int MaxSteps = 100;

    /// <summary>What the names of rules begin with that belong to shifts.</summary>
    public const string RulePrefix = "shift-to-";

    /// <summary>Names it.</summary>
    public required string Id { get; init; }

    /// <summary>Where the traffic goes.</summary>
    public required SiteId To { get; init; }

    /// <summary>Which calls are moved; by default all. Its hundredths are set by the steps.</summary>
    public RuleMatch Match { get; init; } = new();

    /// <summary>Share of these calls after each step, in percent. A step may take back what one before it gave.</summary>
    public required ImmutableArray<int> Steps { get; init; }

    /// <summary>Shortest time between two steps.</summary>
    public required TimeSpan Every { get; init; }

    /// <summary>Share before it began, to which it goes back.</summary>
    public int Before { get; init; }

    /// <summary>Whether the same share of the groups of strong state is handed over with each step.</summary>
    public bool MovesGroups { get; init; }

    /// <summary>What the site has to keep to.</summary>
    public ShiftLimits Limits { get; init; } = new();

    /// <summary>The step it is at, from 0; -1 before the first, which waits for the site as all others do.</summary>
    public int Step { get; init; } = -1;

    /// <summary>Since when, UTC.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>Its state.</summary>
    public ShiftPhase Phase { get; init; }

    /// <summary>Why it went back or was stopped; null otherwise.</summary>
    public string? Why { get; init; }

    /// <summary>The share at this moment, in percent.</summary>
    public int Share => Phase == ShiftPhase.WentBack || Step < 0 ? Before : Steps[Step];

    /// <summary>Name of the rule that carries the share: the same for every shift of the same calls to the same site.</summary>
    public string RuleName => NameOf(To, Match);

    /// <summary>The policy with this shift and its share in force.</summary>
    public TrafficPolicy In(TrafficPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(policy);
        var others = policy.Rules.RemoveAll(r => r.Name == RuleName);
        // One that took all of the same calls elsewhere would come to the fore again when this one is taken back.
        if (Phase == ShiftPhase.Done && Share == 100)
            others = others.RemoveAll(r => r.IsOfAShift && ScopeOf(r.Match) == ScopeOf(Match));
        return policy with
        {
            Shift = this,
            Rules = Share == 0 ? others
                : others.Insert(
                    0, new TrafficRule { Name = RuleName, Site = To, Match = Match with { PercentFrom = 0, PercentTo = Share } }),
        };
    }

    /// <summary>The share that the policy gives to a site of some calls, because of earlier shifts.</summary>
    public static int ShareIn(TrafficPolicy policy, SiteId to, RuleMatch match)
    {
        ArgumentNullException.ThrowIfNull(policy);
        return policy.Rules.FirstOrDefault(r => r.Name == NameOf(to, match))?.Match.PercentTo ?? 0;
    }

    internal PolicyProblem? Problem(IReadOnlyCollection<SiteId> sites)
    {
        if (!sites.Contains(To)) return new("shift.to", $"site '{To}' does not exist; the sites are {string.Join(", ", sites)}.");
        if (Steps.IsDefaultOrEmpty || Steps.Length > MaxSteps || Steps.Any(s => s is < 0 or > 100))
            return new("shift.share", $"a shift has 1 to {MaxSteps} steps, each from 0 to 100 %.");
        if (Step < -1 || Step >= Steps.Length || Before is < 0 or > 100) return new("shift.step", "there is no such step.");
        if (Every < TimeSpan.FromSeconds(1) || Every > TimeSpan.FromDays(1)) return new("shift.every", "a step lasts 1 s to 1 day.");
        return Match.Problem() is { } problem ? new($"shift.{problem.Field}", problem.Text) : null;
    }

    private static string NameOf(SiteId to, RuleMatch match)
    {
        var scope = ScopeOf(match);
        if (scope.Length == 0) return RulePrefix + to;
        var digest = System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(scope));
        return $"{RulePrefix}{to}-{Convert.ToHexStringLower(digest, 0, 4)}";
    }

    /// <summary>The conditions as a text: equal ones are not always equal objects.</summary>
    private static string ScopeOf(RuleMatch match)
    {
        (string Name, string? Value)[] conditions =
        [
            ("route", match.Route), ("grain", match.Grain), ("from", match.KeyFrom), ("to", match.KeyTo), ("tenant", match.Tenant),
            .. match.Headers.Select(h => ($"header {h.Key}", (string?)h.Value)),
            .. match.Claims.Select(c => ($"claim {c.Key}", (string?)c.Value)),
            .. match.Networks.Select(n => ("network", (string?)n.ToString())),
        ];
        return string.Join('\n', conditions.Where(c => c.Value is not null).Select(c => $"{c.Name}={c.Value}"));
    }
}

/// <summary>The state of a shift.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ShiftPhase>))]
public enum ShiftPhase
{
    /// <summary>It advances automatically.</summary>
    [JsonStringEnumMemberName("running")]
    Running = 0,

    /// <summary>All steps were made.</summary>
    [JsonStringEnumMemberName("done")]
    Done = 1,

    /// <summary>An operator stopped it; the share stays where it was.</summary>
    [JsonStringEnumMemberName("stopped")]
    Stopped = 2,

    /// <summary>The share is what it was before.</summary>
    [JsonStringEnumMemberName("went-back")]
    WentBack = 3,
}

/// <summary>What a site has to keep to while traffic is moved to it; beyond that the shift goes back.</summary>
public sealed record ShiftLimits
{
    /// <summary>Most calls that it fails, in percent of all. Default 1.</summary>
    public double FailedPercent { get; init; } = 1;

    /// <summary>Longest mean duration of its calls. Default 500 ms.</summary>
    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How far the sites may be behind each other's replicated state when the next step is made. Default 10 s.</summary>
    public TimeSpan Lag { get; init; } = TimeSpan.FromSeconds(10);
}
