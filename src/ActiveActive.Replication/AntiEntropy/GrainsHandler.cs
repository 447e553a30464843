using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Tells another site how the grains in some buckets differ from its own. Covers as many whole buckets as fit, at least one. Only earlier
/// releases ask, and are asked, in this way: see <see cref="GrainPagesHandler"/>.
/// </summary>
internal sealed class GrainsHandler(StoreConnection connection, ReplicationPeers peers, DigestKeeper digestKeeper) : ISiteLinkHandler
{
    public const string Name = "replication.grains";

    /// <summary>Grains listed for one answer.</summary>
    private const int MostGrains = 4096;

    /// <summary>Bytes of states that are read for one answer.</summary>
    private const int MostRead = 8 << 20;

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
        response.Write(WriteAnswer(await AnswerAsync(partition, salt, asked, isPaged: false, cancellationToken)));
    }

    /// <summary>What one message may cover: its marks take eight bytes each, and its states must be read well within a call.</summary>
    public static ListingSize PageOf(int pageBytes) => new(Math.Min(MostGrains, pageBytes / sizeof(ulong)), MostRead);

    /// <summary>Answers for the first buckets. If paged, the last answer may end within its bucket.</summary>
    public async Task<List<AnsweredBucket>> AnswerAsync(
        int partition, ulong salt, AskedBucket[] asked, bool isPaged, CancellationToken cancellationToken)
    {
        var answers = new List<AnsweredBucket>();
        var left = PageOf(peers.PageBytes);
        var room = isPaged ? peers.PageBytes : long.MaxValue;
        var readsStates = StateMark.ReadsStates(salt);
        var digests = readsStates ? await digestKeeper.ReadAsync(partition, cancellationToken) : [];
        foreach (var bucket in asked)
        {
            var (own, until, read) = await connection.Store.Digests.ListAsync(
                partition, bucket, readsStates, isPaged ? left : ListingSize.Unlimited, cancellationToken);
            var answer = BucketPages.Answer(bucket, own, until, salt, RepairMessage.BytesOf, ref room);
            answers.Add(answer);
            // It was requested either because digests differ or regardless of them. A bucket of several pages is left to this site's own
            // comparison, which sees all of them.
            if (answer.IsEqual && (bucket.After ?? bucket.Until ?? answer.Reached) is null
                && (!readsStates || GrainDigest.Sum(own) != digests[bucket.Bucket]))
                await connection.Store.Digests.CountDigestAsync(partition, bucket.Bucket, cancellationToken);
            left = left.Minus(read);
            if (left.IsSpent || room <= 0 || answer.Reached is not null) break;
        }

        return answers;
    }
}
