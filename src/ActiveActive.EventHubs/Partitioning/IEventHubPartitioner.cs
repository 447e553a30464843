using System.Buffers.Text;

namespace ActiveActive.EventHubs;

/// <summary>
/// Decides which partition a stream's events go to. Must be deterministic over processes and versions: the events of a stream are ordered
/// only within one partition. Called concurrently.
/// </summary>
public interface IEventHubPartitioner
{
    /// <summary>The partition of a stream.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="partitionCount">Partitions of the hub, at least 1.</param>
    /// <returns>From 0 to <paramref name="partitionCount"/> - 1.</returns>
    /// <exception cref="InvalidRequestException">The stream names a partition that the hub does not have.</exception>
    int PartitionOf(StreamId stream, int partitionCount);
}

/// <summary>
/// Maps each stream to its own partition: the stream's key is the partition number in decimal, e.g. namespace <c>replication/a</c>, key
/// <c>17</c>. Streams with any other key are rejected.
/// </summary>
public sealed class NumberedPartitioner : IEventHubPartitioner
{
    /// <summary>The singleton; it is stateless.</summary>
    public static NumberedPartitioner Instance { get; } = new();

    /// <summary>The stream that is a whole partition of a hub.</summary>
    /// <param name="streamNamespace">Its namespace, which implicit subscriptions name.</param>
    /// <param name="partition">Number of the partition, from 0.</param>
    public static StreamId StreamOf(string streamNamespace, int partition)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(partition);
        return StreamId.Create(streamNamespace, partition.ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    /// <inheritdoc/>
    public int PartitionOf(StreamId stream, int partitionCount) =>
        Utf8Parser.TryParse(stream.Key.Span, out int partition, out var read) && read == stream.Key.Length
        && (uint)partition < (uint)partitionCount
            ? partition
            : throw new InvalidRequestException("stream", $"{stream}: the key must be a partition's number, 0 to {partitionCount - 1}.");
}

/// <summary>
/// Spreads streams over all partitions by a hash of namespace and key (FNV-1a, 64 bits, with MurmurHash3's finaliser for the low bits).
/// </summary>
public sealed class StreamHashPartitioner : IEventHubPartitioner
{
    /// <summary>The singleton; it is stateless.</summary>
    public static StreamHashPartitioner Instance { get; } = new();

    /// <inheritdoc/>
    public int PartitionOf(StreamId stream, int partitionCount)
    {
        var hash = Add(0xcbf29ce484222325, stream.Namespace.Span);
        hash = Add(Add(hash, [(byte)'/']), stream.Key.Span);
        hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccd;
        hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53;
        return (int)((hash ^ (hash >> 33)) % (uint)partitionCount);
    }

    private static ulong Add(ulong hash, ReadOnlySpan<byte> bytes)
    {
        foreach (var single in bytes)
            hash = (hash ^ single) * 0x100000001b3;
        return hash;
    }
}
