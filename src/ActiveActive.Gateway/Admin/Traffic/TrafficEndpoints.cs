using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary><c>/admin/traffic</c> and <c>/admin/sites</c>.</summary>
internal static class TrafficEndpoints
{
    public static void MapTraffic(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/traffic", (TrafficReader reader) => reader.Answer());
        admin.MapPut("/traffic", PutAsync);
        admin.MapPost("/traffic/check", CheckAsync);
        admin.MapPost("/traffic/explain", ExplainAsync);
        admin.MapPost("/traffic/exchange", ExchangeAsync);
        admin.MapPost("/sites/{site}/drain", Drain);
        admin.MapPost("/sites/{site}/undrain", Undrain);
    }

    private static async Task<IResult> PutAsync(
        HttpContext context, PolicyKeeper policies, TrafficReader reader, KnownSites sites, IMultiClusterClient clusters)
    {
        var change = await JsonBody.ReadAsync(context.Request, PolicyChange.Read, PolicyDocument.MaxBytes);
        await policies.ChangeAsync(
            AuditTrail.ActorOf(context), "traffic.put", "", policy => Apply(change, policy, sites, clusters), context.RequestAborted);
        return Warned(JsonSerializer.SerializeToNode(reader.Read(), TrafficJson.Default.TrafficDocument)!, change, clusters);
    }

    /// <summary>Says what would be refused, and changes nothing.</summary>
    private static async Task<IResult> CheckAsync(
        HttpContext context, PolicyKeeper policies, KnownSites sites, IMultiClusterClient clusters)
    {
        var change = await JsonBody.ReadAsync(context.Request, PolicyChange.Read, PolicyDocument.MaxBytes);
        var wanted = Apply(change, policies.Policy, sites, clusters);
        wanted.Require(sites.All);
        PolicyDocument.RequireFits(wanted);
        return Warned(JsonSerializer.SerializeToNode(PolicyDocument.From(wanted), TrafficJson.Default.PolicyDocument)!, change, clusters);
    }

    private static TrafficPolicy Apply(PolicyChange change, TrafficPolicy policy, KnownSites sites, IMultiClusterClient clusters)
    {
        var wanted = change.Apply(policy, sites.All);
        if (change.Rules is { } rules) RuleWarnings.RequireMatching(rules, policy.Rules, GrainTypes(clusters));
        return wanted;
    }

    /// <summary>An answer with <c>warnings</c>, when there are any.</summary>
    private static IResult Warned(JsonNode answer, PolicyChange change, IMultiClusterClient clusters)
    {
        if (change.Rules is { } rules && RuleWarnings.Of(rules, change.Nulls, GrainTypes(clusters)) is { Count: > 0 } warnings)
            answer["warnings"] = JsonSerializer.SerializeToNode(warnings, TrafficJson.Default.IReadOnlyListPolicyProblem);
        return Results.Text(answer.ToJsonString(), "application/json", System.Text.Encoding.UTF8);
    }

    /// <summary>The grain types of all silos that the clusters have reported.</summary>
    private static HashSet<string> GrainTypes(IMultiClusterClient clusters)
    {
        var types = new HashSet<string>(StringComparer.Ordinal);
        foreach (var site in clusters.Traffic.Sites)
        {
            try
            {
                var told = clusters.GetCluster(site.Site).ServiceProvider.GetRequiredService<IClusterManifestProvider>().Current;
                types.UnionWith(told.Silos.Values.SelectMany(silo => silo.Grains.Keys).Select(type => type.ToString()!));
            }
            catch (SiteUnavailableException)
            {
                // It was never reached.
            }
        }

        return types;
    }

    private static async Task<IResult> ExplainAsync(HttpContext context, IMultiClusterClient clusters, KnownSites sites)
    {
        var asked = await JsonBody.ReadAsync(context.Request, fields => ExplainedCall.Read(fields, sites));
        return Results.Json(
            ExplanationDocument.From(clusters.Explain(asked.Grain, asked.IsWrite, asked.Wish)), TrafficJson.Default.ExplanationDocument);
    }

    private static async Task<IResult> Drain(
        string site, HttpContext context, KnownSites sites, PolicyKeeper policies, TrafficReader reader)
    {
        if (!TryFind(site, sites, out var id)) return NoSite(site, sites);
        await policies.ChangeAsync(AuditTrail.ActorOf(context), "site.drain", id.Value, policy =>
        {
            var drained = policy.Drained.Add(id);
            return sites.All.All(drained.Contains)
                ? throw new ConflictException($"site '{id}' is the last one that is not drained; undrain another first.")
                : policy with { Drained = drained };
        }, context.RequestAborted);
        return reader.Answer();
    }

    private static async Task<IResult> Undrain(
        string site, HttpContext context, KnownSites sites, PolicyKeeper policies, TrafficReader reader)
    {
        if (!TryFind(site, sites, out var id)) return NoSite(site, sites);
        await policies.ChangeAsync(
            AuditTrail.ActorOf(context), "site.undrain", id.Value, policy => policy with { Drained = policy.Drained.Remove(id) },
            context.RequestAborted);
        return reader.Answer();
    }

    /// <summary>What one gateway tells another, and what it hears back.</summary>
    private static async Task<IResult> ExchangeAsync(HttpContext context, PolicyKeeper policies, GatewayReporter reporter)
    {
        GatewayReport? report;
        try
        {
            report = await context.Request.ReadFromJsonAsync(TrafficJson.Default.GatewayReport, context.RequestAborted);
        }
        catch (JsonException)
        {
            throw new InvalidRequestException(JsonBody.Field, "the body is not a gateway's report.");
        }

        if (report is null) throw new InvalidRequestException(JsonBody.Field, "the body is not a gateway's report.");
        // The name in the body is unverified.
        policies.Adopt($"{report.Name} by {AuditTrail.ActorOf(context)}", report.Policy);
        return Results.Json(reporter.Report(), TrafficJson.Default.GatewayReport);
    }

    private static bool TryFind(string text, KnownSites sites, out SiteId site) =>
        SiteId.TryParse(text, out site) && sites.Contains(site);

    private static IResult NoSite(string text, KnownSites sites) =>
        ProblemMap.Of(ErrorSlugs.NotFound, $"There is no site '{(text.Length <= SiteId.MaxLength ? text : "…")}'; the sites are {sites}.")
        .ToResult();
}

/// <summary>One gateway's own report: its policy, its view of the sites, its calls. Exchanged between gateways every second.</summary>
/// <remarks>Properties are settable so that the serializer keeps the defaults of missing members; it would set init-only ones to
/// null.</remarks>
internal sealed record GatewayReport
{
    /// <summary>Name of the gateway.</summary>
    public required string Name { get; set; }

    /// <summary>Its own site.</summary>
    public required string Site { get; set; }

    /// <summary>Its public listener.</summary>
    public string PublicUrl { get; set; } = "";

    /// <summary>Its admin listener.</summary>
    public string AdminUrl { get; set; } = "";

    /// <summary>Dashboard of its site's cluster; null when it serves none.</summary>
    public string? Dashboard { get; set; }

    /// <summary>When it said so, UTC.</summary>
    public DateTimeOffset At { get; set; }

    /// <summary>The policy it routes by.</summary>
    public required PolicyDocument Policy { get; set; }

    /// <summary>The sites as it sees them.</summary>
    public IReadOnlyList<SiteReport> Sites { get; set; } = [];

    /// <summary>What is wrong with it, or was lately; null from an earlier release.</summary>
    public IReadOnlyList<Concern>? Concerns { get; set; }

    /// <summary>The first of its certificates to end; null if it has none.</summary>
    public CertificateEnd? FirstCertificate { get; set; }
}

/// <summary>Says what this gateway sees.</summary>
internal sealed class GatewayReporter(
    GatewaySettings settings, ITrafficControl control, CallMeter meter, Checkup checkup, TimeProvider time)
{
    private const int MostConcerns = 16;

    /// <summary>The current report, from one snapshot.</summary>
    public GatewayReport Report()
    {
        var (snapshot, now) = (control.Snapshot, time.GetUtcNow());
        return new GatewayReport
        {
            Name = settings.Gateway.Name,
            Site = settings.Sites.Home.Value,
            PublicUrl = settings.Gateway.PublicUrl,
            AdminUrl = settings.Gateway.AdminUrl,
            Dashboard = settings.Dashboard is null ? null : settings.Gateway.DashboardUrl,
            At = now,
            Policy = PolicyDocument.From(snapshot.Policy),
            // A report is sent as a request's body, which has a limit.
            Concerns = [.. checkup.Read().OrderByDescending(concern => concern.IsCurrent).Take(MostConcerns)],
            FirstCertificate = checkup.FirstCertificate,
            Sites =
            [
                .. snapshot.Sites.Select(s => new SiteReport(
                    s.Site.Value, s.Health.ToString().ToLowerInvariant(), s.Drained, s.Weight, meter.Report(s.Site),
                    control.TroubleOf(s.Site, now), s.Busy, s.Overflow / 10, s.Share)),
            ],
        };
    }
}

/// <summary>Answers how traffic is routed.</summary>
internal sealed class TrafficReader(GatewayReporter reporter, PolicyExchange exchange, AgreedPolicy agreed)
{
    /// <summary>How traffic is routed now.</summary>
    public TrafficDocument Read()
    {
        var report = reporter.Report();
        return new TrafficDocument(report.Name, report.Policy, report.Sites, exchange.Peers, agreed.Trouble);
    }

    /// <summary>The same as a response.</summary>
    public IResult Answer() => Results.Json(Read(), TrafficJson.Default.TrafficDocument);
}

/// <summary>Serializer contract of the traffic endpoints, the exchange and the stored policy.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, MaxDepth = 16, RespectNullableAnnotations = true,
    AllowDuplicateProperties = false)]
[JsonSerializable(typeof(TrafficDocument))]
[JsonSerializable(typeof(GatewayReport))]
[JsonSerializable(typeof(PolicyDocument))]
[JsonSerializable(typeof(IReadOnlyList<RuleDocument>))]
[JsonSerializable(typeof(IReadOnlyList<PolicyProblem>))]
[JsonSerializable(typeof(ExplanationDocument))]
internal sealed partial class TrafficJson : JsonSerializerContext;

/// <summary>Body of <c>GET /admin/traffic</c>, and the answer to every change of it.</summary>
/// <param name="Gateway">Name of the answering gateway.</param>
/// <param name="Policy">The current policy; <c>PUT /admin/traffic</c> takes the same form with other values.</param>
/// <param name="Sites">The sites as the answering gateway sees them.</param>
/// <param name="Peers">The other gateways.</param>
/// <param name="ArbiterTrouble">Why this is only the local policy, not confirmed by the arbiter; null if it is confirmed.</param>
internal sealed record TrafficDocument(
    string Gateway, PolicyDocument Policy, IReadOnlyList<SiteReport> Sites, IReadOnlyList<PeerReport> Peers, string? ArbiterTrouble);

/// <summary>One site as one gateway sees it.</summary>
/// <param name="Site">Its id.</param>
/// <param name="Health"><c>up</c>, <c>down</c> or <c>unknown</c>, by the gateway's own probes and calls.</param>
/// <param name="Drained">Whether operators drained it.</param>
/// <param name="Weight">Its share; null when no weights are set.</param>
/// <param name="Calls">What the gateway sent there lately.</param>
/// <param name="Trouble">Calls that reached it and had to go elsewhere; null when there were none lately.</param>
/// <param name="Busy">How busy its machines are, 0 to 1; null when that is not known.</param>
/// <param name="Overflow">Percent of its calls that others take because it is too busy.</param>
/// <param name="Share">Percent of its callers that it gets: fewer than all after it was lost.</param>
internal sealed record SiteReport(
    string Site, string Health, bool Drained, int? Weight, SiteCalls Calls, SiteTrouble? Trouble = null, double? Busy = null,
    int Overflow = 0, int Share = 100);
