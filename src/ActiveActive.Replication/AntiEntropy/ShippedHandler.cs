using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Tells another site how much of a partition is in this site's hub. A full state received afterwards includes all of that, even without
/// the events. Request: the partition. Reply: the number (little-endian) and the store incarnation it was issued under.
/// </summary>
internal sealed class ShippedHandler(StoreConnection connection) : ISiteLinkHandler
{
    public const string Name = "replication.shipped";

    /// <exception cref="FormatException">It is not a valid reply.</exception>
    public static ShipChain Read(ReadOnlySpan<byte> answer) => answer.Length > sizeof(long)
        ? new ShipChain(Encoding.UTF8.GetString(answer[sizeof(long)..]), BinaryPrimitives.ReadInt64LittleEndian(answer))
        : throw new FormatException($"a reply of {answer.Length} bytes is too short for a shipped position.");

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var count = (await connection.Store.Counts.ReadAsync([PartitionRequest.Read(request.Payload)], cancellationToken))[0];
        BinaryPrimitives.WriteInt64LittleEndian(response.GetSpan(sizeof(long)), count.Confirmed);
        response.Advance(sizeof(long));
        Encoding.UTF8.GetBytes(count.Incarnation, response);
    }
}
