using System.Net.Security;

namespace ActiveActive.Gateway.Application;

/// <summary>A connection for HTTP/2 that carries no request until the server has begun with its SETTINGS.</summary>
/// <remarks>
/// The handler would send requests right after its own preface. A Kestrel that stops just then begins with GOAWAY, which the handler
/// takes for a broken connection: it fails those requests as if they may have arrived. Its first write is that preface alone, and it
/// uses no connection before that write has ended; so that is where this waits.
/// </remarks>
/// <param name="inner">The connection below TLS.</param>
/// <param name="asPartOfConnecting">Runs the exchange of prefaces within the time for connecting, and reports its failure as such.</param>
internal sealed class Http2Opening(Stream inner, Func<Func<CancellationToken, Task>, CancellationToken, Task> asPartOfConnecting)
    : SslStream(inner)
{
    private const int FrameHeadBytes = 9;
    private const int TypeOffset = 3;
    private const byte SettingsType = 4;

    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>What was read here, and not yet by the handler.</summary>
    private ReadOnlyMemory<byte> _ahead;

    /// <summary>Whether the handler has read all of that.</summary>
    private bool _hasCaughtUp;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _opened.Task.IsCompleted ? base.WriteAsync(buffer, cancellationToken) : OpenAsync(buffer, cancellationToken);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _hasCaughtUp ? base.ReadAsync(buffer, cancellationToken) : CatchUpAsync(buffer, cancellationToken);

    private async ValueTask OpenAsync(ReadOnlyMemory<byte> preface, CancellationToken cancellationToken)
    {
        try
        {
            await asPartOfConnecting(limit => ExchangeAsync(preface, limit), cancellationToken);
            _opened.SetResult();
        }
        catch (Exception error)
        {
            _opened.SetException(error);
            throw;
        }
    }

    private async Task ExchangeAsync(ReadOnlyMemory<byte> preface, CancellationToken cancellationToken)
    {
        await base.WriteAsync(preface, cancellationToken);
        var head = new byte[FrameHeadBytes];
        for (var filled = 0; filled < head.Length;)
        {
            var count = await base.ReadAsync(head.AsMemory(filled), cancellationToken);
            if (count == 0) throw new IOException("it closed the connection before HTTP/2 began");
            filled += count;
        }

        if (head[TypeOffset] != SettingsType) throw new IOException("it declined the HTTP/2 connection, as a server does that stops");
        _ahead = head;
    }

    private async ValueTask<int> CatchUpAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // A read fails as the opening did: the handler reports whichever comes first, and only that failure says that nothing was sent.
        await _opened.Task.WaitAsync(cancellationToken);
        var count = Math.Min(buffer.Length, _ahead.Length);
        _ahead[..count].CopyTo(buffer);
        _ahead = _ahead[count..];
        _hasCaughtUp = _ahead.IsEmpty;
        return count;
    }
}
