using System.Net;

namespace ActiveActive.Gateway.Application;

/// <summary>Content that can be sent again, and knows whether it may have left.</summary>
internal sealed class KeptBody(byte[] body) : HttpContent
{
    private volatile bool _isAskedFor;

    /// <summary>Whether the handler has begun to send it, since <see cref="BeginAnew"/>.</summary>
    public bool IsAskedFor => _isAskedFor;

    /// <summary>Forgets earlier sendings, which have been counted or handed back.</summary>
    public void BeginAnew() => _isAskedFor = false;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        _isAskedFor = true;
        try
        {
            await stream.WriteAsync(body, cancellationToken);
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // Waiting for the response fails too, and only that failure says whether the server has handed the request back.
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = body.Length;
        return true;
    }
}
