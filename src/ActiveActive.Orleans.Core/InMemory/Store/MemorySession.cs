using ActiveActive.Store;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="IStoreSession"/>
/// <param name="store">The store.</param>
/// <param name="serviceId">Whose data.</param>
/// <param name="admission">Settles the incarnation of a run, or says why it is refused; null admits any.</param>
internal sealed class MemorySession(MemoryStore store, string serviceId, Func<int, Task<string?>>? admission) : IStoreSession
{
    private readonly SemaphoreSlim _admitting = new(1);
    private volatile int _run;
    private volatile bool _isDoubted;
    private volatile bool _isDisposed;
    private StoreStandings? _standings;
    private StoreWatch? _watch;

    public AdmittedServer Admitted => new($"{_run}", StoreDurability.PowerLoss, "power-loss", MayBePromoted: false, Refusal: null);

    private bool IsAdmitted => _run == store.Run && !_isDoubted;

    /// <summary>Admits the store now, not at the first call, and begins to watch it.</summary>
    public async Task<MemorySession> ConnectAsync(StoreStandings? standings, ILogger logger)
    {
        await RecognizeAsync(default).ConfigureAwait(false);
        (_standings, _watch) = (standings, standings?.Watch(() => WriteAsync(_ => true), logger));
        return this;
    }

    /// <param name="call">Runs alone. What it returns must not change with the data.</param>
    /// <param name="cancellationToken">Ends the wait, but not the call.</param>
    public async Task<T> ReadAsync<T>(Func<MemoryData, T> call, CancellationToken cancellationToken = default)
    {
        // What is left of a killed silo must not go on writing.
        if (_isDisposed) throw new StoreException(CallOutcome.NotApplied, "the connection to the store is closed.", new IOException());
        if (!IsAdmitted) await AdmitAsync(again: false).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await store.CallAsync(serviceId, _run, call).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="ReadAsync"/>
    public async Task<T> WriteAsync<T>(Func<MemoryData, T> call, CancellationToken cancellationToken = default)
    {
        var watch = _watch;
        watch?.Sent();
        try
        {
            var answer = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
            watch?.Answered();
            return answer;
        }
        catch (Exception error)
        {
            watch?.Failed(error);
            throw;
        }
    }

    public Task RecognizeAsync(CancellationToken cancellationToken) => ReadAsync(_ => true, cancellationToken);

    public Task ReadmitAsync(CancellationToken cancellationToken) => AdmitAsync(again: true).WaitAsync(cancellationToken);

    public Task RereadSettingsAsync(CancellationToken cancellationToken) => RecognizeAsync(cancellationToken);

    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return _watch is null ? ValueTask.CompletedTask : _standings!.EndAsync(_watch);
    }

    private async Task AdmitAsync(bool again)
    {
        await _admitting.WaitAsync().ConfigureAwait(false);
        try
        {
            if (IsAdmitted && !again) return;
            _isDoubted = true;
            var run = store.Run;
            if (admission is not null && await admission(run).ConfigureAwait(false) is { } refusal)
                throw new StoreException(CallOutcome.NotApplied, $"the store in memory is refused: {refusal}");
            (_run, _isDoubted) = (run, false);
        }
        finally
        {
            _admitting.Release();
        }
    }
}
