using System.Buffers.Binary;
using System.ComponentModel;

namespace ActiveActive.Replication;

/// <summary>
/// Packs several envelopes into one hub message, so the per-message cost, from the producer's queue to delivery at the other site, is paid
/// once. Each keeps its signature, so it can be parked and replayed alone. Format: the byte 2, then each envelope prefixed with its 32-bit
/// little-endian length. A single envelope is sent as is.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EnvelopePack
{
    /// <summary>First byte of every pack; an envelope begins with <see cref="EnvelopeCodec.Format"/>.</summary>
    public const byte Format = 2;

    /// <summary>Maximum bytes per pack. Small enough for every broker, and for a reader's cache to hold many.</summary>
    public const int MostBytes = 256 << 10;

    /// <summary>Maximum envelopes per pack.</summary>
    public const int MostEnvelopes = 1024;

    /// <summary>Packs envelopes, in order.</summary>
    /// <param name="envelopes">The envelopes.</param>
    /// <returns>As few messages as possible.</returns>
    public static IReadOnlyList<byte[]> Pack(IReadOnlyList<byte[]> envelopes) => Pack(envelopes, MostBytes);

    /// <summary>Packs envelopes, in order, into messages up to a given size; a larger envelope goes alone.</summary>
    internal static IReadOnlyList<byte[]> Pack(IReadOnlyList<byte[]> envelopes, int mostBytes)
    {
        ArgumentNullException.ThrowIfNull(envelopes);
        var messages = new List<byte[]>();
        for (var first = 0; first < envelopes.Count;)
        {
            var (end, bytes) = (first, 1);
            while (end < envelopes.Count && end - first < MostEnvelopes
                && (end == first || bytes + sizeof(int) + envelopes[end].Length <= mostBytes))
                bytes += sizeof(int) + envelopes[end++].Length;
            messages.Add(end == first + 1 ? envelopes[first] : Write(envelopes, first, end, bytes));
            first = end;
        }

        return messages;
    }

    /// <summary>Takes a message apart.</summary>
    /// <returns>Views of the envelopes, in order; the whole message if it is not a valid pack.</returns>
    public static IReadOnlyList<ReadOnlyMemory<byte>> Unpack(byte[] message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message is not [Format, ..]) return [message];
        var envelopes = new List<ReadOnlyMemory<byte>>();
        for (var rest = message.AsMemory(1); rest.Length > 0;)
        {
            var length = rest.Length < sizeof(int) ? -1 : BinaryPrimitives.ReadInt32LittleEndian(rest.Span);
            if (length <= 0 || length > rest.Length - sizeof(int) || envelopes.Count == MostEnvelopes) return [message];
            envelopes.Add(rest.Slice(sizeof(int), length));
            rest = rest[(sizeof(int) + length)..];
        }

        return envelopes.Count == 0 ? [message] : envelopes;
    }

    private static byte[] Write(IReadOnlyList<byte[]> envelopes, int first, int end, int bytes)
    {
        var message = new byte[bytes];
        message[0] = Format;
        var at = message.AsSpan(1);
        for (var i = first; i < end; i++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(at, envelopes[i].Length);
            envelopes[i].CopyTo(at[sizeof(int)..]);
            at = at[(sizeof(int) + envelopes[i].Length)..];
        }

        return message;
    }
}
