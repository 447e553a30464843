using System.Net.Http.Headers;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>
/// The clients through which the launcher, the tour, chaos runs and tests call a world. Those of the shop and of the admin routes are the
/// ones that users get.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class WorldClients : IDisposable
{
    private static readonly TimeSpan AdminTimeout = TimeSpan.FromSeconds(5);

    private readonly SocketsHttpHandler _connections = ShopCaller.NewHandler();
    private readonly TimeProvider _time;

    /// <summary>Creates the clients.</summary>
    public WorldClients(WorldAddresses addresses, TimeProvider time)
    {
        _connections.UseProxy = false;
        (Addresses, _time) = (addresses, time);
        Http = new HttpClient(new TestRouteKey(addresses, _connections), disposeHandler: false);
        Admin = NewAdmin(addresses.Sites);
    }

    /// <summary>Where the world is.</summary>
    public WorldAddresses Addresses { get; }

    /// <summary>For routes that have no typed client.</summary>
    public HttpClient Http { get; }

    /// <summary>Uses any admin listener that responds, so it works while a site is down.</summary>
    public AdminClient Admin { get; }

    /// <summary>A new caller in a site, for a recorded client: it makes single attempts.</summary>
    public TestCaller CallerAt(string site) => new(Http, Addresses.From(site), site, _time);

    /// <summary>A new caller that never fails over to another site's gateway.</summary>
    public TestCaller CallerOnlyAt(string site) => new(Http, [Addresses.Gateways[site]], site, _time);

    /// <summary>A new caller for each site.</summary>
    public IReadOnlyDictionary<string, TestCaller> Callers() => Addresses.Sites.ToDictionary(site => site, CallerAt);

    /// <summary>A new shop client on the shared connections.</summary>
    public ShopHttpClient Shop(ShopHttpClientOptions options) => new(options, _connections, _time);

    /// <summary>
    /// What a ready world still lacks; null when nothing. Until then a site forwards or refuses some calls, and they may rightly go to the
    /// other site.
    /// </summary>
    public async Task<string?> MissingAsync(CancellationToken cancellationToken)
    {
        try
        {
            return MissingParts.First(
                await Admin.GetWorldAsync(cancellationToken), await Admin.GetReplicationAsync(cancellationToken),
                await Admin.GetOwnershipAsync(cancellationToken));
        }
        catch (AdminException error)
        {
            return error.Message;
        }
    }

    /// <summary>Starts a fault. One that takes down a site or its gateway is sent via another site: the dying one cannot respond.</summary>
    /// <exception cref="AdminException">It was not started.</exception>
    public async Task<FaultStatus> InjectAsync(FaultRequest fault, CancellationToken cancellationToken)
    {
        using var admin = NewAdmin(Addresses.Sites.OrderBy(site => fault.Target == $"site:{site}" || fault.Target == $"gateway-{site}"));
        var status = await admin.StartFaultAsync(fault, cancellationToken);
        return status.State == "failed"
            ? throw new AdminException(ErrorSlugs.Conflict, CallOutcome.NotApplied, $"{fault.Kind} {fault.Target} failed: {status.Detail}")
            : status;
    }

    /// <summary>Ends every fault of this kind on this target: a request that was answered late has been sent twice.</summary>
    public async Task HealAsync(FaultStatus fault, CancellationToken cancellationToken)
    {
        foreach (var twin in await Admin.GetFaultsAsync(cancellationToken))
            if (twin.Id == fault.Id || (twin.State, twin.Kind, twin.Target) == ("active", fault.Kind, fault.Target))
                await Admin.EndFaultAsync(twin.Id, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Admin.Dispose();
        Http.Dispose();
        _connections.Dispose();
    }

    private AdminClient NewAdmin(IEnumerable<string> sites) =>
        new([.. sites.Select(site => new Uri(Addresses.Admins[site]))], Addresses.Key, AdminTimeout, _connections)
        {
            TriesEveryListener = true,
        };

    /// <summary>Presents the admin key at the gateways' <c>/test</c> routes, which need a credential where callers do.</summary>
    private sealed class TestRouteKey(WorldAddresses addresses, HttpMessageHandler connections) : DelegatingHandler(connections)
    {
        private readonly string[] _routes = [.. addresses.Gateways.Values.Select(gateway => $"{gateway}/test/")];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (Array.Exists(_routes, route => request.RequestUri!.OriginalString.StartsWith(route, StringComparison.Ordinal)))
                request.Headers.Authorization ??= new AuthenticationHeaderValue("Bearer", addresses.Key);
            return base.SendAsync(request, cancellationToken);
        }
    }
}

/// <summary>All that a caller knows of a world.</summary>
/// <param name="Gateways">HTTP contract, by site.</param>
/// <param name="Admins">Admin listener, by site.</param>
/// <param name="Key">The admin key.</param>
internal sealed record WorldAddresses(IReadOnlyDictionary<string, string> Gateways, IReadOnlyDictionary<string, string> Admins, string Key)
{
    /// <summary>The sites.</summary>
    public IEnumerable<string> Sites => Gateways.Keys;

    /// <summary>The addresses of a planned world.</summary>
    public static WorldAddresses Of(WorldPlan plan, string key) => new(
        plan.Sites.ToDictionary(s => s.Site, s => s.GatewayUrl!.Origin()), plan.Sites.ToDictionary(s => s.Site, s => s.AdminUrl!.Origin()),
        key);

    /// <summary>Gateways in a site's failover order: its own first.</summary>
    public IReadOnlyList<string> From(string site) => [Gateways[site], .. Gateways.Where(g => g.Key != site).Select(g => g.Value)];
}
