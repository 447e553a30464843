using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Tells another site how the grains in some ranges of buckets differ from its own (<see cref="BucketPages"/>). The messages are those of
/// <see cref="GrainsHandler"/>, with the keys at which the first bucket begins and the last one ends.
/// </summary>
internal sealed class GrainPagesHandler(GrainsHandler grains, StoreConnection connection) : ISiteLinkHandler
{
    public const string Name = "replication.grain-pages";

    public static byte[] WriteRequest(int partition, ulong salt, IReadOnlyList<AskedBucket> buckets) => RepairMessage.Write(writer =>
    {
        writer.WriteBlock(GrainsHandler.WriteRequest(partition, salt, buckets));
        WriteKey(writer, buckets[0].After);
        WriteKey(writer, buckets[^1].Until);
    });

    public static (int Partition, ulong Salt, AskedBucket[] Buckets) ReadRequest(ReadOnlyMemory<byte> request, ReplicatedKeys keys) =>
        RepairMessage.Read(request, reader =>
        {
            var (partition, salt, buckets) = GrainsHandler.ReadRequest(reader.ReadBlock());
            if (buckets.Length == 0) throw new FormatException("it names no bucket.");
            buckets[0] = buckets[0] with { After = ReadKey(reader, keys.BucketStart(partition, buckets[0].Bucket)) };
            buckets[^1] = buckets[^1] with { Until = ReadKey(reader, keys.BucketStart(partition, buckets[^1].Bucket)) };
            return (partition, salt, buckets);
        });

    public static byte[] WriteAnswer(IReadOnlyList<AnsweredBucket> buckets) => RepairMessage.Write(writer =>
    {
        writer.WriteBlock(GrainsHandler.WriteAnswer(buckets));
        WriteKey(writer, buckets[^1].Reached);
    });

    public static AnsweredBucket[] ReadAnswer(ReadOnlyMemory<byte> answer, ReplicatedKeys keys, int partition) =>
        RepairMessage.Read(answer, reader =>
        {
            var buckets = GrainsHandler.ReadAnswer(reader.ReadBlock(), keys, partition);
            if (buckets.Length == 0) throw new FormatException("it names no bucket.");
            buckets[^1] = buckets[^1] with { Reached = ReadKey(reader, keys.BucketStart(partition, buckets[^1].Bucket)) };
            return buckets;
        });

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, salt, asked) = ReadRequest(request.Payload, connection.Keys);
        response.Write(WriteAnswer(await grains.AnswerAsync(partition, salt, asked, isPaged: true, cancellationToken)));
    }

    /// <summary>Without its bucket, so that no range can reach beyond that.</summary>
    private static void WriteKey(BinaryWriter writer, string? key) =>
        writer.Write(key is null ? "" : ReplicatedKeys.ShortNameOf(key)["00/".Length..]);

    private static string? ReadKey(BinaryReader reader, string bucketStart) =>
        reader.ReadString() is { Length: > 0 } name ? bucketStart + name : null;
}
