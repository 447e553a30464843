using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Sends grain states to another site, in the requested order: as many as fit in one reply, at least one. A missing state has schema 0.
/// </summary>
internal sealed class PullHandler(StoreConnection connection, ReplicationPeers peers, OlderOperations older) : ISiteLinkHandler
{
    public const string Name = "replication.pull";

    /// <summary>Maximum state bytes per message, unless a single state has more.</summary>
    public const int PageBytes = 384 << 10;

    /// <summary>Most grains in one message.</summary>
    public const int PageGrains = 256;

    public static byte[] WriteRequest(
        int partition, IReadOnlyCollection<string> grains, bool wantsOperations) => RepairMessage.Write(writer =>
    {
        writer.Write((byte)partition);
        writer.WriteMany(grains, grain => writer.Write(ReplicatedKeys.ShortNameOf(grain)));
        if (wantsOperations) writer.Write(true);
    });

    public static (int Partition, string[] Grains, bool WantsOperations) ReadRequest(ReadOnlyMemory<byte> request) => RepairMessage.Read(
        request, reader => (reader.ReadPartition(), reader.ReadMany(1, r => r.ReadString()), reader.HasMore() && reader.ReadBoolean()));

    public static byte[] WriteAnswer(IReadOnlyList<EncodedDelta> states) => RepairMessage.Write(writer =>
    {
        writer.WriteMany(states, state =>
        {
            writer.Write7BitEncodedInt(state.Schema);
            writer.WriteBlock(state.Bytes.Span);
        });
        writer.WriteOperations(states);
    });

    public static EncodedDelta[] ReadAnswer(ReadOnlyMemory<byte> answer) => RepairMessage.Read(answer, reader => Array.ConvertAll(
        reader.ReadMany(2, static r => new EncodedDelta(r.Read7BitEncodedInt(), r.ReadBlock())), reader.ReadOperations));

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, names, wantsOperations) = ReadRequest(request.Payload);
        if (names.Length > PageGrains) throw new InvalidRequestException("grains", $"{names.Length} grains are more than {PageGrains}.");
        var keys = await connection.Store.Digests.FittingAsync(
            [.. names.Select(name => connection.Keys.FromShortName(partition, name))], peers.PageBytes, cancellationToken);
        var records = await Task.WhenAll(keys.Select(key => ReadAsync(key, wantsOperations, cancellationToken)));
        records = records[..RepairMessage.Fitting(records, r => RepairMessage.BytesOf(r) + RepairMessage.EntryBytes, peers.PageBytes)];
        response.Write(WriteAnswer(Array.ConvertAll(records, EncodedDelta.Of)));
        foreach (var (key, record) in keys.Zip(records)) older.SendArchived(key, record, request.From);
    }

    /// <summary>A damaged state is treated as missing, so that the damage does not spread.</summary>
    private async Task<GrainRecord> ReadAsync(string key, bool withOperations, CancellationToken cancellationToken) =>
        await connection.Store.Digests.ReadToSendAsync(key, withOperations, cancellationToken) is (var record, true)
            ? record : GrainRecord.None;
}
