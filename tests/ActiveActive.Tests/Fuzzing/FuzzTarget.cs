using System.Text;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>One decoder, and what it promises.</summary>
/// <param name="Name">Names it in a failure.</param>
/// <param name="Samples">Inputs that it accepts.</param>
/// <param name="Decode">Reads an input on the calling thread; null and false are refusals.</param>
/// <param name="Refusals">The errors that it may throw.</param>
internal sealed record FuzzTarget(string Name, byte[][] Samples, Func<byte[], object?> Decode, params Type[] Refusals)
{
    /// <summary>Adds the checksum or signature that the decoder requires of a mutated sample.</summary>
    public Func<byte[], byte[]> Seal { get; init; } = bytes => bytes;

    /// <summary>Encodes a value; the result must decode and re-encode identically. Null if there is no encoder.</summary>
    public Func<object, byte[]>? Encode { get; init; }

    /// <summary>Whether each value has only one encoding, so that re-encoding must reproduce the input.</summary>
    public bool IsCanonical { get; init; }

    /// <summary>Whether the value is a record of ours that a serializer fills: see <see cref="MissingMembers"/>.</summary>
    public bool IsRecord { get; init; }

    /// <summary>
    /// Whether it keeps unknown JSON members unread. Malformed Unicode within them does not hinder reading, and has no round trip.
    /// </summary>
    public bool KeepsUnknownMembers { get; init; }

    /// <summary>Bytes it may allocate regardless of input size.</summary>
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

    /// <summary>A text decoder whose values print in the form it reads.</summary>
    public static FuzzTarget Shown(string name, string[] samples, Func<string, object?> decode, params Type[] refusals) =>
        Text(name, samples, decode, refusals) with { Encode = value => Encoding.UTF8.GetBytes($"{value}") };

    public static byte[][] Utf8(params string[] texts) => [.. texts.Select(Encoding.UTF8.GetBytes)];
}
