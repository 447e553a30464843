using System.IO.Pipelines;

namespace ActiveActive.Traffic;

/// <summary>
/// Notices that a connection to a silo ends in the middle of a write. Orleans then sends the calls of that write again, though they may
/// have arrived. It never repeats a call whose flush has succeeded.
/// </summary>
/// <param name="transport">What Orleans would write to, with no other middleware in between.</param>
/// <param name="torn">Called before Orleans sends them again.</param>
internal sealed class WatchedTransport(IDuplexPipe transport, Action torn) : PipeWriter, IDuplexPipe
{
    private readonly PipeWriter _output = transport.Output;
    private bool _isUnflushed;

    public PipeReader Input { get; } = transport.Input;

    public PipeWriter Output => this;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _output.GetSpan(sizeHint);

    public override void Advance(int bytes)
    {
        _isUnflushed = true;
        _output.Advance(bytes);
    }

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var result = await _output.FlushAsync(cancellationToken).ConfigureAwait(false);
        if (result is { IsCompleted: false, IsCanceled: false }) _isUnflushed = false;
        return result;
    }

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    public override void Complete(Exception? exception = null)
    {
        Report();
        _output.Complete(exception);
    }

    public override ValueTask CompleteAsync(Exception? exception = null)
    {
        Report();
        return _output.CompleteAsync(exception);
    }

    private void Report()
    {
        if (_isUnflushed) torn();
    }
}
