using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>Tells another site how the grains in some buckets differ from its own. Covers as many buckets as fit, at least one.</summary>
internal sealed class GrainsHandler(ReplicationRuntime runtime) : ISiteLinkHandler
{
    public const string Name = "replication.grains";

    /// <summary>Grains listed for one answer; a bucket is answered as a whole.</summary>
    public const int MostGrains = 4096;

    public static byte[] WriteRequest(int partition, ulong salt, IReadOnlyCollection<AskedBucket> buckets) => RepairMessage.Write(writer =>
    {
        writer.Write((byte)partition);
        writer.Write(salt);
        writer.WriteMany(buckets, bucket =>
        {
            writer.Write((byte)bucket.Bucket);
            writer.WriteMany(bucket.Marks, writer.Write);
        });
    });

    public static (int Partition, ulong Salt, AskedBucket[] Buckets) ReadRequest(ReadOnlyMemory<byte> request) =>
        RepairMessage.Read(
            request, reader =>
            (reader.ReadPartition(), reader.ReadUInt64(),
                reader.ReadMany(
                    2, static r => new AskedBucket(r.ReadByte(), r.ReadMany(sizeof(ulong), static mark => mark.ReadUInt64())))));

    public static byte[] WriteAnswer(
        IReadOnlyCollection<AnsweredBucket> buckets) => RepairMessage.Write(writer => writer.WriteMany(buckets, answer =>
    {
        writer.Write((byte)answer.Bucket);
        writer.WriteMany(answer.Unknown, writer.Write7BitEncodedInt);
        writer.WriteMany(answer.Others, other =>
        {
            writer.Write(ReplicatedKeys.ShortNameOf(other.Key));
            writer.Write(other.Mark);
        });
    }));

    public static AnsweredBucket[] ReadAnswer(
        ReadOnlyMemory<byte> answer, ReplicatedKeys keys, int partition) => RepairMessage.Read(answer, reader => reader.ReadMany(3, r =>
        new AnsweredBucket(r.ReadByte(), r.ReadMany(1, static place => place.Read7BitEncodedInt()),
            r.ReadMany(9, grain => new MarkedGrain(keys.FromShortName(partition, grain.ReadString()), grain.ReadUInt64())))));

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, salt, asked) = ReadRequest(request.Payload);
        var answers = new List<AnsweredBucket>();
        var listed = 0;
        var readsStates = StateMark.ReadsStates(salt);
        var digests = readsStates ? await runtime.Digests.ReadAsync(partition, cancellationToken) : [];
        foreach (var bucket in asked)
        {
            if (listed >= MostGrains) break;
            var own = await runtime.Store.Digests.ListBucketAsync(partition, bucket.Bucket, readsStates, cancellationToken);
            listed += own.Count;
            var answer = ComparisonReply.Answer(bucket, own, salt);
            answers.Add(answer);
            // It was requested either because digests differ or regardless of them.
            if (answer.IsEqual && (!readsStates || GrainDigest.Sum(own) != digests[bucket.Bucket]))
                await runtime.Store.Digests.CountDigestAsync(partition, bucket.Bucket, cancellationToken);
        }

        response.Write(WriteAnswer(answers));
    }
}
