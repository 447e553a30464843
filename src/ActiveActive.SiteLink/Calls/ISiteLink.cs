using System.Buffers;

namespace ActiveActive.SiteLink;

/// <summary>This silo's end of the site link: one authenticated channel to each other site. A singleton; safe for concurrent use.</summary>
public interface ISiteLink
{
    /// <summary>The local site.</summary>
    SiteId Site { get; }

    /// <summary>False when the link is switched off (no <c>SiteLink:ListenUrl</c>): there are no peers then and nothing listens.</summary>
    bool IsEnabled { get; }

    /// <summary>The other sites, in ordinal order.</summary>
    IReadOnlyList<ISiteLinkPeer> Peers { get; }

    /// <summary>The channel to one site.</summary>
    /// <exception cref="SiteLinkException">No peer is configured for that site (<see cref="SiteLinkError.UnknownPeer"/>).</exception>
    ISiteLinkPeer GetPeer(SiteId site);
}

/// <summary>Convenience over <see cref="ISiteLinkPeer"/>.</summary>
public static class SiteLinkPeerExtensions
{
    /// <summary>Like <see cref="ISiteLinkPeer.CallAsync"/>, but returns a new array.</summary>
    /// <inheritdoc cref="ISiteLinkPeer.CallAsync"/>
    public static async ValueTask<ReadOnlyMemory<byte>> CallAsync(
        this ISiteLinkPeer peer, string handler, ReadOnlyMemory<byte> request, TimeSpan deadline,
        CancellationToken cancellationToken = default)
    {
        var response = new ArrayBufferWriter<byte>();
        await peer.CallAsync(handler, request, response, deadline, cancellationToken).ConfigureAwait(false);
        return response.WrittenMemory;
    }
}
