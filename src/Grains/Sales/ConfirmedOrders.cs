using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActiveActive;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Streams;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Publishes confirmed orders to all sites. An order may be published more than once, in more than one hub. A singleton.</summary>
/// <remarks>For the time in which older releases run, which have no outbox.</remarks>
internal sealed class ConfirmedOrders(ShopStreams streams, IServiceProvider services, TimeProvider time)
{
    /// <summary>Namespace of the streams.</summary>
    public const string Namespace = "shop.orders";

    /// <summary>How many streams share the orders, each with a grain that counts them.</summary>
    public const int Shares = 64;

    /// <summary>How long a hub may take before the next one is tried.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Keys of the streams.</summary>
    public static IEnumerable<string> Keys => Enumerable.Range(0, Shares).Select(KeyOf);

    /// <summary>Key of the stream an order is published to; stable.</summary>
    public static string KeyOf(string orderId) => KeyOf(SHA256.HashData(Encoding.UTF8.GetBytes(orderId))[0] % Shares);

    /// <summary>Today (UTC).</summary>
    public DateOnly Today => DateOnly.FromDateTime(time.GetUtcNow().UtcDateTime);

    /// <summary>Publishes an order.</summary>
    /// <exception cref="SiteUnavailableException">No hub accepted it, or none acknowledged it.</exception>
    /// <exception cref="ObjectDisposedException">The publishing activation has ended; the next one must publish again.</exception>
    public async Task TellAsync(string orderId, DateOnly? confirmedOn, IReadOnlyList<OrderLine> lines)
    {
        if (streams.Providers.Count == 0) return;
        var order = new OrderConfirmed(orderId, confirmedOn ?? Today, lines);
        var stream = StreamId.Create(Namespace, KeyOf(orderId));
        var reason = "";
        foreach (var provider in streams.Providers)
            try
            {
                await services.GetRequiredKeyedService<IStreamProvider>(provider).GetStream<OrderConfirmed>(stream).OnNextAsync(order)
                    .WaitAsync(Patience, time);
                return;
            }
            catch (Exception error) when (error is not ObjectDisposedException)
            {
                reason = error.Message;
            }

        throw new SiteUnavailableException($"no hub accepted the event for order '{orderId}': {reason}");
    }

    private static string KeyOf(int share) => share.ToString("00", CultureInfo.InvariantCulture);
}

/// <summary>An order was confirmed.</summary>
/// <param name="OrderId">Its id.</param>
/// <param name="Day">The day (UTC) it is counted in.</param>
/// <param name="Lines">What was ordered.</param>
[GenerateSerializer, Immutable, Alias("shop.OrderConfirmed")]
internal sealed record OrderConfirmed(
    [property: Id(0)] string OrderId, [property: Id(1)] DateOnly Day, [property: Id(2)] IReadOnlyList<OrderLine> Lines);
