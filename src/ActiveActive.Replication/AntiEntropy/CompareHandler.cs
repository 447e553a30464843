using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>Tells another site which buckets of a partition differ, and how many grains there are.</summary>
internal sealed class CompareHandler(StoreConnection connection, DigestKeeper digestKeeper) : ISiteLinkHandler
{
    public const string Name = "replication.compare";

    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">The requester's store incarnation if it is missing data; empty for a routine check.</param>
    /// <param name="salt">The comparison's salt.</param>
    /// <param name="marks">One mark per group of buckets.</param>
    public static byte[] WriteRequest(
        int partition, string incarnation, ulong salt, IReadOnlyCollection<uint> marks) => RepairMessage.Write(writer =>
    {
        writer.Write((byte)partition);
        writer.Write(incarnation);
        writer.Write(salt);
        writer.WriteMany(marks, writer.Write);
    });

    public static (int Partition, string Incarnation, ulong Salt, uint[] Marks) ReadRequest(ReadOnlyMemory<byte> request) =>
        RepairMessage.Read(
            request, reader =>
            (reader.ReadPartition(), reader.ReadString(), reader.ReadUInt64(), reader.ReadMany(sizeof(uint), static r => r.ReadUInt32())));

    public static byte[] WriteAnswer(IReadOnlyList<bool> differing, long grains) => RepairMessage.Write(writer =>
    {
        writer.Write(grains);
        var bits = new byte[(differing.Count + 7) / 8];
        for (var group = 0; group < differing.Count; group++)
            if (differing[group]) bits[group / 8] |= (byte)(1 << (group % 8));
        writer.WriteBlock(bits);
    });

    public static (bool[] Differing, long Grains) ReadAnswer(
        ReadOnlyMemory<byte> answer, int groups) => RepairMessage.Read(answer, reader =>
    {
        var grains = reader.ReadInt64();
        var bits = reader.ReadBlock();
        if (bits.Length != (groups + 7) / 8) throw new FormatException($"{bits.Length} bytes do not match {groups} groups.");
        return (Enumerable.Range(0, groups).Select(group => (bits[group / 8] >> (group % 8) & 1) == 1).ToArray(), grains);
    });

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, incarnation, salt, marks) = ReadRequest(request.Payload);
        if (marks.Length is not (1 or ReplicatedKeys.Buckets))
            throw new InvalidRequestException("marks", $"{marks.Length} marks do not match any grouping of buckets.");
        // Before any read: whatever is applied here later is owed to the requester.
        if (incarnation.Length > 0) await connection.Store.Inbox.NotePeerAsync(partition, request.From, incarnation, cancellationToken);
        var differing = ComparisonReply.Differing(marks, await digestKeeper.ReadAsync(partition, cancellationToken), salt);
        var grains = (await connection.Store.Counts.ReadAsync([partition], cancellationToken))[0].Grains;
        response.Write(WriteAnswer(differing, grains));
    }
}
