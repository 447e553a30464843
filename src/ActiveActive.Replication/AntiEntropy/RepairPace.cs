using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>What one silo's comparisons share: concurrency slots, and the budget of grains and bytes. Thread-safe.</summary>
internal sealed class RepairPace(int atOnce, int grainsPerSecond, long bytesPerSecond, TimeProvider time) : IDisposable
{
    private const int ComparedPerExchanged = 16;

    /// <summary>Reading one state costs as much as this many comparisons.</summary>
    private const int ComparedPerRead = 4;

    /// <summary>Shorter waits are carried over to the next one.</summary>
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(10);

    private readonly SemaphoreSlim _places = new(atOnce, atOnce);
    private readonly RepairBudget _budget = new(grainsPerSecond, bytesPerSecond);
    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();

    public Task EnterAsync(CancellationToken cancellationToken) => _places.WaitAsync(cancellationToken);

    public void Leave() => _places.Release();

    /// <summary>Waits long enough to pay for the work done.</summary>
    public Task SpendAsync(int compared, int exchanged, long bytes, CancellationToken cancellationToken)
    {
        TimeSpan wait;
        lock (_gate) wait = _budget.Spend(exchanged + compared / ComparedPerExchanged, bytes, time.GetElapsedTime(_start));
        return wait >= ShortestWait ? Task.Delay(wait, time, cancellationToken) : Task.CompletedTask;
    }

    /// <summary>Waits to pay for states that were read and not sent.</summary>
    public Task SpendReadsAsync(int states, CancellationToken cancellationToken) =>
        SpendAsync(ComparedPerRead * states, 0, 0, cancellationToken);

    public void Dispose() => _places.Dispose();
}
