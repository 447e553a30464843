namespace ActiveActive;

/// <summary>Waits until a condition holds, where no event announces it. Each wait checks its condition at least once.</summary>
/// <param name="time">The clock.</param>
/// <param name="timeout">Counted from now, for all waits of this object. It may be <see cref="Timeout.InfiniteTimeSpan"/>.</param>
/// <param name="interval">Between two checks.</param>
/// <remarks>Thread-safe. The checks run on the caller's scheduler, so a grain's condition may read its fields.</remarks>
internal sealed class Polling(TimeProvider time, TimeSpan timeout, TimeSpan interval)
{
    private readonly long _began = time.GetTimestamp();

    /// <summary>A polling that only its condition or its cancellation ends.</summary>
    public Polling(TimeProvider time, TimeSpan interval)
        : this(time, Timeout.InfiniteTimeSpan, interval)
    {
    }

    /// <summary>Time since it was created.</summary>
    public TimeSpan Elapsed => time.GetElapsedTime(_began);

    /// <summary>Returns the first acceptable result; after the timeout, the last one.</summary>
    public async Task<T> UntilAsync<T>(Func<Task<T>> ask, Func<T, bool> isAcceptable, CancellationToken cancellationToken)
    {
        while (true)
        {
            var answer = await ask().ConfigureAwait(true);
            if (isAcceptable(answer) || (timeout != Timeout.InfiniteTimeSpan && Elapsed >= timeout)) return answer;
            await Task.Delay(interval, time, cancellationToken).ConfigureAwait(true);
        }
    }

    /// <returns>Whether the condition held before the timeout.</returns>
    public Task<bool> UntilAsync(Func<Task<bool>> holds, CancellationToken cancellationToken) =>
        UntilAsync(holds, held => held, cancellationToken);

    /// <returns>Whether the condition held before the timeout.</returns>
    public Task<bool> UntilAsync(Func<bool> holds, CancellationToken cancellationToken) =>
        UntilAsync(() => Task.FromResult(holds()), cancellationToken);

    /// <summary>Waits until <paramref name="missing"/> returns null.</summary>
    /// <returns>What was still missing at the timeout; null when nothing was.</returns>
    public Task<string?> WhileAsync(Func<Task<string?>> missing, CancellationToken cancellationToken) =>
        UntilAsync(missing, what => what is null, cancellationToken);
}
