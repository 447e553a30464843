using System.Buffers;
using ActiveActive.Crdts;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Tells another site which lives of a partition are over, before it receives the partition's state, so that late events cannot resurrect
/// removed data meanwhile. Answers with an encoded <see cref="LifeSet"/>; one with fewer intervals than were asked for is the last.
/// </summary>
internal sealed class RetiredPageHandler(RetiredLivesCache retiredLives) : ISiteLinkHandler
{
    public const string Name = "replication.retired-page";

    /// <param name="partition">The partition.</param>
    /// <param name="after">The last life of the previous page; null for the first.</param>
    /// <param name="intervals">Most intervals.</param>
    public static byte[] WriteRequest(int partition, GrainLife? after, int intervals) => RepairMessage.Write(writer =>
    {
        writer.Write((byte)partition);
        writer.Write(after?.ToString() ?? "");
        writer.Write((ushort)intervals);
    });

    public static (int Partition, GrainLife? After, int Intervals) ReadRequest(ReadOnlyMemory<byte> request) =>
        RepairMessage.Read(request, reader => (reader.ReadPartition(), ReadLife(reader.ReadString()), (int)reader.ReadUInt16()));

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, after, intervals) = ReadRequest(request.Payload);
        response.Write((await retiredLives.ReadAsync(partition)).Lives.Page(after, intervals).Encode());
    }

    private static GrainLife? ReadLife(string text) =>
        text.Length == 0 ? null : GrainLife.TryParse(text, out var life) ? life : throw new FormatException("it names no life.");
}

/// <summary>The same in one answer, for earlier releases.</summary>
internal sealed class RetiredHandler(RetiredLivesCache retiredLives) : ISiteLinkHandler
{
    public const string Name = "replication.retired";

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken) =>
        response.Write((await retiredLives.ReadAsync(PartitionRequest.Read(request.Payload))).Lives.Encode());
}
