using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>
/// A planned move of traffic to a site, in steps. Part of the policy, so that it continues when the gateway that began it is gone.
/// Immutable.
/// </summary>
/// <remarks>Its share is a rule ahead of all others, named <see cref="RuleName"/>; calls it does not match are routed as before.</remarks>
public sealed record TrafficShift
{
    /// <summary>Maximum steps.</summary>
    public const int MaxSteps = 100;

    /// <summary>Name prefix of the rules that belong to shifts.</summary>
    public const string RulePrefix = "shift-to-";

    /// <summary>Its id.</summary>
    public required string Id { get; init; }

    /// <summary>Where the traffic goes.</summary>
    public required SiteId To { get; init; }

    /// <summary>Which calls are moved; by default all. The steps set its percent range.</summary>
    public RuleMatch Match { get; init; } = new();

    /// <summary>Share of these calls after each step, in percent. A step may be lower than an earlier one.</summary>
    public required ImmutableArray<int> Steps { get; init; }

    /// <summary>Shortest time between two steps.</summary>
    public required TimeSpan Every { get; init; }

    /// <summary>Share before it began; a rollback restores it.</summary>
    public int Before { get; init; }

    /// <summary>Whether the same share of the groups of strong state is handed over with each step.</summary>
    public bool MovesGroups { get; init; }

    /// <summary>The limits the site must meet.</summary>
    public ShiftLimits Limits { get; init; } = new();

    /// <summary>The current step, from 0; -1 before the first, which waits for the site like any other step.</summary>
    public int Step { get; init; } = -1;

    /// <summary>Since when, UTC.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>Its state.</summary>
    public ShiftPhase Phase { get; init; }

    /// <summary>Why it rolled back or was stopped; null otherwise.</summary>
    public string? Why { get; init; }

    /// <summary>The share at this moment, in percent.</summary>
    public int Share => Phase == ShiftPhase.WentBack || Step < 0 ? Before : Steps[Step];

    /// <summary>Name of the rule that carries the share: the same for every shift of the same calls to the same site.</summary>
    public string RuleName => NameOf(To, Match);

    /// <summary>The policy with this shift and its share applied.</summary>
    public TrafficPolicy In(TrafficPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(policy);
        var others = policy.Rules.RemoveAll(r => r.Name == RuleName);
        // A shift that moved all the same calls elsewhere would take effect again when this one is undone.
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

    /// <summary>The share of the matching calls that earlier shifts gave to a site.</summary>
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

    /// <summary>The conditions as a string: equal conditions are not always equal objects.</summary>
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

    /// <summary>Rolled back to the previous share.</summary>
    [JsonStringEnumMemberName("went-back")]
    WentBack = 3,
}

/// <summary>Limits a site must meet while traffic moves to it; if it exceeds them, the shift rolls back.</summary>
public sealed record ShiftLimits
{
    /// <summary>Maximum percentage of failed calls. Default 1.</summary>
    public double FailedPercent { get; init; } = 1;

    /// <summary>Longest mean duration of its calls. Default 500 ms.</summary>
    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Maximum replication lag between the sites for the next step to proceed. Default 10 s.</summary>
    public TimeSpan Lag { get; init; } = TimeSpan.FromSeconds(10);
}
