namespace ActiveActive.Gateway.Admin;

/// <summary>
/// A result that costs calls to every site, polled by each open console every second: computed at most once per <see cref="MaxAge"/>, for
/// all viewers.
/// </summary>
/// <param name="time">The clock.</param>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class SharedAnswer<T>(TimeProvider time)
{
    /// <summary>How long a result is reused.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private Task<Dated>? _newest;

    /// <summary>A recent result, the one being computed, or a new one.</summary>
    /// <param name="workOut">Computes it, in bounded time: it continues even if the first caller leaves.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<T> GetAsync(Func<Task<T>> workOut, CancellationToken cancellationToken)
    {
        Task<Dated> answer;
        lock (_lock)
        {
            if (_newest is null || IsOver(_newest)) _newest = WorkOutAsync(workOut);
            answer = _newest;
        }

        return (await answer.WaitAsync(cancellationToken)).Answer;
    }

    /// <summary>Invalidates the cache: later callers get a result whose computation began after this.</summary>
    public void Outdate()
    {
        lock (_lock) _newest = null;
    }

    private bool IsOver(Task<Dated> answer) =>
        answer.IsCompleted && !(answer.IsCompletedSuccessfully && time.GetElapsedTime(answer.Result.At) < MaxAge);

    private async Task<Dated> WorkOutAsync(Func<Task<T>> workOut) => new(await workOut(), time.GetTimestamp());

    private readonly record struct Dated(T Answer, long At);
}
