using System.Globalization;
using ActiveActive.Drills.Pacing;
using ActiveActive.LocalWorld.Demo.Calls;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>What the steps of one tour share.</summary>
internal sealed class TourContext(ShopAddresses addresses, HttpClient http, TimeProvider time)
{
    /// <summary>Calls count as calm after this long without a disturbed one.</summary>
    public static readonly TimeSpan Calm = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Timeout for calls to become calm again and for the sites to converge. The actual time is measured; this is only when a tour gives
    /// up, even on a busy machine.
    /// </summary>
    public static readonly TimeSpan RecoverWithin = TimeSpan.FromSeconds(120);

    /// <summary>Longest time for a process, or a site, to be replaced.</summary>
    public static readonly TimeSpan ReplaceWithin = TimeSpan.FromSeconds(180);

    /// <summary>The polling interval.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Part of every key the tour writes, so several tours can run on one world.</summary>
    public string Id { get; } = Guid.NewGuid().ToString("N")[..6];

    /// <summary>Where the world is.</summary>
    public ShopAddresses Addresses => addresses;

    /// <summary>The clock.</summary>
    public TimeProvider Time => time;

    /// <summary>What an operator can do.</summary>
    public OperatorClient Operator { get; } = new(http, addresses, time);

    /// <summary>A caller per site.</summary>
    public IReadOnlyDictionary<string, ShopCaller> Callers { get; } = addresses.Sites.ToDictionary(
        s => s, s => new ShopCaller(http, addresses, s, time));

    /// <summary>What was bought in each site, for later steps to look for.</summary>
    public Dictionary<string, Purchase> Purchases { get; } = [];

    /// <summary>Id of the fault that keeps a site down; null while none does.</summary>
    public string? SiteFault { get; set; }

    /// <summary>Calls one gateway once, without a caller's retries.</summary>
    public async Task<(string Site, string Reason)> WhoAnswersAsync(string gateway, string? preferSite, CancellationToken cancellationToken)
    {
        var reply = await GatewayCall.Get("/shop/products", preferSite)
            .SendAsync(http, addresses.Gateways[gateway], Timeout.InfiniteTimeSpan, cancellationToken);
        return reply.IsSuccess
            ? (reply.Site, reply.Reason) : ("", reply.Error?.Message ?? reply.Status.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Waits until a gateway's calls are answered by a site for a reason.</summary>
    /// <exception cref="StepFailedException">They were not in time.</exception>
    public async Task WaitForAsync(
        string gateway, string? preferSite, string site, string reason, TimeSpan within, CancellationToken cancellationToken)
    {
        var answer = await new Polling(time, within, Pause).UntilAsync(
            () => WhoAnswersAsync(gateway, preferSite, cancellationToken), told => told == (site, reason), cancellationToken);
        StepContext.Require(
            answer == (site, reason),
            $"waited {within.TotalSeconds:0} s for gateway-{gateway}{(preferSite is null ? "" : $" with Prefer-Site: {preferSite}")} "
            + $"to answer from site {site} ({reason}); at the end it answered from site '{answer.Site}' ({answer.Reason})");
    }
}

/// <summary>What was bought in a site.</summary>
/// <param name="Sku">The product.</param>
/// <param name="PriceCents">Its price.</param>
/// <param name="OnHand">Stock before.</param>
/// <param name="Quantity">How many were bought.</param>
/// <param name="OrderId">The order.</param>
internal sealed record Purchase(string Sku, long PriceCents, long OnHand, long Quantity, string OrderId);
