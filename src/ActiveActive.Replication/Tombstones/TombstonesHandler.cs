using System.Buffers;
using System.IO.Hashing;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>Lists a partition's tombstones for another site, newest first, a page at a time.</summary>
internal sealed class TombstonesHandler(StoreConnection connection, ReplicationPeers peers) : ISiteLinkHandler
{
    public const string Name = "replication.tombstones";

    /// <summary>Maximum tombstones per reply; their states are requested with <see cref="PullHandler"/>.</summary>
    public const int PageSize = PullHandler.PageGrains;

    /// <param name="partition">The partition.</param>
    /// <param name="until">Latest removal, in ms of Unix time.</param>
    /// <param name="skip">How many with exactly that time were already listed.</param>
    public static byte[] WriteRequest(int partition, long until, int skip) => RepairMessage.Write(writer =>
    {
        writer.Write((byte)partition);
        writer.Write(until);
        writer.Write7BitEncodedInt(skip);
    });

    public static (int Partition, long Until, int Skip) ReadRequest(ReadOnlyMemory<byte> request) => RepairMessage.Read(request, reader =>
        (reader.ReadPartition(), reader.ReadInt64(),
            reader.Read7BitEncodedInt() is >= 0 and var skip ? skip : throw new FormatException("the number to skip is negative.")));

    public static byte[] WriteAnswer(
        IReadOnlyCollection<ListedTombstone> tombstones) => RepairMessage.Write(writer => writer.WriteMany(tombstones, tombstone =>
    {
        writer.Write(ReplicatedKeys.ShortNameOf(tombstone.Grain));
        writer.Write(tombstone.Since);
        writer.Write(tombstone.Mark);
    }));

    public static ListedTombstone[] ReadAnswer(
        ReadOnlyMemory<byte> answer, ReplicatedKeys keys, int partition) => RepairMessage.Read(answer, reader =>
        reader.ReadMany(17, r => new ListedTombstone(keys.FromShortName(partition, r.ReadString()), r.ReadInt64(), r.ReadUInt64())));

    /// <summary>Identifies a state; 0 for none.</summary>
    public static ulong MarkOf(GrainRecord record) => record.Version == 0 ? 0 : XxHash64.HashToUInt64(record.State.Span);

    /// <summary>The marks of some tombstones. Some may hold data again, and be large.</summary>
    public static async Task<List<ulong>> ReadMarksAsync(ReplicatedStore store, string[] grains, CancellationToken cancellationToken)
    {
        var marks = new List<ulong>();
        foreach (var portion in await store.Digests.PortionAsync(grains, cancellationToken))
            marks.AddRange(await Task.WhenAll(portion.Select(async grain => MarkOf(await store.ReadStateAsync(grain, cancellationToken)))));
        return marks;
    }

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, until, skip) = ReadRequest(request.Payload);
        var page = await connection.Store.Tombstones.ListAsync(partition, until, skip, PageSize, cancellationToken);
        var taken = RepairMessage.Fitting(page, tombstone => RepairMessage.BytesOf(tombstone.Grain), peers.PageBytes);
        var marks = await ReadMarksAsync(connection.Store, [.. page.Take(taken).Select(t => t.Grain)], cancellationToken);
        response.Write(WriteAnswer([.. page.Zip(marks, (tombstone, mark) => new ListedTombstone(tombstone.Grain, tombstone.Since, mark))]));
    }
}

/// <summary>A removed grain's tombstone.</summary>
/// <param name="Grain">Its key in the store.</param>
/// <param name="Since">When it was removed, in ms of Unix time.</param>
/// <param name="Mark">Identifies its state; see <see cref="TombstonesHandler.MarkOf"/>.</param>
internal readonly record struct ListedTombstone(string Grain, long Since, ulong Mark);
