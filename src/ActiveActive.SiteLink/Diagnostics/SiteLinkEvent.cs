namespace ActiveActive.SiteLink;

/// <summary>Something that changed on the site link, for tests and operators' tools. Raised after the change.</summary>
public abstract record SiteLinkEvent
{
    private SiteLinkEvent()
    {
    }

    /// <summary>A connection to a peer is ready for calls.</summary>
    /// <param name="Peer">The other site.</param>
    /// <param name="Endpoint">The remote endpoint.</param>
    /// <param name="RemoteName">The name of the silo at its end.</param>
    public sealed record Connected(SiteId Peer, Uri Endpoint, string RemoteName) : SiteLinkEvent;

    /// <summary>A connection to a peer has closed.</summary>
    /// <param name="Peer">The other site.</param>
    /// <param name="Endpoint">The endpoint.</param>
    /// <param name="Reason">Why.</param>
    public sealed record Disconnected(SiteId Peer, Uri Endpoint, string Reason) : SiteLinkEvent;

    /// <summary>An attempt to connect failed.</summary>
    /// <param name="Peer">The other site.</param>
    /// <param name="Endpoint">The endpoint tried.</param>
    /// <param name="Reason">Why.</param>
    /// <param name="Pause">How long until the next attempt at any endpoint.</param>
    public sealed record ConnectFailed(SiteId Peer, Uri Endpoint, string Reason, TimeSpan Pause) : SiteLinkEvent;

    /// <summary>An incoming connection was refused; nothing it sent took effect.</summary>
    /// <param name="Remote">Its address.</param>
    /// <param name="Reason">Why: one of <see cref="SiteLinkRefusal"/>.</param>
    /// <param name="Detail">Readable detail.</param>
    public sealed record Refused(string Remote, SiteLinkRefusal Reason, string Detail) : SiteLinkEvent;

    /// <summary>A peer's silo connected to this one and was accepted.</summary>
    /// <param name="Peer">Its site.</param>
    /// <param name="RemoteName">Its name.</param>
    public sealed record Accepted(SiteId Peer, string RemoteName) : SiteLinkEvent;

    /// <summary>A peer's silo that had connected to this one is gone.</summary>
    /// <param name="Peer">Its site.</param>
    /// <param name="RemoteName">Its name.</param>
    /// <param name="Reason">Why.</param>
    public sealed record Released(SiteId Peer, string RemoteName, string Reason) : SiteLinkEvent;

    /// <summary>The certificate files were read (again).</summary>
    /// <param name="Version">1 at start; incremented on each load.</param>
    /// <param name="NotAfter">Expiry of this silo's certificate.</param>
    public sealed record CertificatesLoaded(long Version, DateTimeOffset NotAfter) : SiteLinkEvent;

    /// <summary>The certificate files changed but are invalid; the old ones stay in use.</summary>
    /// <param name="Reason">Why.</param>
    public sealed record CertificatesRejected(string Reason) : SiteLinkEvent;

    /// <summary>A fault was injected.</summary>
    /// <param name="Fault">The fault.</param>
    public sealed record FaultInjected(SiteLinkFault Fault) : SiteLinkEvent;

    /// <summary>A fault is over.</summary>
    /// <param name="Peer">The other site.</param>
    /// <param name="Direction">Which direction.</param>
    /// <param name="How"><c>expired</c> or <c>healed</c>.</param>
    public sealed record FaultEnded(SiteId Peer, SiteLinkDirection Direction, string How) : SiteLinkEvent;
}

/// <summary>Why this silo refused an incoming site link connection.</summary>
public enum SiteLinkRefusal
{
    /// <summary>The certificate is missing, does not chain to the configured authority, or is not valid now.</summary>
    Certificate = 1,

    /// <summary>The certificate names no site, or not the site the caller claims.</summary>
    Site = 2,

    /// <summary>The caller's site is not a configured peer, or is the local site.</summary>
    NotAPeer = 3,

    /// <summary>The caller belongs to another installation.</summary>
    ServiceId = 4,

    /// <summary>The caller meant to reach another site.</summary>
    WrongTarget = 5,

    /// <summary>The caller speaks another version of the protocol.</summary>
    Protocol = 6,
}

/// <summary>Publishes <see cref="SiteLinkEvent"/>s. A singleton.</summary>
public sealed class SiteLinkDiagnostics
{
    /// <summary>Raised on the thread that made the change; a listener must be quick and must not throw.</summary>
    public event Action<SiteLinkEvent>? Changed;

    internal void Raise(SiteLinkEvent change) => Changed?.Invoke(change);
}
