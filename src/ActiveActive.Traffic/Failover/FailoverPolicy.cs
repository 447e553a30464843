using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>
/// What is done when a site is lost, and when it is back. Part of the traffic policy, so that whichever gateway lives goes on with it.
/// Immutable.
/// </summary>
internal sealed record FailoverPolicy
{
    /// <summary>Nothing is decided: a site that is down gets no calls, and all of them again as soon as it answers.</summary>
    public static FailoverPolicy Off { get; } = new();

    /// <summary>Who decides.</summary>
    public FailoverMode Mode { get; init; }

    /// <summary>
    /// How long gateways and arbiter have to say without a break that a site is gone. Default 10 s; 1 s to 1 h. Meanwhile calls go to the other
    /// sites already.
    /// </summary>
    public TimeSpan LostAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a site has to be whole before its callers come back, after its first loss. Doubles with each further one within a day. Default
    /// 1 min; 1 s to 1 day.
    /// </summary>
    public TimeSpan BackAfter { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>What <see cref="BackAfter"/> grows to at most. Default 1 h; 1 s to 1 day.</summary>
    public TimeSpan BackAfterAtMost { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Share of its callers that a site has back after each step, in percent; the last one is 100. Default 10, 50, 100.</summary>
    public ImmutableArray<int> Steps { get; init; } = [10, 50, 100];

    /// <summary>Shortest time between two steps. Default 30 s; 1 s to 1 day.</summary>
    public TimeSpan Every { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>What a site has to keep to while its callers come back; beyond that they leave it again.</summary>
    public ShiftLimits Limits { get; init; } = new();

    /// <summary>The sites that were lost, or seem to be. One that is missing serves its callers.</summary>
    public ImmutableArray<SiteFailover> Sites { get; init; } = [];

    /// <summary>The status of a site.</summary>
    public SiteFailover Of(SiteId site) => Sites.FirstOrDefault(s => s.Site == site) ?? new SiteFailover { Site = site };

    /// <summary>The policy with this said of a site.</summary>
    public FailoverPolicy With(SiteFailover site) =>
        this with { Sites = [.. Sites.Where(s => s.Site != site.Site).Append(site).OrderBy(s => s.Site)] };

    /// <summary>How long a site that was lost so often has to be whole before its callers come back.</summary>
    public TimeSpan BackAfterLosses(int losses)
    {
        var wait = BackAfter;
        for (var loss = 1; loss < losses && wait < BackAfterAtMost; loss++) wait *= 2;
        return wait < BackAfterAtMost ? wait : BackAfterAtMost;
    }

    /// <summary>Whether silos may take strong state over from other sites, as this policy has it.</summary>
    internal TakeOverRule TakeOvers(PolicyVersion version) => new(
        Mode is FailoverMode.Off or FailoverMode.Automatic,
        [.. Sites.Where(s => s.Phase is FailoverPhase.Lost or FailoverPhase.ReturnProposed).Select(s => s.Site)], version.Counter, version.Origin);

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
                return new($"failover.{name}", $"it is {value.TotalSeconds:0.#} s; use {least.TotalSeconds:0.#} to {most.TotalSeconds:0.#} s.");
        if (Steps.IsDefaultOrEmpty || Steps.Length > TrafficShift.MaxSteps || Steps[^1] != 100 || Steps.Any(s => s is < 1 or > 100))
            return new("failover.share", $"callers come back in 1 to {TrafficShift.MaxSteps} steps, each from 1 to 100 %, and the last one is 100.");
        foreach (var site in Sites)
            if (!sites.Contains(site.Site))
                return new("failover.sites", $"site '{site.Site}' does not exist; the sites are {string.Join(", ", sites)}.");
        return Sites.Any(s => s.Share == 0) && sites.All(s => drained.Contains(s) || Of(s).Share == 0)
            ? new("failover.sites", "no site would be left that takes calls: bring one back, or undrain one, first.") : null;
    }
}

/// <summary>Who decides that a site is lost, and that its callers come back.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<FailoverMode>))]
internal enum FailoverMode
{
    /// <summary>Nobody: calls follow the health of the sites from moment to moment, and silos take strong state over by themselves.</summary>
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
    /// <summary>Time after which an earlier loss does not count any more.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromDays(1);

    /// <summary>The site.</summary>
    public required SiteId Site { get; init; }

    /// <summary>Its state.</summary>
    public FailoverPhase Phase { get; init; }

    /// <summary>Since when, UTC.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>What was seen when it came to that; null when nothing ever was.</summary>
    public string? Why { get; init; }

    /// <summary>How often it was lost, each time within a day of the time before.</summary>
    public int Losses { get; init; }

    /// <summary>When it was lost last, UTC.</summary>
    public DateTimeOffset LostAt { get; init; }

    /// <summary>Whether an operator took its callers away: then only an operator gives them back.</summary>
    public bool IsHeld { get; init; }

    /// <summary>
    /// Whether it was up when it lost its callers: then its groups of strong state are handed over to others. A site that was gone had them taken,
    /// and what it owns when it is back is there for a reason.
    /// </summary>
    public bool HandsOver { get; init; }

    /// <summary>How its callers come back; null when they are not about to.</summary>
    public TrafficShift? Return { get; init; }

    /// <summary>Part of its callers that it gets, in percent.</summary>
    public int Share => Phase switch
    {
        FailoverPhase.Lost or FailoverPhase.ReturnProposed => 0,
        FailoverPhase.Returning => Return?.Share ?? 0,
        _ => 100,
    };

    /// <summary>The site is lost: it gets no callers until it is given them back.</summary>
    /// <param name="why">What was seen.</param>
    /// <param name="now">Wall time now.</param>
    /// <param name="isHeld">Whether only an operator gives its callers back.</param>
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

    /// <summary>Its callers come back in steps.</summary>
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
    /// <summary>It gets its callers, as far as it is up.</summary>
    [JsonStringEnumMemberName("serving")]
    Serving = 0,

    /// <summary>It seems to be lost, and an operator is asked.</summary>
    [JsonStringEnumMemberName("loss-proposed")]
    LossProposed = 1,

    /// <summary>It gets no callers, also when it answers again.</summary>
    [JsonStringEnumMemberName("lost")]
    Lost = 2,

    /// <summary>It is whole again, and an operator is asked.</summary>
    [JsonStringEnumMemberName("return-proposed")]
    ReturnProposed = 3,

    /// <summary>Its callers come back in steps.</summary>
    [JsonStringEnumMemberName("returning")]
    Returning = 4,
}
