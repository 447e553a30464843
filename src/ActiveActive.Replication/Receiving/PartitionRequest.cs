using System.Buffers;
using System.Buffers.Binary;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>A request over the site link that names a partition and nothing else: its number, little endian.</summary>
internal static class PartitionRequest
{
    public static byte[] Write(int partition)
    {
        var request = new byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(request, partition);
        return request;
    }

    /// <exception cref="InvalidRequestException">The bytes name no partition.</exception>
    public static int Read(ReadOnlyMemory<byte> request)
    {
        var partition = request.Length == 4 ? BinaryPrimitives.ReadInt32LittleEndian(request.Span) : -1;
        return (uint)partition < ReplicatedKeys.MostPartitions
            ? partition : throw new InvalidRequestException("partition", $"{partition} is no partition.");
    }
}

/// <summary>
/// Lets another site tell this one to request a partition's state again: it has applied what this site shipped before its store lost data.
/// </summary>
internal sealed class AskAgainHandler(StoreConnection connection) : ISiteLinkHandler
{
    public const string Name = "replication.ask-again";

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var partition = PartitionRequest.Read(request.Payload);
        await connection.Store.Inbox.AskForStateAsync(partition, request.From, cancellationToken);
    }
}
