using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Shop.Grains;

/// <summary>How a reservation ended.</summary>
internal enum ReservationEnd
{
    /// <summary>Released before it arrived.</summary>
    Barred = 0,

    /// <summary>Released.</summary>
    Released = 1,

    /// <summary>Part of a confirmed order.</summary>
    Settled = 2,
}

/// <summary>
/// The most recently ended reservations, so that a late request for one changes nothing. Eight bytes each; beyond <see cref="Remembered"/>
/// the oldest are dropped. Immutable.
/// </summary>
[JsonConverter(typeof(Json))]
internal sealed class EndedReservations
{
    /// <summary>
    /// How many are remembered. A late request can only come from a coordinator that lost its order mid-flight; it takes effect only if
    /// this many reservations of the SKU end before it arrives.
    /// </summary>
    public const int Remembered = 512;

    private const ulong EndMask = 0b11;
    private readonly ulong[] _ended;

    private EndedReservations(ulong[] ended) => _ended = ended;

    /// <summary>None.</summary>
    public static EndedReservations None { get; } = new([]);

    /// <summary>How many there are.</summary>
    public int Count => _ended.Length;

    /// <summary>Looks one up.</summary>
    public bool TryGet(ReservationDigest reservation, [NotNullWhen(true)] out ReservationEnd? end)
    {
        var wanted = reservation.Short & ~EndMask;
        foreach (var entry in _ended)
        {
            if ((entry & ~EndMask) != wanted) continue;
            end = (ReservationEnd)(entry & EndMask);
            return true;
        }

        end = null;
        return false;
    }

    /// <summary>Adds one as the newest.</summary>
    public EndedReservations With(ReservationDigest reservation, ReservationEnd end)
    {
        var kept = Math.Min(_ended.Length, Remembered - 1);
        var next = new ulong[kept + 1];
        _ended.AsSpan(_ended.Length - kept).CopyTo(next);
        next[kept] = (reservation.Short & ~EndMask) | (ulong)end;
        return new EndedReservations(next);
    }

    /// <summary>Base64 of the entries, oldest first, big-endian.</summary>
    internal sealed class Json : JsonConverter<EndedReservations>
    {
        public override EndedReservations Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (reader.TokenType != JsonTokenType.String || !reader.TryGetBytesFromBase64(out var bytes)
                || bytes.Length % sizeof(ulong) != 0 || bytes.Length > Remembered * sizeof(ulong))
                throw new JsonException("ended reservations are base64 of 8 bytes each.");
            var ended = new ulong[bytes.Length / sizeof(ulong)];
            for (var i = 0; i < ended.Length; i++) ended[i] = BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(i * sizeof(ulong)));
            return new EndedReservations(ended);
        }

        public override void Write(Utf8JsonWriter writer, EndedReservations value, JsonSerializerOptions options)
        {
            var bytes = new byte[value._ended.Length * sizeof(ulong)];
            for (var i = 0; i < value._ended.Length; i++)
                BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * sizeof(ulong)), value._ended[i]);
            writer.WriteBase64StringValue(bytes);
        }
    }
}
