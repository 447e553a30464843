namespace ActiveActive.Drills.Pacing;

/// <summary>Polls until the result is acceptable or a deadline passes. Every poll runs at least once.</summary>
/// <param name="time">The clock.</param>
/// <param name="within">The deadline, counted from now. All polls share it.</param>
/// <param name="pause">Between two attempts.</param>
/// <remarks>Thread-safe.</remarks>
internal sealed class Polling(TimeProvider time, TimeSpan within, TimeSpan pause)
{
    private readonly long _began = time.GetTimestamp();

    /// <summary>Time since it was created.</summary>
    public TimeSpan Elapsed => time.GetElapsedTime(_began);

    /// <summary>Returns the first acceptable result; after the deadline, the last one.</summary>
    public async Task<T> UntilAsync<T>(Func<Task<T>> ask, Func<T, bool> isRight, CancellationToken cancellationToken)
    {
        while (true)
        {
            var answer = await ask();
            if (isRight(answer) || Elapsed > within) return answer;
            await Task.Delay(pause, time, cancellationToken);
        }
    }

    /// <summary>Waits until <paramref name="missing"/> returns null.</summary>
    /// <returns>What was still missing at the deadline; null when nothing was.</returns>
    public Task<string?> WhileAsync(Func<Task<string?>> missing, CancellationToken cancellationToken) =>
        UntilAsync(missing, what => what is null, cancellationToken);
}
