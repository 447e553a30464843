using System.Globalization;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Clients;
using ActiveActive.World;

namespace ActiveActive.Client.Admin;

/// <summary>
/// A client for the operations of the HTTP contract. Tries the next admin listener only if the previous one was unreachable.
/// </summary>
/// <remarks>Thread-safe. Methods throw <see cref="AdminException"/>.</remarks>
public sealed class AdminClient : IDisposable
{
    private readonly IReadOnlyList<Uri> _admins;
    private readonly AuthenticationHeaderValue _key;
    private readonly HttpClient _http;
    private readonly bool _isShared;

    /// <summary>Creates a client.</summary>
    /// <param name="admins">Admin listeners of the gateways; at least one.</param>
    /// <param name="key">The admin key.</param>
    /// <param name="timeout">How long one call may take.</param>
    /// <param name="handler">The HTTP handler, for tests; null creates one.</param>
    public AdminClient(IReadOnlyList<Uri> admins, string key, TimeSpan timeout, HttpMessageHandler? handler = null)
    {
        if (admins.Count == 0) throw new ArgumentException("give at least one admin listener.", nameof(admins));
        _admins = admins;
        _key = new AuthenticationHeaderValue("Bearer", key);
        _http = new HttpClient(handler ?? ShopCaller.NewHandler(), disposeHandler: handler is null) { Timeout = timeout };
    }

    /// <summary>Creates a client over an HTTP client that the caller owns and disposes.</summary>
    /// <param name="admin">The admin listener of a gateway.</param>
    /// <param name="key">The admin key.</param>
    /// <param name="http">The HTTP client; its timeout applies to each call.</param>
    public AdminClient(Uri admin, string key, HttpClient http) =>
        (_admins, _key, _http, _isShared) = ([admin], new AuthenticationHeaderValue("Bearer", key), http, true);

    private AdminClient(AdminClient other, int first) =>
        (_admins, _key, _http, _isShared) = ([.. other._admins.Skip(first), .. other._admins.Take(first)], other._key, other._http, true);

    /// <summary>For each listener, a client that tries it first. They end with this one.</summary>
    internal IEnumerable<AdminClient> FromEachListener() =>
        _admins.Select((_, first) => new AdminClient(this, first) { CurrentKey = CurrentKey });

    /// <summary>Supplies the key for each call, so a long-running command survives a rotation.</summary>
    internal Func<string>? CurrentKey { get; init; }

    /// <summary>
    /// Whether any failure leads to the next listener, so calls succeed while a gateway hangs. Only for calls that are safe to repeat.
    /// </summary>
    internal bool TriesEveryListener { get; init; }

    /// <summary>What runs where.</summary>
    public Task<WorldDocument> GetWorldAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/world", WorldJson.Default.WorldDocument, cancellationToken);

    /// <summary>How traffic is routed, according to the gateway.</summary>
    public Task<JsonElement> GetTrafficAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/traffic", AdminJson.Default.JsonElement, cancellationToken);

    /// <summary>Applies a traffic policy.</summary>
    public Task<JsonElement> PutTrafficAsync(string policy, CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Put, "admin/traffic", policy, cancellationToken);

    /// <summary>Checks whether a traffic policy could be applied.</summary>
    public Task<JsonElement> CheckTrafficAsync(string policy, CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Post, "admin/traffic/check", policy, cancellationToken);

    /// <summary>Says which site would serve a call.</summary>
    public Task<JsonElement> ExplainTrafficAsync(string call, CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Post, "admin/traffic/explain", call, cancellationToken);

    /// <summary>Begins to move traffic.</summary>
    public Task<JsonElement> BeginShiftAsync(string shift, CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Post, "admin/traffic/shift", shift, cancellationToken);

    /// <summary>Stops moving traffic.</summary>
    /// <param name="back">Whether to move the shifted traffic back.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public Task<JsonElement> StopShiftAsync(bool back, CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Delete, $"admin/traffic/shift?back={(back ? "true" : "false")}", null, cancellationToken);

    /// <summary>Who declares a site lost, and the status of each site.</summary>
    public Task<JsonElement> GetFailoverAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/failover", AdminJson.Default.JsonElement, cancellationToken);

    /// <summary>Sets who declares a site lost, and the thresholds.</summary>
    public Task<JsonElement> SetFailoverAsync(string settings, CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Put, "admin/failover", settings, cancellationToken);

    /// <summary>Decides about lost sites: <c>approve</c>, <c>to</c> or <c>back</c>.</summary>
    public Task<JsonElement> ActOnFailoverAsync(string act, string? body, CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Post, $"admin/failover/{act}", body, cancellationToken);

    /// <summary>What is wrong, since when, and what to do.</summary>
    public Task<JsonElement> GetDoctorAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/doctor", AdminJson.Default.JsonElement, cancellationToken);

    /// <summary>The available drills, the running one, and past results.</summary>
    public Task<JsonElement> GetDrillsAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/drills", AdminJson.Default.JsonElement, cancellationToken);

    /// <summary>Begins a drill.</summary>
    public Task<JsonElement> BeginDrillAsync(string drill, CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Post, "admin/drills", drill, cancellationToken);

    /// <summary>Aborts the running drill.</summary>
    public Task<JsonElement> AbortDrillAsync(CancellationToken cancellationToken) =>
        SendJsonAsync(HttpMethod.Delete, "admin/drills", null, cancellationToken);

    /// <summary>The report of a drill, as <c>json</c>, <c>html</c> or <c>junit</c>.</summary>
    public async Task<string> GetDrillReportAsync(string id, string form, CancellationToken cancellationToken)
    {
        using var response = await SendAsync(HttpMethod.Get, $"admin/drills/{Uri.EscapeDataString(id)}?as={form}", null, cancellationToken)
            .ConfigureAwait(false);
        return await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Faults, active and over.</summary>
    public Task<IReadOnlyList<FaultStatus>> GetFaultsAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/faults", WorldJson.Default.IReadOnlyListFaultStatus, cancellationToken);

    /// <summary>Begins a fault.</summary>
    public Task<FaultStatus> StartFaultAsync(FaultRequest fault, CancellationToken cancellationToken) =>
        PostAsync("admin/faults", fault, WorldJson.Default.FaultRequest, WorldJson.Default.FaultStatus, cancellationToken);

    /// <summary>Ends a fault.</summary>
    public async Task EndFaultAsync(string id, CancellationToken cancellationToken)
    {
        using var response = await SendAsync(HttpMethod.Delete, $"admin/faults/{Uri.EscapeDataString(id)}", null, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Sends new calls to the other sites (<paramref name="drain"/>), or undoes that.</summary>
    public async Task DrainAsync(string site, bool drain, CancellationToken cancellationToken)
    {
        var path = $"admin/sites/{Uri.EscapeDataString(site)}/{(drain ? "drain" : "undrain")}";
        using var response = await SendAsync(HttpMethod.Post, path, null, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The replication status of all sites.</summary>
    public Task<ReplicationDocument> GetReplicationAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/replication", ReplicationJson.Default.ReplicationDocument, cancellationToken);

    /// <summary>A page of a site's digests for one partition of replicated state.</summary>
    public Task<DigestPage> GetDigestsAsync(string site, int partition, string after, CancellationToken cancellationToken) => GetAsync(
        string.Create(CultureInfo.InvariantCulture,
            $"admin/replication/digest?site={Uri.EscapeDataString(site)}&partition={partition}&after={Uri.EscapeDataString(after)}"),
        ReplicationJson.Default.DigestPage, cancellationToken);

    /// <summary>A page of the events a site has parked.</summary>
    public Task<ParkedPage> GetParkedAsync(string site, string after, CancellationToken cancellationToken) =>
        GetAsync($"admin/replication/parked?site={Uri.EscapeDataString(site)}&after={Uri.EscapeDataString(after)}",
            ReplicationJson.Default.ParkedPage, cancellationToken);

    /// <summary>Retries parked events.</summary>
    public Task<ParkedResults> ReplayAsync(ParkedActRequest act, CancellationToken cancellationToken) =>
        ActAsync("replay", act, cancellationToken);

    /// <summary>Drops parked events.</summary>
    public Task<ParkedResults> DropAsync(ParkedActRequest act, CancellationToken cancellationToken) =>
        ActAsync("drop", act, cancellationToken);

    /// <summary>The events of the outbox that wait.</summary>
    internal Task<OutboxReport> GetOutboxAsync(string? subscriber, CancellationToken cancellationToken) => GetAsync(
        subscriber is null ? "admin/outbox" : $"admin/outbox?subscriber={Uri.EscapeDataString(subscriber)}",
        OutboxJson.Default.OutboxReport, cancellationToken);

    /// <summary>Replays or drops those that are parked.</summary>
    internal Task<OutboxReport> ChangeOutboxAsync(string act, OutboxChoice choice, CancellationToken cancellationToken) =>
        PostAsync($"admin/outbox/{act}", choice, OutboxJson.Default.OutboxChoice, OutboxJson.Default.OutboxReport, cancellationToken);

    /// <summary>A page of the conflicts on record.</summary>
    public Task<ConflictListing> GetConflictsAsync(ConflictQuery query, CancellationToken cancellationToken)
    {
        string?[] parts =
        [
            Part("grain", query.Grain), Part("type", query.Type), Part("since", query.Since?.ToString("O", CultureInfo.InvariantCulture)),
            Part("until", query.Until?.ToString("O", CultureInfo.InvariantCulture)), Part("after", query.After),
            Part("most", query.Most.ToString(CultureInfo.InvariantCulture)),
        ];
        return GetAsync(
            $"admin/conflicts?{string.Join('&', parts.OfType<string>())}", ConflictJson.Default.ConflictListing, cancellationToken);

        static string? Part(string name, string? value) => string.IsNullOrEmpty(value) ? null : $"{name}={Uri.EscapeDataString(value)}";
    }

    /// <summary>Reapplies a discarded value.</summary>
    public Task<ConflictReplayed> ReplayConflictAsync(ConflictReplayRequest conflict, CancellationToken cancellationToken) => PostAsync(
        "admin/conflicts/replay", conflict, AdminJson.Default.ConflictReplayRequest, ConflictJson.Default.ConflictReplayed,
        cancellationToken);

    /// <summary>Compares a site's replicated state with the others' now, and exchanges the differences.</summary>
    public Task<RepairResults> RepairAsync(RepairRequest repair, CancellationToken cancellationToken) => PostAsync(
        "admin/replication/repair", repair, AdminJson.Default.RepairRequest, ReplicationJson.Default.RepairResults, cancellationToken);

    /// <summary>Which sites take part in replicated state.</summary>
    public Task<SitesDocument> GetSitesAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/replication/sites", ReplicationJson.Default.SitesDocument, cancellationToken);

    /// <summary>Registers a site with all others, or removes it from them.</summary>
    public Task<SitesDocument> ChangeSiteAsync(string site, bool remove, string reason, CancellationToken cancellationToken) => CallAsync(
        HttpMethod.Post, $"admin/replication/sites/{(remove ? "remove" : "register")}",
        Json(new JsonObject { ["site"] = site, ["reason"] = reason }.ToJsonString()), ReplicationJson.Default.SitesDocument,
        cancellationToken);

    /// <summary>Who owns which groups of strong state.</summary>
    public Task<OwnershipDocument> GetOwnershipAsync(CancellationToken cancellationToken) =>
        GetAsync("admin/ownership", OwnershipJson.Default.OwnershipDocument, cancellationToken);

    /// <summary>Performs a planned handover of groups to a site.</summary>
    /// <param name="groups">Their numbers; null for all.</param>
    /// <param name="to">The site.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public Task<OwnershipMoves> MoveAsync(IReadOnlyList<int>? groups, string to, CancellationToken cancellationToken) =>
        MoveAsync(new() { ["to"] = to }, groups, cancellationToken);

    /// <summary>Hands groups, or all of them, back to the sites that they prefer.</summary>
    internal Task<OwnershipMoves> MoveBackAsync(IReadOnlyList<int>? groups, CancellationToken cancellationToken) =>
        MoveAsync(new() { ["back"] = true }, groups, cancellationToken);

    private Task<OwnershipMoves> MoveAsync(JsonObject body, IReadOnlyList<int>? groups, CancellationToken cancellationToken)
    {
        if (groups is null) body["all"] = true;
        else body["groups"] = new JsonArray([.. groups.Select(g => JsonValue.Create(g))]);
        return CallAsync(
            HttpMethod.Post, "admin/ownership/move", Json(body.ToJsonString()), OwnershipJson.Default.OwnershipMoves, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_isShared) _http.Dispose();
    }

    /// <summary>Sends a request whose response is passed through as is.</summary>
    internal Task<JsonElement> SendJsonAsync(HttpMethod method, string path, string? json, CancellationToken cancellationToken) =>
        CallAsync(method, path, json is null ? null : Json(json), AdminJson.Default.JsonElement, cancellationToken);

    /// <summary>One step of comparing, or of repairing, the copies of a group of strong state.</summary>
    internal Task<ComparedStep> CompareAsync(int group, long after, bool repairs, string? keep, CancellationToken cancellationToken) =>
        CallAsync(
            repairs ? HttpMethod.Post : HttpMethod.Get,
            string.Create(CultureInfo.InvariantCulture, $"admin/ownership/{(repairs ? "repair" : "compare")}?group={group}&after={after}")
                + (keep is null ? "" : $"&keep={Uri.EscapeDataString(keep)}"),
            null, CopiesJson.Default.ComparedStep, cancellationToken);

    private static Func<HttpContent> Json(string json) => () => new StringContent(json, Encoding.UTF8, "application/json");

    private Task<ParkedResults> ActAsync(string what, ParkedActRequest act, CancellationToken cancellationToken) => PostAsync(
        $"admin/replication/parked/{what}", act, AdminJson.Default.ParkedActRequest, ReplicationJson.Default.ParkedResults,
        cancellationToken);

    private Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellationToken) =>
        CallAsync(HttpMethod.Get, path, null, type, cancellationToken);

    private Task<T> PostAsync<TBody, T>(
        string path, TBody body, JsonTypeInfo<TBody> bodyType, JsonTypeInfo<T> type, CancellationToken cancellationToken) =>
        CallAsync(HttpMethod.Post, path, () => JsonContent.Create(body, bodyType), type, cancellationToken);

    private async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, Func<HttpContent>? content, CancellationToken cancellationToken)
    {
        var failures = new List<AdminException>();
        var began = TimeProvider.System.GetTimestamp();
        // On a busy machine a connect can time out: retry while there is time left.
        for (var i = 0; i < _admins.Count || (failures[^1].InnerException is TaskCanceledException && IsTimeLeft()); i++)
        {
            var admin = _admins[i % _admins.Count];
            using var request = new HttpRequestMessage(method, new Uri(admin, path));
            request.Content = content?.Invoke() ?? EmptyBody.For(method);
            request.Headers.Authorization = CurrentKey is null ? _key : new AuthenticationHeaderValue("Bearer", CurrentKey());
            try
            {
                var response = await _http.SendAsync(request, cancellationToken).ConfigureAwait(false);
                if (response.IsSuccessStatusCode) return response;
                using (response) failures.Add(await RefusedAsync(response, admin, cancellationToken).ConfigureAwait(false));
            }
            catch (Exception e)
                when (e is HttpRequestException or SocketException
                    || (e is TaskCanceledException && !cancellationToken.IsCancellationRequested))
            {
                failures.Add(Broken(e, admin, IsTimeLeft()));
            }

            var isUnreached = failures[^1] is { Slug: ErrorSlugs.SiteUnavailable, InnerException: not null };
            if (!isUnreached && !TriesEveryListener) break;
        }

        if (!TriesEveryListener) throw failures[^1];
        var worst = failures.FirstOrDefault(f => f.Outcome != CallOutcome.NotApplied) ?? failures[^1];
        throw new AdminException(
            worst.Slug, worst.Outcome, $"{method} /{path} failed: {string.Join(' ', failures.Select(f => f.Message).Distinct())}", worst);

        bool IsTimeLeft() => TimeProvider.System.GetElapsedTime(began) < _http.Timeout;
    }

    private AdminException Broken(Exception e, Uri admin, bool isTimeLeft)
    {
        return e switch
        {
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } => Unreached(
                $"TLS with the admin listener {admin} failed: {e.GetBaseException().Message.TrimEnd('.')}. "
                + "Name the authority of its certificate with --authority FILE, and use a host name that the certificate has."),
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } =>
                Unreached($"the admin listener {admin} cannot be reached: {e.Message}. Is the world running?"),
            HttpRequestException or SocketException =>
                Unknown($"the admin listener {admin} broke the connection: {e.Message.TrimEnd('.')}."),
            // The connect timed out: nothing was sent.
            { InnerException: TimeoutException } when isTimeLeft =>
                Unreached($"the admin listener {admin} cannot be reached: it does not take connections. Is the world running?"),
            _ => Unknown($"the admin listener {admin} did not answer within {_http.Timeout.TotalSeconds:0.#} s."),
        };

        AdminException Unreached(string message) => new(ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied, message, e);

        AdminException Unknown(string message) => new(ErrorSlugs.OutcomeUnknown, CallOutcome.Unknown, message, e);
    }

    private async Task<T> CallAsync<T>(
        HttpMethod method, string path, Func<HttpContent>? content, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        using var response = await SendAsync(method, path, content, cancellationToken).ConfigureAwait(false);
        try
        {
            return await response.Content.ReadFromJsonAsync(type, cancellationToken).ConfigureAwait(false)
                ?? throw new JsonException("the answer is empty");
        }
        catch (JsonException e)
        {
            throw new AdminException(
                ErrorSlugs.Internal, CallOutcome.Applied,
                $"the answer of {response.RequestMessage?.RequestUri} cannot be read: {e.Message}", e);
        }
    }

    private static async Task<AdminException> RefusedAsync(HttpResponseMessage response, Uri admin, CancellationToken cancellationToken)
    {
        var status = (int)response.StatusCode;
        if (status == 401)
            return new AdminException(
                ErrorSlugs.Unauthorized, CallOutcome.NotApplied,
                $"the admin listener {admin} does not take this key: name the right one with --key-file.");
        ProblemDocument? problem = null;
        try
        {
            problem = await response.Content.ReadFromJsonAsync(ShopJson.Default.ProblemDocument, cancellationToken).ConfigureAwait(false);
        }
        catch (JsonException)
        {
            // Only the status is available.
        }

        var outcome = status is < 500 or 501 or 503 ? CallOutcome.NotApplied : CallOutcome.Unknown;
        return new AdminException(
            problem?.Type ?? $"http-{status}", outcome,
            problem?.Detail ?? problem?.Title ?? $"the admin listener {admin} answered {status} {response.ReasonPhrase}.")
        { Field = problem?.Field };
    }
}
