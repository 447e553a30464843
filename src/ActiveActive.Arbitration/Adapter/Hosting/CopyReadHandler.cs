using System.Buffers;
using ActiveActive.SiteLink;

namespace ActiveActive.Arbitration;

/// <summary>Answers a remote holder's <see cref="CopyRead"/> from this site's store.</summary>
internal sealed class CopyReadHandler(IStrongStore store, FarSiteRuntime? far = null) : ISiteLinkHandler
{
    public const string Name = StoreTraffic.CopyReads;

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        if (far is { IsFollowing: true } || store is not ICellReader)
            throw new SiteUnavailableException("this site's store answers no holder's reads.");
        try
        {
            var page = await CopyRead.Decode(request.Payload.ToArray()).RunAsync(store, cancellationToken).ConfigureAwait(false);
            response.Write(StoreCodec.EncodeFed(new([], page)));
        }
        catch (FormatException error)
        {
            throw new InvalidRequestException("payload", error.Message);
        }
    }
}
