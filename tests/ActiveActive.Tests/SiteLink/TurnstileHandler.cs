using System.Buffers;
using ActiveActive.SiteLink;

namespace ActiveActive.Tests.SiteLink;

/// <summary>A call handler that answers one call each time the test lets it.</summary>
internal sealed class TurnstileHandler : ISiteLinkHandler, IDisposable
{
    /// <summary>Released once for every call that has come.</summary>
    public SemaphoreSlim Entered { get; } = new(0);

    public SemaphoreSlim Turns { get; } = new(0);

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        Entered.Release();
        await Turns.WaitAsync(cancellationToken);
    }

    public void Dispose()
    {
        Entered.Dispose();
        Turns.Dispose();
    }
}
