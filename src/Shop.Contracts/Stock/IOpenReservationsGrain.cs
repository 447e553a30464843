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

    /// <summary>Releases an open reservation, identified by its <see cref="OpenReservation.Handle"/> or its id.</summary>
    /// <param name="handle">The handle or id.</param>
    /// <param name="force">Release it even if it has no expiry. It may then belong to a pending order, which could end up without
    /// stock.</param>
    /// <param name="cancellationToken">Gives up waiting; it may still be released.</param>
    /// <exception cref="ConflictException">It has no expiry, and is not forced.</exception>
    /// <exception cref="NotFoundException">No such reservation is open.</exception>
    [Alias("ReleaseListed")]
    Task<StockLevel> ReleaseListed(string handle, bool force, CancellationToken cancellationToken = default);
}

/// <summary>An active reservation that is not part of a confirmed order.</summary>
/// <param name="Handle">Identifies it even if its id is unknown.</param>
/// <param name="ReservationId">Its id, if stored.</param>
/// <param name="Quantity">How many.</param>
/// <param name="ExpiresAt">When it expires; null if a pending order or an earlier release made it.</param>
[GenerateSerializer, Immutable, Alias("shop.OpenReservation")]
public sealed record OpenReservation(
    [property: Id(0)] string Handle,
    [property: Id(1)] string? ReservationId,
    [property: Id(2)] long Quantity,
    [property: Id(3)] DateTimeOffset? ExpiresAt);

/// <summary>How long a reservation made by <see cref="IStockGrain.Reserve"/> is held.</summary>
/// <remarks>Passed in the request context, not as an argument, so that older silos accept the call during an update.</remarks>
public static class ReservationLife
{
    /// <summary>The default for gateway callers: one day.</summary>
    public const long DefaultSeconds = 24 * 60 * 60;

    /// <summary>30 days.</summary>
    public const long MostSeconds = 30 * DefaultSeconds;

    private const string Key = "shop.reservation-seconds";

    /// <summary>Applies to subsequent calls; null means until released or settled, as for an order.</summary>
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
