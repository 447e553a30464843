using System.Text;

namespace ActiveActive.Silo.Streams;

/// <summary>The key of a shared stream's grain. Orleans' own text of a stream id is ambiguous, and loses bytes that are no UTF-8.</summary>
internal static class StreamKey
{
    private const int MaxIdBytes = 4096;

    /// <exception cref="InvalidRequestException">The id is too long.</exception>
    public static string Of(QualifiedStreamId id) => id.StreamId.FullKey.Length <= MaxIdBytes
        ? $"{Uri.EscapeDataString(id.ProviderName)}/{Escape(id.StreamId.Namespace)}/{Escape(id.StreamId.Key)}"
        : throw new InvalidRequestException("stream", $"a stream's namespace and key may have {MaxIdBytes} bytes together.");

    /// <exception cref="FormatException">It is none.</exception>
    public static QualifiedStreamId Parse(string key) => key.Split('/') is [var provider, var space, { Length: > 0 } name]
        ? new(Uri.UnescapeDataString(provider), StreamId.Create(Unescape(space), Unescape(name)))
        : throw new FormatException("it is not the key of a stream.");

    private static string Escape(ReadOnlyMemory<byte> part) => Uri.EscapeDataString(Encoding.Latin1.GetString(part.Span));

    private static byte[] Unescape(string part) => Encoding.Latin1.GetBytes(Uri.UnescapeDataString(part));
}
