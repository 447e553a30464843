using System.Buffers.Binary;
using ActiveActive.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>
/// A state prepared by a transaction, stored instead of the state until the next write. So any load finds it, backups include it, and a
/// release without transactions refuses the state rather than show possibly wrong data.
/// </summary>
/// <param name="Attempt">Who prepared it.</param>
/// <param name="Coordinator">Who knows the outcome.</param>
/// <param name="Before">The encoded state if it aborts; empty when it was never written.</param>
/// <param name="After">The encoded state if it commits.</param>
/// <remarks>The mark; format 1; the attempt (RFC 9562); little-endian: the coordinator in 16 bits, the length of
/// <paramref name="Before"/> in 32; both states.</remarks>
internal sealed record PreparedState(Guid Attempt, int Coordinator, ReadOnlyMemory<byte> Before, ReadOnlyMemory<byte> After)
{
    private const int AttemptAt = 9;
    private const int CoordinatorAt = AttemptAt + 16;
    private const int LengthAt = CoordinatorAt + 2;
    private const int HeaderBytes = LengthAt + 4;

    /// <summary>Long enough that no application codec emits it as a prefix by chance. The last byte is the format.</summary>
    private static ReadOnlySpan<byte> Mark => [0xff, (byte)'a', (byte)'a', (byte)'.', (byte)'p', (byte)'r', (byte)'e', (byte)'p', 1];

    public int Length => HeaderBytes + Before.Length + After.Length;

    /// <returns>Null for all other bytes. The state's codec gets those, and says what is wrong with them.</returns>
    public static PreparedState? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        var span = bytes.Span;
        if (span.Length < HeaderBytes || !span.StartsWith(Mark)) return null;
        var coordinator = BinaryPrimitives.ReadUInt16LittleEndian(span[CoordinatorAt..]);
        var before = BinaryPrimitives.ReadInt32LittleEndian(span[LengthAt..]);
        if (coordinator >= Coordinators.Count || before < 0 || before >= span.Length - HeaderBytes) return null;
        var attempt = new Guid(span[AttemptAt..CoordinatorAt], bigEndian: true);
        return attempt == Guid.Empty ? null : new(attempt, coordinator, bytes.Slice(HeaderBytes, before), bytes[(HeaderBytes + before)..]);
    }

    public byte[] Encode()
    {
        var bytes = new byte[Length];
        Mark.CopyTo(bytes);
        Attempt.TryWriteBytes(bytes.AsSpan(AttemptAt), bigEndian: true, out _);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(CoordinatorAt), checked((ushort)Coordinator));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(LengthAt), Before.Length);
        Before.CopyTo(bytes.AsMemory(HeaderBytes));
        After.CopyTo(bytes.AsMemory(HeaderBytes + Before.Length));
        return bytes;
    }
}
