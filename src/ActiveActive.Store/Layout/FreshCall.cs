namespace ActiveActive.Store;

/// <summary>Gives each caller the result of a call that began after it asked. Callers share calls. Thread-safe.</summary>
internal sealed class FreshCall<T>(Func<Task<T>> call)
{
    private readonly Lock _gate = new();
    private Task _latest = Task.CompletedTask;
    private Task<T>? _waiting;

    public Task<T> RunAsync()
    {
        lock (_gate)
        {
            if (_waiting is not null) return _waiting;
            var before = _latest;
            // Not on the caller's scheduler: a grain that blocks must not hold up the others.
            _latest = _waiting = Task.Run(() => RunAfterAsync(before));
            return _waiting;
        }
    }

    private async Task<T> RunAfterAsync(Task before)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate) _waiting = null;
        return await call().ConfigureAwait(false);
    }
}
