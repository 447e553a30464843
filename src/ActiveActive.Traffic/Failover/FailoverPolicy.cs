using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>Failover and failback settings. Part of the traffic policy, so that any surviving gateway can carry on. Immutable.</summary>
internal sealed record FailoverPolicy
{
    /// <summary>Nothing is decided: a site that is down gets no calls, and all of them again as soon as it answers.</summary>
    public static FailoverPolicy Off { get; } = new();

    /// <summary>Who decides.</summary>
    public FailoverMode Mode { get; init; }

    /// <summary>
    /// How long gateways and arbiter must continuously report a site as gone. Default 10 s; 1 s to 1 h. Calls already go to the other sites
    /// meanwhile.
    /// </summary>
    public TimeSpan LostAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a site must be fully recovered before failback, after its first loss. Doubles with each further loss within a day. Default
    /// 1 min; 1 s to 1 day.
    /// </summary>
    public TimeSpan BackAfter { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Upper limit for <see cref="BackAfter"/>. Default 1 h; 1 s to 1 day.</summary>
    public TimeSpan BackAfterAtMost { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Percentage of its callers a site has back after each step; the last is 100. Default 10, 50, 100.</summary>
    public ImmutableArray<int> Steps { get; init; } = [10, 50, 100];

    /// <summary>Shortest time between two steps. Default 30 s; 1 s to 1 day.</summary>
    public TimeSpan Every { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Limits a site must meet during failback; if it exceeds them, its callers leave again.</summary>
    public ShiftLimits Limits { get; init; } = new();

    /// <summary>The sites that were lost, or seem to be. Unlisted sites serve normally.</summary>
    public ImmutableArray<SiteFailover> Sites { get; init; } = [];

    /// <summary>The status of a site.</summary>
    public SiteFailover Of(SiteId site) => Sites.FirstOrDefault(s => s.Site == site) ?? new SiteFailover { Site = site };

    /// <summary>The policy with this site status.</summary>
    public FailoverPolicy With(SiteFailover site) =>
        this with { Sites = [.. Sites.Where(s => s.Site != site.Site).Append(site).OrderBy(s => s.Site)] };

    /// <summary>How long a site must be fully recovered before failback, after this many losses.</summary>
    public TimeSpan BackAfterLosses(int losses) => new Backoff(BackAfter, BackAfterAtMost).After(Math.Max(1, losses));

    /// <summary>Whether this policy lets silos take over strong state from other sites.</summary>
    internal TakeOverRule TakeOvers(PolicyVersion version) => new(
        Mode is FailoverMode.Off or FailoverMode.Automatic,
        [.. Sites.Where(s => s.Phase is FailoverPhase.Lost or FailoverPhase.ReturnProposed).Select(s => s.Site)], version.Counter,
            version.Origin);

    internal PolicyProblem? Problem(IReadOnlyCollection<SiteId> sites, IReadOnlyCollection<SiteId> drained)
    {
        foreach (var (name, value, least, most) in new[]
        {
            ("lostAfterSeconds", LostAfter, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
            ("backAfterSeconds", BackAfter, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            ("backAfterAtMostSeconds", BackAfterAtMost, BackAfter, TimeSpan.FromDays(1)),
            ("everySeconds", Every, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
        })
            if (value < least || value > most)
                return new($"failover.{name}",
                    $"it is {value.TotalSeconds:0.#} s; use {least.TotalSeconds:0.#} to {most.TotalSeconds:0.#} s.");
        if (Steps.IsDefaultOrEmpty || Steps.Length > TrafficShift.MaxSteps || Steps[^1] != 100 || Steps.Any(s => s is < 1 or > 100))
            return new("failover.share",
                $"callers come back in 1 to {TrafficShift.MaxSteps} steps, each from 1 to 100 %, and the last one is 100.");
        // A site that has come back keeps its entry, and may have been removed since.
        foreach (var site in Sites.Where(s => s.Phase != FailoverPhase.Serving))
            if (!sites.Contains(site.Site))
                return new("failover.sites", $"site '{site.Site}' does not exist; the sites are {string.Join(", ", sites)}.");
        return Sites.Any(s => s.Share == 0) && sites.All(s => drained.Contains(s) || Of(s).Share == 0)
            ? new("failover.sites", "no site would be left that takes calls: bring one back, or undrain one, first.") : null;
    }
}

/// <summary>Who decides on failover and failback.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<FailoverMode>))]
internal enum FailoverMode
{
    /// <summary>Nobody: calls follow the sites' current health, and silos take over strong state on their own.</summary>
    [JsonStringEnumMemberName("off")]
    Off = 0,

    /// <summary>Operators.</summary>
    [JsonStringEnumMemberName("manual")]
    Manual = 1,

    /// <summary>The gateways propose it, and an operator approves.</summary>
    [JsonStringEnumMemberName("assisted")]
    Assisted = 2,

    /// <summary>The gateways.</summary>
    [JsonStringEnumMemberName("automatic")]
    Automatic = 3,
}

/// <summary>The status of one site. Immutable.</summary>
internal sealed record SiteFailover
{
    /// <summary>Time after which an earlier loss no longer counts.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromDays(1);

    /// <summary>The site.</summary>
    public required SiteId Site { get; init; }

    /// <summary>Its state.</summary>
    public FailoverPhase Phase { get; init; }

    /// <summary>Since when, UTC.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>The observation that led to this state; null if there never was one.</summary>
    public string? Why { get; init; }

    /// <summary>Number of losses, each within a day of the previous one.</summary>
    public int Losses { get; init; }

    /// <summary>When it was last lost, UTC.</summary>
    public DateTimeOffset LostAt { get; init; }

    /// <summary>Whether an operator failed it over; if so, only an operator fails it back.</summary>
    public bool IsHeld { get; init; }

    /// <summary>
    /// Whether it was up at failover; if so, its strong state groups are handed over. A site that was gone had its groups taken over, so
    /// any it owns after its return are there for a reason.
    /// </summary>
    public bool HandsOver { get; init; }

    /// <summary>Its failback; null when none is pending.</summary>
    public TrafficShift? Return { get; init; }

    /// <summary>Percentage of its callers that it gets.</summary>
    public int Share => Phase switch
    {
        FailoverPhase.Lost or FailoverPhase.ReturnProposed => 0,
        FailoverPhase.Returning => Return?.Share ?? 0,
        _ => 100,
    };

    /// <summary>Marks the site lost: it gets no callers until failback.</summary>
    /// <param name="why">What was seen.</param>
    /// <param name="now">Wall time now.</param>
    /// <param name="isHeld">Whether only an operator may fail it back.</param>
    /// <param name="handsOver">Whether it is up, and hands its groups over.</param>
    public SiteFailover Lose(string why, DateTimeOffset now, bool isHeld = false, bool handsOver = false) => this with
    {
        Phase = FailoverPhase.Lost,
        Since = now,
        Why = why,
        Losses = now - LostAt < Remembered ? Losses + 1 : 1,
        LostAt = now,
        IsHeld = isHeld,
        HandsOver = handsOver,
        Return = null,
    };

    /// <summary>Starts a stepwise failback.</summary>
    public SiteFailover GiveBack(FailoverPolicy policy, string why, DateTimeOffset now) => this with
    {
        Phase = FailoverPhase.Returning,
        Since = now,
        Why = why,
        Return = new TrafficShift
        {
            Id = $"back-{Site}-{now.ToUnixTimeSeconds()}", To = Site, Steps = policy.Steps, Every = policy.Every, MovesGroups = true,
            Limits = policy.Limits, Since = now,
        },
    };
}

/// <summary>The failover state of a site.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<FailoverPhase>))]
internal enum FailoverPhase
{
    /// <summary>It gets its callers while it is up.</summary>
    [JsonStringEnumMemberName("serving")]
    Serving = 0,

    /// <summary>It seems to be lost, and an operator is asked.</summary>
    [JsonStringEnumMemberName("loss-proposed")]
    LossProposed = 1,

    /// <summary>It gets no callers, even if it responds again.</summary>
    [JsonStringEnumMemberName("lost")]
    Lost = 2,

    /// <summary>It has recovered, and an operator is asked.</summary>
    [JsonStringEnumMemberName("return-proposed")]
    ReturnProposed = 3,

    /// <summary>Its callers come back in steps.</summary>
    [JsonStringEnumMemberName("returning")]
    Returning = 4,
}
