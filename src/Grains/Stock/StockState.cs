using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>
/// Stock of one product and every decision about it. Invariant: what is reserved never exceeds what is on hand, so nothing is oversold.
/// </summary>
/// <remarks>
/// <para>Immutable: a change returns a new value, or this one when there is nothing to change. The shop ships nothing: what an order
/// reserved stays reserved.</para>
/// <para>Bounded, since every write carries all of it: <see cref="ShopLimits.OpenReservations"/> open reservations,
/// <see cref="EndedReservations.Remembered"/> ended ones, and one total for those settled.</para>
/// </remarks>
[StateSchema(1), Immutable]
internal sealed record StockState
{
    /// <summary>JSON bytes allowed for <see cref="Ids"/>: the space left in a state when all else is full.</summary>
    private const int RoomForIds = 4000;

    /// <summary>Members written by newer code; preserved, so that a rollback loses nothing.</summary>
    [JsonExtensionData]
    public IDictionary<string, JsonElement>? Newer { get; set; }

    /// <summary>Quantity in the warehouse; null until it is set.</summary>
    public long? OnHand { get; init; }

    /// <summary>Grows by one with every change of the stock.</summary>
    public long Version { get; init; }

    /// <summary>Sum of <see cref="Reservations"/> and of what is settled.</summary>
    public long Reserved { get; init; }

    /// <summary>Quantity of the open reservations by <see cref="ReservationDigest.Key"/>.</summary>
    public ImmutableDictionary<string, long> Reservations { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>Recently ended reservations.</summary>
    public EndedReservations Ended { get; init; } = EndedReservations.None;

    /// <summary>
    /// When open reservations expire, in seconds since 1970, by <see cref="ReservationDigest.Tag"/>; null when none does.
    /// </summary>
    public ImmutableDictionary<string, long>? Expiries { get; init; }

    /// <summary>The ids of as many of those as fit, for operators.</summary>
    public ImmutableDictionary<string, string>? Ids { get; init; }

    /// <summary>The stock as callers see it; null until it is set.</summary>
    public StockLevel? ToLevel(SiteId owner, long epoch) =>
        OnHand is { } onHand ? new StockLevel(onHand, Reserved, onHand - Reserved, Version, epoch, owner.Value) : null;

    /// <summary>Sets the quantity on hand.</summary>
    /// <exception cref="ConflictException">Less than is reserved.</exception>
    public StockState Set(long onHand) =>
        onHand < Reserved ? throw new ConflictException($"{Reserved} are reserved; onHand cannot be {onHand}.")
        : OnHand == onHand ? this
        : this with { OnHand = onHand, Version = Version + 1 };

    /// <summary>Reserves.</summary>
    /// <returns>The state with the reservation in it; this one when it is held already, or is settled.</returns>
    /// <exception cref="NotFoundException">The stock was never set.</exception>
    /// <exception cref="ConflictException">Not enough available, the id was used with another quantity or released before, or too many are
    /// open.</exception>
    public StockState Reserve(string id, long quantity)
    {
        var digest = ReservationDigest.Of(id);
        if (Reservations.TryGetValue(digest.Key, out var held))
            return held == quantity
                ? this : throw new ConflictException($"reservation '{id}' is held with quantity {held}, not {quantity}.");
        if (Ended.TryGet(digest, out var end))
            return end == ReservationEnd.Settled
                ? this : throw new ConflictException($"reservation '{id}' was released, or has expired; use a new id.");
        if (OnHand is not { } onHand) throw new NotFoundException("the stock was never set.");
        if (quantity > onHand - Reserved) throw new ConflictException($"{quantity} wanted, {onHand - Reserved} available.");
        if (Reservations.Count >= ShopLimits.OpenReservations)
            throw new ConflictException($"{ShopLimits.OpenReservations} reservations are open, which is the limit; release some.");
        return this with { Version = Version + 1, Reserved = Reserved + quantity, Reservations = Reservations.Add(digest.Key, quantity) };
    }

    /// <summary>Reserves until a given time. A retry does not extend it.</summary>
    /// <inheritdoc cref="Reserve(string, long)"/>
    public StockState Reserve(string id, long quantity, DateTimeOffset until)
    {
        var next = Reserve(id, quantity);
        if (ReferenceEquals(next, this)) return this;
        var tag = ReservationDigest.Of(id).Tag;
        var ids = (Ids ?? ImmutableDictionary<string, string>.Empty).SetItem(tag, id);
        return next with
        {
            Expiries = (Expiries ?? ImmutableDictionary<string, long>.Empty).SetItem(tag, until.ToUnixTimeSeconds()),
            Ids = JsonSerializer.SerializeToUtf8Bytes(ids).Length <= RoomForIds ? ids : Ids,
        };
    }

    /// <summary>The stock at a given time, with expired reservations released.</summary>
    public StockState At(DateTimeOffset now)
    {
        if (Expiries is null) return this;
        var state = this;
        foreach (var key in Reservations.Keys)
            if (Expiries.TryGetValue(ReservationDigest.TagOf(key), out var until) && until < now.ToUnixTimeSeconds())
                state = state.Release(ReservationDigest.FromKey(key));
        // Done here, not where a reservation ends, because older versions end them too.
        var ended = Expiries.Keys.Except(state.Reservations.Keys.Select(ReservationDigest.TagOf)).ToArray();
        return ended.Length == 0 ? state
            : ended.Length == Expiries.Count ? state with { Expiries = null, Ids = null }
            : state with { Expiries = Expiries.RemoveRange(ended), Ids = Ids?.RemoveRange(ended) };
    }

    /// <summary>The open reservations, largest first.</summary>
    public OpenReservation[] Open() =>
    [
        .. from open in Reservations
           let digest = ReservationDigest.FromKey(open.Key)
           orderby open.Value descending, digest.Short
           select new OpenReservation(
               digest.Handle, Ids?.GetValueOrDefault(digest.Tag), open.Value,
               Expiries?.TryGetValue(digest.Tag, out var until) == true ? DateTimeOffset.FromUnixTimeSeconds(until) : null),
    ];

    /// <summary>Releases an open reservation, identified by its handle or else its id.</summary>
    /// <exception cref="NotFoundException">No such reservation is open.</exception>
    /// <exception cref="ConflictException">It may be an order's, and is not forced.</exception>
    public StockState ReleaseListed(string handle, bool force)
    {
        var key = Reservations.Keys.FirstOrDefault(key => ReservationDigest.FromKey(key).Handle == handle)
            ?? ReservationDigest.Of(handle).Key;
        if (!Reservations.ContainsKey(key)) throw new NotFoundException($"no reservation '{handle}' is open.");
        return force || Expiries?.ContainsKey(ReservationDigest.TagOf(key)) == true
            ? Release(ReservationDigest.FromKey(key))
            : throw new ConflictException(
                $"'{handle}' has no expiry and may belong to a pending order. If it is still listed in a minute, use --force.");
    }

    /// <summary>Releases a reservation and blocks its id.</summary>
    /// <returns>The state after it, and whether a reservation of that id was ever held (as far as is remembered).</returns>
    /// <exception cref="ConflictException">It belongs to a confirmed order.</exception>
    public (StockState State, bool Known) Release(string id)
    {
        var digest = ReservationDigest.Of(id);
        if (Ended.TryGet(digest, out var end))
            return end == ReservationEnd.Settled
                ? throw new ConflictException($"reservation '{id}' belongs to a confirmed order.") : (this, end == ReservationEnd.Released);
        return (Release(digest), Reservations.ContainsKey(digest.Key));
    }

    private StockState Release(ReservationDigest digest)
    {
        var known = Reservations.TryGetValue(digest.Key, out var quantity);
        return this with
        {
            Version = known ? Version + 1 : Version,
            Reserved = Reserved - quantity,
            Reservations = Reservations.Remove(digest.Key),
            Ended = Ended.With(digest, known ? ReservationEnd.Released : ReservationEnd.Barred),
        };
    }

    /// <summary>
    /// Makes an open reservation permanent. One that is neither open nor remembered was settled so long ago that it was forgotten.
    /// </summary>
    /// <exception cref="ConflictException">It was released.</exception>
    public StockState Settle(string id)
    {
        var digest = ReservationDigest.Of(id);
        if (Reservations.ContainsKey(digest.Key))
            return this with { Reservations = Reservations.Remove(digest.Key), Ended = Ended.With(digest, ReservationEnd.Settled) };
        return Ended.TryGet(digest, out var end) && end != ReservationEnd.Settled
            ? throw new ConflictException("the reservation was released.") : this;
    }
}

/// <summary>
/// Names a reservation within a SKU's state: the first 16 bytes of the SHA-256 of its id, so that a thousand long ids fit.
/// </summary>
internal readonly struct ReservationDigest
{
    private const int Bytes = 16;

    private ReservationDigest(string key, ulong @short) => (Key, Short) = (key, @short);

    /// <summary>As it is stored: 22 characters of base64url.</summary>
    public string Key { get; }

    /// <summary>The first eight bytes.</summary>
    public ulong Short { get; }

    /// <summary>The first 60 bits of <see cref="Key"/>: a thousand whole keys would not fit a second time.</summary>
    public string Tag => TagOf(Key);

    /// <summary>As operators type it.</summary>
    public string Handle => Short.ToString("x16", CultureInfo.InvariantCulture);

    public static string TagOf(string key) => key[..10];

    public static ReservationDigest FromKey(string key) => new(key, BinaryPrimitives.ReadUInt64BigEndian(Base64Url.DecodeFromChars(key)));

    public static ReservationDigest Of(string id)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(id), hash);
        return new ReservationDigest(Base64Url.EncodeToString(hash[..Bytes]), BinaryPrimitives.ReadUInt64BigEndian(hash));
    }
}
