using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.Sockets;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.Operations;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>Probes every cluster through every gateway: a world is ready when all of them respond.</summary>
internal sealed class ClusterProbe(HttpClient http, IReadOnlyList<SitePlan> sites, OperationsKey key, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Completes when every gateway has returned a response from every cluster.</summary>
    /// <param name="missing">Receives a pair's latest result while it is still failing.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task WaitAsync(Action<string> missing, CancellationToken cancellationToken) => Task.WhenAll(
        from gateway in sites
        from cluster in sites
        select WaitAsync(gateway, cluster.Site, missing, cancellationToken));

    private async Task WaitAsync(SitePlan gateway, string cluster, Action<string> missing, CancellationToken cancellationToken)
    {
        while (await AskAsync(gateway, cluster, cancellationToken) is { } reason)
        {
            missing($"cluster {cluster} through gateway-{gateway.Site}: {reason}");
            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    private async Task<string?> AskAsync(SitePlan gateway, string cluster, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Timeout);
        using var request = new HttpRequestMessage(HttpMethod.Get, gateway.GatewayUrl!.Origin() + "/shop/products");
        request.Headers.Add("Prefer-Site", cluster);
        try
        {
            using var response = await http.SendAsync(request, deadline.Token);
            // Another application's silos do not know the shop, nor do its gateways.
            if (response.StatusCode is HttpStatusCode.InternalServerError or HttpStatusCode.NotFound)
                return await AskPlatformAsync(gateway, cluster, deadline.Token);
            if (!response.IsSuccessStatusCode) return $"answers {(int)response.StatusCode}";
            var site = response.Headers.TryGetValues("Site", out var values) ? values.FirstOrDefault() : null;
            return site == cluster ? null : $"is answered by site {site ?? "(unnamed)"}";
        }
        catch (Exception error) when (error is HttpRequestException or SocketException)
        {
            return error.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"no answer within {Timeout.TotalSeconds:0} s";
        }
    }

    private async Task<string?> AskPlatformAsync(SitePlan gateway, string cluster, CancellationToken cancellationToken)
    {
        using var digests = await GetAsync($"replication/digest?site={cluster}&partition=0");
        if (digests.IsSuccessStatusCode) return null;

        // A cluster that says it has no replicated state has answered too.
        using var status = await GetAsync("replication");
        var said = status.IsSuccessStatusCode
            ? await status.Content.ReadFromJsonAsync(ReplicationJson.Default.ReplicationDocument, cancellationToken) : null;
        return said?.Sites.Any(site => site.Site.Value == cluster && site.IsOff) == true ? null : $"answers {(int)digests.StatusCode}";

        async Task<HttpResponseMessage> GetAsync(string route)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"{gateway.AdminUrl!.Origin()}/admin/{route}");
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", key.Text);
            return await http.SendAsync(request, cancellationToken);
        }
    }
}
