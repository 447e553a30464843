using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Sends grain states to another site, in the requested order: as many as fit in one reply, at least one. A missing state has schema 0.
/// </summary>
internal sealed class PullHandler(StoreConnection connection, ReplicationPeers peers) : ISiteLinkHandler
{
    public const string Name = "replication.pull";

    /// <summary>Maximum state bytes per message, unless a single state has more.</summary>
    public const int PageBytes = 384 << 10;

    /// <summary>Most grains in one message.</summary>
    public const int PageGrains = 256;

    public static byte[] WriteRequest(int partition, IReadOnlyCollection<string> grains) => RepairMessage.Write(writer =>
    {
        writer.Write((byte)partition);
        writer.WriteMany(grains, grain => writer.Write(ReplicatedKeys.ShortNameOf(grain)));
    });

    public static (int Partition, string[] Grains) ReadRequest(ReadOnlyMemory<byte> request) =>
        RepairMessage.Read(request, reader => (reader.ReadPartition(), reader.ReadMany(1, static r => r.ReadString())));

    public static byte[] WriteAnswer(
        IReadOnlyList<GrainRecord> records) => RepairMessage.Write(writer => writer.WriteMany(records, record =>
    {
        writer.Write7BitEncodedInt(record.Version == 0 ? 0 : Math.Max(1, record.Schema));
        writer.WriteBlock(record.State.Span);
    }));

    public static EncodedDelta[] ReadAnswer(ReadOnlyMemory<byte> answer) =>
        RepairMessage.Read(answer, reader => reader.ReadMany(2, static r => new EncodedDelta(r.Read7BitEncodedInt(), r.ReadBlock())));

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, names) = ReadRequest(request.Payload);
        if (names.Length > PageGrains) throw new InvalidRequestException("grains", $"{names.Length} grains are more than {PageGrains}.");
        var keys = await connection.Store.Digests.FittingAsync(
            [.. names.Select(name => connection.Keys.FromShortName(partition, name))], peers.PageBytes, cancellationToken);
        var records = await Task.WhenAll(keys.Select(key => ReadAsync(key, cancellationToken)));
        response.Write(WriteAnswer(
            records[..RepairMessage.Fitting(records, record => record.State.Length + RepairMessage.EntryBytes, peers.PageBytes)]));
    }

    /// <summary>A damaged state is treated as missing, so that the damage does not spread.</summary>
    private async Task<GrainRecord> ReadAsync(string key, CancellationToken cancellationToken) =>
        await connection.Store.Digests.ReadCheckedAsync(key, cancellationToken) is (var record, true) ? record : GrainRecord.None;
}
