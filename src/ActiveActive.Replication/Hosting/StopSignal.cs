namespace ActiveActive.Replication;

/// <summary>Tells the parts of replication that their silo stops. Thread-safe.</summary>
internal sealed class StopSignal : IDisposable
{
    private readonly CancellationTokenSource _source = new();

    public StopSignal() => Token = _source.Token;

    /// <summary>Cancelled when the silo stops. Unlike its source's property, it can be read after disposal.</summary>
    public CancellationToken Token { get; }

    public Task CancelAsync() => _source.CancelAsync();

    public void Dispose() => _source.Dispose();
}
