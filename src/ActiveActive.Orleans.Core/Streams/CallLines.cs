namespace ActiveActive.Silo.Streams;

/// <summary>Makes the calls of each key one after the other, in their callers' turns. Thread-safe.</summary>
internal sealed class CallLines<TKey> where TKey : notnull
{
    private const int MostWaiting = 100_000;

    private readonly Dictionary<TKey, (Task? Last, int Count)> _lines = [];

    /// <exception cref="OverloadedException">Too many are waiting.</exception>
    public async Task JoinAsync(TKey key, Func<Task> call)
    {
        var (done, before) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), default(Task));
        lock (_lines)
        {
            (before, var count) = _lines.GetValueOrDefault(key);
            if (count == MostWaiting) throw new OverloadedException($"{count} events are waiting for {key}.", TimeSpan.FromSeconds(1));
            _lines[key] = (done.Task, count + 1);
        }

        try
        {
            if (before is not null) await before;
            await call();
        }
        finally
        {
            lock (_lines)
                if (_lines.Remove(key, out var line) && line.Count > 1) _lines[key] = (line.Last, line.Count - 1);
            done.SetResult();
        }
    }
}
