using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Failover;

/// <summary><c>/admin/failover</c>: who decides that a site is lost, what was decided, and what operators do about it.</summary>
internal static class FailoverEndpoints
{
    public static void MapFailover(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/failover", (PolicyKeeper policies, FailoverDriver driver, KnownSites sites) => Answer(policies, driver, sites));
        admin.MapPut("/failover", PutAsync);
        admin.MapPost("/failover/approve", ApproveAsync);
        admin.MapPost("/failover/to", ToAsync);
        admin.MapPost("/failover/back", BackAsync);
    }

    private static async Task<IResult> PutAsync(HttpContext context, PolicyKeeper policies, FailoverDriver driver, KnownSites sites)
    {
        var settings = await JsonBody.ReadAsync(context.Request, FailoverSettings.Read);
        await policies.ChangeAsync(
            AuditTrail.ActorOf(context), "failover.set", $"{settings.Mode}".ToLowerInvariant(),
            policy => policy with { Failover = settings.Over(policy.Failover) }, context.RequestAborted);
        return Answer(policies, driver, sites);
    }

    /// <summary>Does what is proposed.</summary>
    private static async Task<IResult> ApproveAsync(
        HttpContext context, PolicyKeeper policies, FailoverDriver driver, KnownSites sites, TimeProvider time)
    {
        var (failover, now) = (policies.Policy.Failover, time.GetUtcNow());
        var proposed = failover.Sites.Where(s => s.Phase is FailoverPhase.LossProposed or FailoverPhase.ReturnProposed).ToArray();
        if (proposed.Length == 0) throw new ConflictException("nothing is proposed: see activeactive failover.");
        foreach (var site in proposed)
            await DecideAsync(context, driver, failover, site, site.Phase == FailoverPhase.LossProposed
                ? site.Lose($"approved; {site.Why}", now) : site.GiveBack(failover, $"approved; {site.Why}", now));
        return Answer(policies, driver, sites);
    }

    /// <summary>Moves a site's callers away, and lets others take over its strong state.</summary>
    private static async Task<IResult> ToAsync(
        HttpContext context, PolicyKeeper policies, FailoverDriver driver, KnownSites sites, TimeProvider time)
    {
        var from = await JsonBody.ReadAsync(context.Request, fields => LeftSite(fields, sites));
        var failover = RequireOn(policies);
        var before = failover.Of(from);
        if (before.Phase == FailoverPhase.Lost)
            throw new ConflictException($"site '{from}' is lost already and gets no callers: activeactive failover back returns them.");
        var lost = before.Lose("an operator took its callers away", time.GetUtcNow(), isHeld: true, handsOver: true);
        await DecideAsync(context, driver, failover, before, lost);
        return Answer(policies, driver, sites);
    }

    /// <summary>Fails lost sites back, in steps.</summary>
    private static async Task<IResult> BackAsync(
        HttpContext context, PolicyKeeper policies, FailoverDriver driver, KnownSites sites, TimeProvider time)
    {
        var isForced = await JsonBody.ReadAsync(context.Request, fields => fields.Any("force") is { ValueKind: JsonValueKind.True });
        var (failover, now) = (RequireOn(policies), time.GetUtcNow());
        var lost = failover.Sites.Where(s => s.Phase is FailoverPhase.Lost or FailoverPhase.ReturnProposed).ToArray();
        if (lost.Length == 0) throw new ConflictException("no site is lost: all get their callers.");
        foreach (var site in lost)
            if (!isForced && Missing(driver, site.Site) is { } missing)
                throw new ConflictException($"site '{site.Site}' is not ready for its callers: {missing}. Wait, or use --force.");
        foreach (var site in lost)
            await DecideAsync(context, driver, failover, site, site.GiveBack(failover, "an operator gives its callers back", now));
        return Answer(policies, driver, sites);
    }

    private static async Task DecideAsync(
        HttpContext context, FailoverDriver driver, FailoverPolicy failover, SiteFailover before, SiteFailover next)
    {
        if (!await driver.DecideAsync(AuditTrail.ActorOf(context), failover.Mode, before, next, needsArbiter: false,
            context.RequestAborted))
            throw new ConflictException($"the state of site '{next.Site}' has changed meanwhile: check it with activeactive failover.");
    }

    private static string? Missing(FailoverDriver driver, SiteId site) =>
        driver.Seen is { } seen && seen.Sites.TryGetValue(site, out var sight) ? sight.Missing : "nothing is known of it yet";

    private static FailoverPolicy RequireOn(PolicyKeeper policies) => policies.Policy.Failover is { Mode: not FailoverMode.Off } on
        ? on : throw new ConflictException("fail-over is off: turn it on first, with activeactive failover set --mode manual.");

    /// <summary>The site to leave: the one named, or the only one not named.</summary>
    private static SiteId LeftSite(JsonFields fields, KnownSites sites)
    {
        var field = fields.Has("from") ? "from" : "to";
        var named = sites.Read(field, fields.String(field));
        if (field == "from") return named;
        return sites.All.Where(s => s != named).ToArray() is [var only] ? only
            : throw new InvalidRequestException("from", "there are several other sites: name the one to fail over from.");
    }

    private static IResult Answer(PolicyKeeper policies, FailoverDriver driver, KnownSites sites)
    {
        var failover = policies.Policy.Failover;
        return Results.Json(
            new FailoverReport(
                FailoverDocument.Of(failover),
                [.. sites.All.Select(site => SiteStatus.Of(failover, failover.Of(site), driver.Seen?.Sites.GetValueOrDefault(site)))]),
            FailoverJson.Default.FailoverReport);
    }
}

/// <summary>Body of <c>PUT /admin/failover</c>: omitted members stay unchanged.</summary>
/// <param name="Mode">Who decides; null leaves it.</param>
/// <param name="Change">The other settings.</param>
internal sealed record FailoverSettings(FailoverMode? Mode, Func<FailoverPolicy, FailoverPolicy> Change)
{
    /// <exception cref="InvalidRequestException">A member is invalid.</exception>
    public static FailoverSettings Read(JsonFields fields)
    {
        FailoverMode? mode = !fields.Has("mode") ? null : fields.String("mode") switch
        {
            "off" => FailoverMode.Off,
            "manual" => FailoverMode.Manual,
            "assisted" => FailoverMode.Assisted,
            "automatic" => FailoverMode.Automatic,
            _ => throw new InvalidRequestException("mode", "mode must be off, manual, assisted or automatic."),
        };
        var (lost, back, most, every) = (
            Time(fields, "lostAfterSeconds", 3_600), Time(fields, "backAfterSeconds", 86_400),
            Time(fields, "backAfterAtMostSeconds", 86_400),
            Time(fields, "everySeconds", 86_400));
        var shares = fields.Has("share") ? ShiftRequest.ReadShares(fields.Any("share")).ToArray() : null;
        var (failed, latency, lag) = (
            fields.OptionalNumber("maxFailedPercent", 0, 100), fields.OptionalNumber("maxMilliseconds", 1, 600_000),
            fields.OptionalNumber("maxLagSeconds", 0, 86_400));
        return new FailoverSettings(mode, policy => policy with
        {
            Mode = mode ?? policy.Mode,
            LostAfter = lost ?? policy.LostAfter,
            BackAfter = back ?? policy.BackAfter,
            BackAfterAtMost = most ?? (back > policy.BackAfterAtMost ? back.Value : policy.BackAfterAtMost),
            Every = every ?? policy.Every,
            Steps = shares is null ? policy.Steps : [.. shares],
            Limits = new ShiftLimits
            {
                FailedPercent = failed ?? policy.Limits.FailedPercent,
                Latency = latency is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : policy.Limits.Latency,
                Lag = lag is { } seconds ? TimeSpan.FromSeconds(seconds) : policy.Limits.Lag,
            },
        });
    }

    /// <summary>The policy with these settings; turned off, it forgets which sites were lost.</summary>
    public FailoverPolicy Over(FailoverPolicy policy)
    {
        var wanted = Change(policy);
        return wanted.Mode == FailoverMode.Off ? wanted with { Sites = [] } : wanted;
    }

    private static TimeSpan? Time(JsonFields fields, string name, double most) =>
        fields.OptionalNumber(name, 1, most) is { } seconds ? TimeSpan.FromSeconds(seconds) : null;
}

/// <summary>Body of <c>GET /admin/failover</c>.</summary>
/// <param name="Policy">The settings, and what was decided.</param>
/// <param name="Sites">Every site.</param>
internal sealed record FailoverReport(FailoverDocument Policy, IReadOnlyList<SiteStatus> Sites);

/// <summary>One site, as the gateway that was asked sees it.</summary>
/// <param name="Site">Its id.</param>
/// <param name="Phase">Its phase.</param>
/// <param name="Share">Percent of its callers that it gets.</param>
/// <param name="Why">The observation that led to this state; null if there never was one.</param>
/// <param name="Since">Since when; null when it never was lost.</param>
/// <param name="Waits">What the next decision waits for; null when none is pending.</param>
/// <param name="IsReached">Whether any gateway reaches its cluster; null when that is not known.</param>
/// <param name="IsHeard">Whether the arbiter hears any of its silos; null when that is not known.</param>
internal sealed record SiteStatus(
    string Site, FailoverPhase Phase, int Share, string? Why, DateTimeOffset? Since, string? Waits, bool? IsReached, bool? IsHeard)
{
    public static SiteStatus Of(FailoverPolicy policy, SiteFailover site, FailoverSight? seen) => new(
        site.Site.Value, site.Phase, site.Share, site.Why, site.Why is null ? null : site.Since,
        seen is { } known ? FailoverDecision.Waits(policy, site, known) : null, seen?.IsReached, seen?.IsHeard);
}

/// <summary>Serializer contract of the answers.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(FailoverReport))]
internal sealed partial class FailoverJson : JsonSerializerContext;
