using System.Buffers;
using ActiveActive.Arbitration;
using ActiveActive.SiteLink;

namespace ActiveActive.Tests.Strong;

/// <summary>Leads from site a to site b's store handler, and refuses what the real one would.</summary>
internal sealed class LinkToStore(IStrongStore theirs) : ISiteLink, ISiteLinkPeer
{
    private readonly StrongStoreHandler _handler = new(theirs);

    SiteId ISiteLink.Site => StrongWorld.A;

    public SiteId Site => StrongWorld.B;

    public bool IsEnabled => true;

    public IReadOnlyList<ISiteLinkPeer> Peers => [this];

    public SiteLinkPeerStatus Status => throw new NotSupportedException();

    public ISiteLinkPeer GetPeer(SiteId site) => this;

    public ValueTask CallAsync(
        string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline,
        CancellationToken cancellationToken = default)
    {
        Assert.InRange(request.Length, 1, new SiteLinkOptions().MaxPayloadBytes);
        return _handler.HandleAsync(new(StrongWorld.A, "a-1", request), response, cancellationToken);
    }

    public ValueTask<ISiteLinkDuplex> OpenStreamAsync(
        string handler, ReadOnlyMemory<byte> opening, TimeSpan deadline, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask<TimeSpan> MeasureRoundTripAsync(TimeSpan deadline, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public Task WaitForConnectionAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;
}
