using System.Collections.Concurrent;
using ActiveActive.Client.Admin;
using ActiveActive.World;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Tests.Client;

/// <summary>An admin listener in this process that remembers what it was told.</summary>
internal sealed class StubAdmin : IAsyncDisposable
{
    public const string Key = "stub-key-0123456789";
    private readonly WebApplication _app;
    private readonly List<FaultStatus> _faults = [];

    private StubAdmin(WebApplication app) => _app = app;

    public WorldDocument World { get; set; } = new();

    /// <summary>What the doctor finds, as JSON.</summary>
    public string Findings { get; set; } = "[]";

    /// <summary>The same for its notes.</summary>
    public string Notes { get; set; } = "[]";

    /// <summary>Further members of the doctor's answer, each with its comma.</summary>
    public string Outlook { get; set; } = "";

    /// <summary>The listing of drills, as JSON.</summary>
    public string Drills { get; set; } = "{}";

    public List<FaultRequest> Started { get; } = [];

    public List<string> Ended { get; } = [];

    public List<string> Drains { get; } = [];

    public OwnershipDocument Ownership { get; set; } =
        new(DateTimeOffset.UnixEpoch, [new(0, "a", "a-1", 1, ["a", "b"], "a", true, null, null)], []);

    /// <summary>Bodies of the moves asked for.</summary>
    public List<string> Moves { get; } = [];

    /// <summary>What each step of comparing strong state answers.</summary>
    public ComparedStep Step { get; set; } = new() { IsLast = true, Sites = ["a", "b"] };

    /// <summary>Why group 1 does not move; null when it does.</summary>
    public string? Stays { get; set; }

    /// <summary>What each site holds of each partition.</summary>
    public ConcurrentDictionary<string, (int Partition, StateDigest Digest)[]> Digests { get; } = new();

    /// <summary>Is told how often digests were asked for, after each answer was made.</summary>
    public Action<int> OnDigests { get; set; } = _ => { };

    /// <summary>How many of the next requests for digests are answered that the site is away.</summary>
    public int Away;

    public SitesDocument Sites { get; set; } = new([]);

    /// <summary>Sites that were to be registered or removed, and the bodies that said so.</summary>
    public List<string> SiteActs { get; } = [];

    public List<ParkedEntry> Parked { get; } = [];

    public string Url => _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single();

    public static async Task<StubAdmin> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        var stub = new StubAdmin(app);
        app.Use((http, next) =>
        {
            if (http.Request.Headers.Authorization == $"Bearer {Key}") return next(http);
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return Task.CompletedTask;
        });
        app.MapGet("/admin/world", () => Results.Json(stub.World, WorldJson.Default.WorldDocument));
        app.MapGet("/admin/traffic", () => new
        {
            gateway = "gateway-b",
            sites = new[] { new { site = "a", health = "healthy", drained = false, weight = (int?)null } },
            peers = new[] { new { report = new { name = "gateway-a",
                sites = new[] { new { site = "a",
                    trouble = new { reason = "unavailable", detail = "the store is away", since = DateTimeOffset.UnixEpoch,
                        calls = 12 } } } } } },
        });
        app.MapGet("/admin/doctor", () => Results.Text(
            $$"""{"at":"2026-12-21T00:00:30Z","summary":"all is well",{{stub.Outlook}}"findings":{{stub.Findings}},"""
            + $$""" "notes":{{stub.Notes}}}""",
            "application/json"));
        app.MapGet("/admin/drills", () => Results.Text(stub.Drills, "application/json"));
        app.MapGet("/admin/faults", () => stub._faults);
        app.MapPost("/admin/faults", (FaultRequest fault) =>
        {
            stub.Started.Add(fault);
            var status = new FaultStatus { Id = $"f{stub.Started.Count}", Kind = fault.Kind, Target = fault.Target, State = "active" };
            stub._faults.Add(status);
            return status;
        });
        app.MapDelete("/admin/faults/{id}", (string id) =>
        {
            stub.Ended.Add(id);
            stub._faults.RemoveAll(f => f.Id == id);
        });
        stub.MapReplication(app);
        app.MapGet("/admin/ownership/compare", () => Results.Json(stub.Step, CopiesJson.Default.ComparedStep));
        app.MapGet("/admin/ownership", () => Results.Json(stub.Ownership, OwnershipJson.Default.OwnershipDocument));
        app.MapPost("/admin/ownership/move", async (HttpRequest request) =>
        {
            stub.Moves.Add(await new StreamReader(request.Body).ReadToEndAsync());
            return Results.Json(
                new OwnershipMoves("b", [new OwnershipMove(0, true, null), new OwnershipMove(1, stub.Stays is null, stub.Stays)]),
                OwnershipJson.Default.OwnershipMoves);
        });
        app.MapPost("/admin/sites/{site}/{what}", (string site, string what) => stub.Drains.Add($"{site} {what}"));
        await app.StartAsync();
        return stub;
    }

    private void MapReplication(WebApplication app)
    {
        var calls = 0;
        app.MapGet("/admin/replication/sites", () => Results.Json(Sites, ReplicationJson.Default.SitesDocument));
        app.MapPost("/admin/replication/sites/{what}", async (string what, HttpRequest request) =>
        {
            SiteActs.Add($"{what} {await new StreamReader(request.Body).ReadToEndAsync()}");
            return Results.Json(Sites, ReplicationJson.Default.SitesDocument);
        });
        app.MapGet("/admin/replication", () => Results.Json(
            new ReplicationDocument(DateTimeOffset.UnixEpoch, [new(SiteId.Parse("a"), null, "away"), new(SiteId.Parse("b"), null, "away")]),
            ReplicationJson.Default.ReplicationDocument));
        app.MapGet("/admin/replication/digest", (string site, int partition, string after) =>
        {
            if (Interlocked.Decrement(ref Away) >= 0)
                return Results.Problem(
                    statusCode: StatusCodes.Status503ServiceUnavailable, type: ErrorSlugs.SiteUnavailable, detail: "the site is away");
            // One digest a page: the client has to follow.
            var held = Digests[site].Where(d => d.Partition == partition).Select(d => d.Digest)
                .OrderBy(d => d.Grain, StringComparer.Ordinal).ToArray();
            var page = held.Where(d => string.CompareOrdinal(d.Grain, after) > 0).Take(1).ToArray();
            var answer = new DigestPage(page, page.Length > 0 && page[0] != held[^1] ? page[0].Grain : null);
            if (after.Length == 0) OnDigests(Interlocked.Increment(ref calls));
            return Results.Json(answer, ReplicationJson.Default.DigestPage);
        });
        app.MapGet("/admin/replication/parked", () => Results.Json(new ParkedPage(Parked, null), ReplicationJson.Default.ParkedPage));
        app.MapPost("/admin/replication/parked/replay", (ParkedActRequest act) => Results.Json(
            // Two a portion: the client has to go on.
            act.After == "1:id1"
                ? new ParkedResults(
                    [.. Parked.Skip(2).Select(p => new ParkedResult(p.Partition, p.Id, ParkedFate.Parked, "SchemaTooNew"))], null)
                : new ParkedResults(
                    [.. Parked.Take(2).Select(p => new ParkedResult(p.Partition, p.Id, ParkedFate.Parked, "SchemaTooNew"))], "1:id1"),
            ReplicationJson.Default.ParkedResults));
        app.MapPost("/admin/replication/parked/drop", (ParkedActRequest act) => Results.Json(
            new ParkedResults(
                [new ParkedResult(
                    act.Partition!.Value, act.Id!, Parked.RemoveAll(p => p.Id == act.Id) > 0 ? ParkedFate.Dropped : ParkedFate.NotFound,
                    "")], null),
            ReplicationJson.Default.ParkedResults));
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();
}
