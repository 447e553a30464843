using ActiveActive.Client.Shop;
using ActiveActive.Drills.Plans;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>
/// The tour's shop client in one site. It starts at that site's gateway, and would rather have a write count twice than wait for a lost
/// site.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Shopper(WorldClients world, string site, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>Its site.</summary>
    public string Site => site;

    /// <summary>The client that users get, set to retry about once a second until a takeover is over.</summary>
    public ShopHttpClient Shop { get; } = world.Shop(new ShopHttpClientOptions
    {
        Gateways = [.. world.Addresses.From(site).Select(gateway => new GatewayAddress(new Uri(gateway)))],
        Timeout = TimeSpan.FromSeconds(30),
        AttemptTimeout = TimeSpan.FromSeconds(12),
        MaxAttempts = 100,
        RetryPause = TimeSpan.FromMilliseconds(16),
        KeepsSession = false,
    });

    /// <summary>Options of a call that any site may serve. At either gateway it prefers its own, where DNS would send it.</summary>
    public ShopCallOptions Anywhere { get; } = new() { PreferSite = site, AllowDuplicate = true };

    /// <summary>
    /// Makes a call that its own site must serve, and retries until it does. If the site is slow with a read, the other one rightly
    /// answers it.
    /// </summary>
    /// <param name="call">Makes the call.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <param name="operation">The id of a write that was sent before; by default a new one.</param>
    /// <exception cref="ShopCallException">The site rejected it.</exception>
    /// <exception cref="StepFailedException">The site did not serve it in time.</exception>
    public async Task<T> AtHomeAsync<T>(
        Func<ShopHttpClient, ShopCallOptions, Task<ShopAnswer<T>>> call, CancellationToken cancellationToken, string? operation = null)
    {
        var options = new ShopCallOptions
        {
            PreferSite = site, IsPinned = true, Operation = OperationId.Parse(operation ?? Guid.NewGuid().ToString("N")),
        };
        ShopAnswer<T>? answer = null;
        var instead = await new Polling(time, Tour.RecoverWithin, LookEvery).WhileAsync(async () =>
        {
            try
            {
                answer = await call(Shop, options);
                return answer.Served.Site == site ? null : $"site '{answer.Served.Site}' answered ({answer.Served.Reason})";
            }
            catch (ShopCallException error) when (error.Status is null or 429 or >= 500 || (error.Site ?? site) != site)
            {
                return error.Message;
            }
        }, cancellationToken);
        return instead is null ? answer!.Value
            : throw new StepFailedException($"waited {Tour.RecoverWithin.TotalSeconds:0} s for site {site} to serve a call: {instead}");
    }

    /// <inheritdoc/>
    public void Dispose() => Shop.Dispose();
}
