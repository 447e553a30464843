using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>What goes to a store in one round trip: the appends or the trims of many groups, or any one write.</summary>
/// <param name="isShared">Whether it is sent as a batch, and so has room for more.</param>
internal sealed class StoreBatch(bool isShared)
{
    /// <summary>A larger append goes alone, so that the small ones need not wait for it.</summary>
    private const int LargestShared = 64 << 10;

    private const int MostBytes = 256 << 10;
    private const int MostAppends = 128;

    private int _bytes;

    public bool IsShared => isShared;

    public List<GroupAppend> Writes { get; } = [];

    /// <summary>The hold of each write.</summary>
    public List<HeldGroup> Holds { get; } = [];

    /// <summary>False if it only carries watermarks, or trims.</summary>
    public bool HasEntries { get; private set; }

    public bool IsTrim => Writes[0].Request.Kind == StoreRequestKind.Trim;

    public MonotonicTime SentAt { get; set; }

    public static bool MayShare(GroupAppend append) => append.Bytes <= LargestShared;

    public static StoreBatch Of(HeldGroup held, GroupAppend write, bool isShared = false)
    {
        var batch = new StoreBatch(isShared);
        batch.Add(held, write);
        return batch;
    }

    public bool HasRoomFor(GroupAppend append) =>
        Writes.Count < MostAppends && _bytes + append.Bytes <= MostBytes && append.Request.Nonce == Writes[0].Request.Nonce;

    public void Add(HeldGroup held, GroupAppend write)
    {
        Writes.Add(write);
        Holds.Add(held);
        _bytes += write.Bytes;
        HasEntries |= write.Request.Entries.Count > 0;
    }
}
