using System.Text;
using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Streams;

/// <summary>What a <see cref="QueueTurnGrain"/> keeps in its cell.</summary>
/// <param name="IsDrained">Whether a reader has ever found the queue empty.</param>
/// <param name="Holder">The reader whose turn it is; empty for nobody.</param>
internal readonly record struct StoredTurn(bool IsDrained, string Holder)
{
    /// <summary>An empty cell is a queue that nobody has read yet.</summary>
    public static StoredTurn Decode(ReadOnlyMemory<byte> bytes) =>
        !bytes.IsEmpty && StorageForms.OpaqueIn(bytes).ToArray() is [var drained, .. var holder]
            ? new(drained != 0, Encoding.UTF8.GetString(holder))
            : new(false, "");

    public byte[] Encode() => [.. StorageForms.OpaqueMark, (byte)(IsDrained ? 1 : 0), .. Encoding.UTF8.GetBytes(Holder)];
}
