using System.Text;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>One decoder, and what it promises.</summary>
/// <param name="Name">Names it in a failure.</param>
/// <param name="Samples">Inputs that it accepts.</param>
/// <param name="Decode">Reads an input on the calling thread; null and false are refusals.</param>
/// <param name="Refusals">The errors that it may throw.</param>
internal sealed record FuzzTarget(string Name, byte[][] Samples, Func<byte[], object?> Decode, params Type[] Refusals)
{
    /// <summary>Gives a changed sample the checksum or signature without which the decoder would not look at it.</summary>
    public Func<byte[], byte[]> Seal { get; init; } = bytes => bytes;

    /// <summary>Writes a value; what it writes has to be read, and written the same again. Null where there is no encoder.</summary>
    public Func<object, byte[]>? Encode { get; init; }

    /// <summary>Whether a value has one encoding only, so that what is written has to be the input.</summary>
    public bool IsCanonical { get; init; }

    /// <summary>Whether the value is a record of ours that a serializer fills: see <see cref="MissingMembers"/>.</summary>
    public bool IsRecord { get; init; }

    /// <summary>
    /// Whether it keeps unknown JSON members unread. Malformed Unicode within them does not hinder reading, and has no round trip.
    /// </summary>
    public bool KeepsUnknownMembers { get; init; }

    /// <summary>Bytes that it may allocate for an input however short.</summary>
    public long SpareBytes { get; init; } = 64 << 10;

    /// <summary>A decoder with its encoder.</summary>
    public static FuzzTarget Codec<T>(
        string name, byte[][] samples, Func<byte[], T> decode, Func<T, byte[]> encode, params Type[] refusals) =>
        new(name, samples, bytes => decode(bytes), refusals) { Encode = value => encode((T)value) };

    /// <summary>The same for a record in JSON.</summary>
    public static FuzzTarget Record<T>(
        string name, byte[][] samples, Func<byte[], T?> decode, Func<T, byte[]> encode, params Type[] refusals) where T : class =>
        Codec(name, samples, decode, value => encode(value!), refusals) with { IsRecord = true };

    /// <summary>A decoder of text.</summary>
    public static FuzzTarget Text(string name, string[] samples, Func<string, object?> decode, params Type[] refusals) =>
        new(name, Utf8(samples), bytes => decode(Encoding.UTF8.GetString(bytes)), refusals);

    /// <summary>A decoder of text whose values show themselves as it reads them.</summary>
    public static FuzzTarget Shown(string name, string[] samples, Func<string, object?> decode, params Type[] refusals) =>
        Text(name, samples, decode, refusals) with { Encode = value => Encoding.UTF8.GetBytes($"{value}") };

    public static byte[][] Utf8(params string[] texts) => [.. texts.Select(Encoding.UTF8.GetBytes)];
}
