namespace ActiveActive;

/// <summary>Runs background work at an interval, on <see cref="SharedTicks"/>. Runs never overlap; missed ones are dropped.</summary>
/// <param name="interval">Between the starts of two runs. The first tick comes within one interval.</param>
/// <param name="time">The clock.</param>
/// <remarks>The work runs on the thread pool, so it must not touch a grain's fields.</remarks>
internal sealed class Periodic(TimeSpan interval, TimeProvider time)
{
    /// <summary>Whether the work also runs before the first tick.</summary>
    public bool RunsAtOnce { get; init; }

    /// <summary>Gets each failure of the work, which runs again at the next tick. Without it, a failure ends the runs.</summary>
    public Action<Exception>? OnError { get; init; }

    /// <summary>Runs the work until <paramref name="stop"/> is cancelled, and then ends without an error.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> work, CancellationToken stop)
    {
        using var timer = SharedTicks.Every(interval, time);
        try
        {
            if (RunsAtOnce) await RunOnceAsync(work, stop).ConfigureAwait(false);
            while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false)) await RunOnceAsync(work, stop).ConfigureAwait(false);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // The stop is the normal end, also if it makes the work fail with something other than a cancellation.
        }
    }

    /// <inheritdoc cref="RunAsync(Func{CancellationToken, Task}, CancellationToken)"/>
    public Task RunAsync(Action work, CancellationToken stop) => RunAsync(
        _ =>
        {
            work();
            return Task.CompletedTask;
        },
        stop);

    private async Task RunOnceAsync(Func<CancellationToken, Task> work, CancellationToken stop)
    {
        try
        {
            await work(stop).ConfigureAwait(false);
        }
        catch (Exception error) when (OnError is not null && !stop.IsCancellationRequested)
        {
            OnError(error);
        }
    }
}
