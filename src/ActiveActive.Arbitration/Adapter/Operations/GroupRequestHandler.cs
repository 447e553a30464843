using System.Buffers;
using System.Buffers.Binary;
using ActiveActive.SiteLink;

namespace ActiveActive.Arbitration;

/// <summary>Hands a group over to the site that asks for it. Request: its number, little-endian.</summary>
internal sealed class GroupRequestHandler(IGrainFactory grains) : ISiteLinkHandler
{
    public const string Name = "strong.hand-over";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public static async Task AskAsync(ISiteLinkPeer holder, GroupId group, CancellationToken cancellationToken)
    {
        var request = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(request, group.Value);
        await holder.CallAsync(Name, request, Patience, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        if (!BinaryPrimitives.TryReadInt32LittleEndian(request.Payload.Span, out var group))
            throw new InvalidRequestException("group", "the request has no group's number.");
        await grains.GetGrain<IStrongGroupGrain>(group).HandOverAsync(request.From).ConfigureAwait(false);
    }
}
