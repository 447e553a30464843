using ActiveActive;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Shop.Contracts;

/// <summary>The stock of one product as operators see it: the same grain as <see cref="IStockGrain"/>. Key: the SKU.</summary>
[Alias("shop.IOpenReservationsGrain")]
public interface IOpenReservationsGrain : IGrainWithStringKey
{
    /// <summary>The open reservations, largest first.</summary>
    [ReadOnly, Alias("List")]
    Task<OpenReservation[]> List(CancellationToken cancellationToken = default);

    /// <summary>Gives back an open reservation, named by its <see cref="OpenReservation.Handle"/> or its id.</summary>
    /// <param name="handle">Which.</param>
    /// <param name="force">Also one without an expiry, which may belong to an order under way: that order could end up without
    /// stock.</param>
    /// <param name="cancellationToken">Gives up waiting; it may still be released.</param>
    /// <exception cref="ConflictException">It has no expiry, and is not forced.</exception>
    /// <exception cref="NotFoundException">None such is open.</exception>
    [Alias("ReleaseListed")]
    Task<StockLevel> ReleaseListed(string handle, bool force, CancellationToken cancellationToken = default);
}

/// <summary>A reservation that holds, and is not part of a confirmed order.</summary>
/// <param name="Handle">Names it whether or not its id is known.</param>
/// <param name="ReservationId">Its id, where that was kept.</param>
/// <param name="Quantity">How many.</param>
/// <param name="ExpiresAt">When it is given back; null for one of an order under way, or of an earlier release.</param>
[GenerateSerializer, Immutable, Alias("shop.OpenReservation")]
public sealed record OpenReservation(
    [property: Id(0)] string Handle,
    [property: Id(1)] string? ReservationId,
    [property: Id(2)] long Quantity,
    [property: Id(3)] DateTimeOffset? ExpiresAt);

/// <summary>How long what <see cref="IStockGrain.Reserve"/> reserves is held.</summary>
/// <remarks>In the request context and not an argument, so that silos of earlier releases take the call during an update.</remarks>
public static class ReservationLife
{
    /// <summary>For callers of the gateway who do not say: a day.</summary>
    public const long DefaultSeconds = 24 * 60 * 60;

    /// <summary>30 days.</summary>
    public const long MostSeconds = 30 * DefaultSeconds;

    private const string Key = "shop.reservation-seconds";

    /// <summary>For the calls that follow; null holds until it is released or settled, as an order does.</summary>
    public static long? Seconds
    {
        get => RequestContext.Get(Key) as long?;
        set
        {
            if (value is { } seconds) RequestContext.Set(Key, Math.Clamp(seconds, 1, MostSeconds));
            else RequestContext.Remove(Key);
        }
    }
}
