namespace ActiveActive.Silo;

/// <summary>
/// Adds threads to the pool while long work occupies all of them (F4). Renewals, probes and the stores' answers wait in the pool's queue,
/// and the runtime adds only a thread or two a second.
/// </summary>
/// <remarks>Renewals stay on the pool on purpose: a silo that cannot run calls even so must lose its groups.</remarks>
internal sealed partial class StarvationGuard(ILogger<StarvationGuard> logger) : IHostedService, IDisposable
{
    public const int MaxThreads = 512;

    private const int LooksPerSecond = 4;

    /// <summary>A thread that ends more work items between two looks is not held up. More threads would not shorten that queue.</summary>
    private const int MaxItemsPerThread = 50;

    /// <summary>The pool is the process's, so of several silos only one guards it at a time.</summary>
    private static readonly Lock OnDuty = new();

    private readonly TaskCompletionSource _stopped = new();

    /// <summary>The threads that the pool should have; 0 if it gets through its queue within a second, or more would not help.</summary>
    /// <param name="threads">Those that are busy.</param>
    /// <param name="queued">The work items that were waiting both at this look and at the last.</param>
    /// <param name="completed">Those that have ended in between.</param>
    public static int ThreadsNeeded(int threads, long queued, long completed) =>
        queued > completed * LooksPerSecond && completed < (long)threads * MaxItemsPerThread
            ? (int)Math.Min(MaxThreads, threads + Math.Min(threads, queued))
            : 0;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        new Thread(Guard) { IsBackground = true, Name = "Starvation guard" }.UnsafeStart();
        return Task.CompletedTask;
    }

    /// <summary>The guard goes on until the host is disposed: grains save their state during the stop.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _stopped.TrySetResult();

    private static int MinThreads
    {
        get
        {
            ThreadPool.GetMinThreads(out var workers, out _);
            return workers;
        }

        set
        {
            ThreadPool.GetMinThreads(out _, out var ports);
            ThreadPool.SetMinThreads(value, ports);
        }
    }

    private void Guard()
    {
        while (!OnDuty.TryEnter())
            if (!WaitForNextLook()) return;
        try
        {
            using var looks = Look().GetEnumerator();
            while (looks.MoveNext())
                if (looks.Current > MinThreads) Relieve(looks);
        }
        finally
        {
            OnDuty.Exit();
        }
    }

    /// <summary>Raises the pool's minimum for as long as it starves, and two seconds more.</summary>
    private void Relieve(IEnumerator<int> looks)
    {
        var before = MinThreads;
        var raised = before;
        var calmLooks = 0;
        do
        {
            calmLooks = looks.Current == 0 ? calmLooks + 1 : 0;
            if (looks.Current <= raised) continue;
            MinThreads = looks.Current;
            raised = MinThreads;
        }
        while (calmLooks < 2 * LooksPerSecond && looks.MoveNext() && MinThreads == raised);

        // A minimum that the application has set meanwhile stays.
        if (MinThreads == raised) MinThreads = before;

        // On this thread, a logger that throws would end the process.
        if (raised > before) Task.Run(() => LogStarved(logger, raised)).Ignore();
    }

    /// <summary>Yields <see cref="ThreadsNeeded"/> at each look, until the silo has ended.</summary>
    private IEnumerable<int> Look()
    {
        var queuedBefore = 0L;
        var completedBefore = ThreadPool.CompletedWorkItemCount;
        while (WaitForNextLook())
        {
            ThreadPool.GetMaxThreads(out var allowed, out _);
            ThreadPool.GetAvailableThreads(out var available, out _);
            var queued = ThreadPool.PendingWorkItemCount;
            var completed = ThreadPool.CompletedWorkItemCount;
            yield return Math.Min(allowed, ThreadsNeeded(allowed - available, Math.Min(queued, queuedBefore), completed - completedBefore));
            queuedBefore = queued;
            completedBefore = completed;
        }
    }

    /// <summary>Blocks this thread, since a timer would need the pool.</summary>
    private bool WaitForNextLook() => !_stopped.Task.Wait(TimeSpan.FromSeconds(1) / LooksPerSecond);

    [LoggerMessage(1, LogLevel.Information, "Work that blocks or computes had taken all threads of the pool, which was given {Threads}")]
    private static partial void LogStarved(ILogger logger, int threads);
}
