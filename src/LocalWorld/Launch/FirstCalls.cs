using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>
/// Warms up: makes each kind of call through every gateway in every site, so the first callers do not wait for silos and gateways to
/// compile code.
/// </summary>
/// <remarks>It leaves only empty carts behind: all other calls are reads, or are rejected.</remarks>
internal sealed class FirstCalls(WorldClients clients, TimeProvider time)
{
    private const string Name = "first-calls";

    /// <summary>Beyond this, more rounds make no noticeable difference.</summary>
    private const int Rounds = 12;

    /// <summary>With this many carts, each silo gets several.</summary>
    private const int Everywhere = 24;

    /// <summary>On a busy machine, delay the first callers rather than startup.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

    /// <summary>They are the shop's. For another application they would fail, and the doctor would report that.</summary>
    public static bool AreServed(WorldOptions options) => options.SiloProgram is not { } program
        || File.Exists(Path.Combine(Path.GetDirectoryName(Path.GetFullPath(program))!, "Shop.Contracts.dll"));

    /// <summary>Warms up while each site has one silo.</summary>
    public Task MakeAsync(CancellationToken cancellationToken) => MakeAsync([.. Enumerable.Repeat(Name, Rounds)], cancellationToken);

    /// <summary>Also warms up silos that have joined since.</summary>
    public Task MakeEverywhereAsync(CancellationToken cancellationToken) => MakeAsync(
        [.. Enumerable.Range(0, 2 * Everywhere).Select(round => $"{Name}-{round % Everywhere}")], cancellationToken);

    /// <summary>Missing responses are ignored: code that needs one makes its own call.</summary>
    private async Task MakeAsync(string[] rounds, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(Longest, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        await Task.WhenAll(
            from gateway in clients.Addresses.Gateways.Values
            from site in clients.Addresses.Sites
            select MakeAsync(rounds, gateway, site, either.Token));
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task MakeAsync(string[] rounds, string gateway, string site, CancellationToken cancellationToken)
    {
        foreach (var name in rounds)
            foreach (var call in Calls(name, site))
            {
                using var request = call.ToRequest(gateway);
                try
                {
                    using var response = await clients.Http.SendAsync(request, cancellationToken);
                }
                catch (Exception error) when (error is HttpRequestException or SocketException or OperationCanceledException)
                {
                    return;
                }
            }
    }

    private static IEnumerable<GatewayCall> Calls(string name, string site)
    {
        yield return Write(HttpMethod.Post, $"/shop/carts/{name}/items", new JsonObject { ["sku"] = Name, ["quantity"] = 1 });
        yield return GatewayCall.Get($"/shop/carts/{name}", site);
        yield return Write(HttpMethod.Delete, $"/shop/carts/{name}/items/{Name}", null);
        yield return GatewayCall.Get("/shop/products", site);
        yield return GatewayCall.Get($"/shop/stock/{name}", site);
        yield return Write(
            HttpMethod.Post, $"/shop/stock/{name}/reservations", new JsonObject { ["reservationId"] = Name, ["quantity"] = 1 });
        GatewayCall Write(HttpMethod method, string path, JsonObject? body) =>
            GatewayCall.Write(method, path, body, Guid.NewGuid().ToString("N"), site);
    }
}
