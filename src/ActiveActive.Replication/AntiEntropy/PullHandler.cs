using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Gives another site the states of some grains, in the order asked for: as many as fit one answer, at least one. One that is not here has
/// schema 0.
/// </summary>
internal sealed class PullHandler(ReplicationRuntime runtime) : ISiteLinkHandler
{
    public const string Name = "replication.pull";

    /// <summary>Most bytes of states in one message, unless one alone has more.</summary>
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

    /// <summary>States from the front that fit one message.</summary>
    public static int Fitting(IReadOnlyList<GrainRecord> records)
    {
        var (bytes, count) = (0L, 0);
        while (count < records.Count && (count == 0 || bytes + records[count].State.Length <= PageBytes))
            bytes += records[count++].State.Length;
        return count;
    }

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, names) = ReadRequest(request.Payload);
        if (names.Length > PageGrains) throw new InvalidRequestException("grains", $"{names.Length} grains are more than {PageGrains}.");
        var records = await Task.WhenAll(names.Select(name => ReadAsync(runtime.Keys.FromShortName(partition, name), cancellationToken)));
        response.Write(WriteAnswer(records[..Fitting(records)]));
    }

    /// <summary>One that is damaged is as if it were not here: merged elsewhere it would spread.</summary>
    private async Task<GrainRecord> ReadAsync(string key, CancellationToken cancellationToken) =>
        await runtime.Store.Digests.ReadCheckedAsync(key, cancellationToken) is (var record, true) ? record : GrainRecord.None;
}
