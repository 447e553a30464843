using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>The fail-over part of a policy as it is stored, sent and shown.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record FailoverDocument
{
    public required FailoverMode Mode { get; set; }

    public double LostAfterSeconds { get; set; }

    public double BackAfterSeconds { get; set; }

    public double BackAfterAtMostSeconds { get; set; }

    public IReadOnlyList<int> Share { get; set; } = [];

    public double EverySeconds { get; set; }

    public double MaxFailedPercent { get; set; }

    public double MaxMilliseconds { get; set; }

    public double MaxLagSeconds { get; set; }

    public IReadOnlyList<SiteFailoverDocument> Sites { get; set; } = [];

    /// <summary>A policy's document; null for the default policy.</summary>
    public static FailoverDocument? From(FailoverPolicy policy) => policy == FailoverPolicy.Off ? null : Of(policy);

    /// <summary>A policy's document, even for the default policy.</summary>
    public static FailoverDocument Of(FailoverPolicy policy) => new()
    {
        Mode = policy.Mode, LostAfterSeconds = policy.LostAfter.TotalSeconds, BackAfterSeconds = policy.BackAfter.TotalSeconds,
        BackAfterAtMostSeconds = policy.BackAfterAtMost.TotalSeconds, Share = policy.Steps, EverySeconds = policy.Every.TotalSeconds,
        MaxFailedPercent = policy.Limits.FailedPercent, MaxMilliseconds = policy.Limits.Latency.TotalMilliseconds,
        MaxLagSeconds = policy.Limits.Lag.TotalSeconds, Sites = [.. policy.Sites.Select(SiteFailoverDocument.From)],
    };

    /// <exception cref="InvalidRequestException">A value is invalid.</exception>
    public FailoverPolicy ToPolicy() => new()
    {
        Mode = Mode, LostAfter = ShiftDocument.Seconds(LostAfterSeconds), BackAfter = ShiftDocument.Seconds(BackAfterSeconds),
        BackAfterAtMost = ShiftDocument.Seconds(BackAfterAtMostSeconds), Steps = [.. Share], Every = ShiftDocument.Seconds(EverySeconds),
        Limits = ShiftDocument.ToLimits(MaxFailedPercent, MaxMilliseconds, MaxLagSeconds),
        Sites = [.. Sites.Select((site, i) => site?.ToSite($"failover.sites[{i}]")
            ?? throw new InvalidRequestException($"failover.sites[{i}]", "a site must be an object."))],
    };
}

/// <summary>The status of one site, as it is stored, sent and shown.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record SiteFailoverDocument
{
    public required string Site { get; set; }

    public required FailoverPhase Phase { get; set; }

    public DateTimeOffset Since { get; set; }

    public string? Why { get; set; }

    public int Losses { get; set; }

    public DateTimeOffset LostAt { get; set; }

    public bool Held { get; set; }

    public bool HandsOver { get; set; }

    public ShiftDocument? Return { get; set; }

    public static SiteFailoverDocument From(SiteFailover site) => new()
    {
        Site = site.Site.Value, Phase = site.Phase, Since = site.Since, Why = site.Why, Losses = site.Losses, LostAt = site.LostAt,
        Held = site.IsHeld, HandsOver = site.HandsOver, Return = site.Return is null ? null : ShiftDocument.From(site.Return),
    };

    /// <exception cref="InvalidRequestException">A value is invalid.</exception>
    public SiteFailover ToSite(string field) => new()
    {
        Site = SiteId.TryParse(Site, out var site) ? site : throw new InvalidRequestException(field, "it contains an invalid site id."),
        Phase = Phase, Since = Since, Why = Why, Losses = Math.Max(0, Losses), LostAt = LostAt, IsHeld = Held, HandsOver = HandsOver,
        Return = Return?.ToShift(),
    };
}
