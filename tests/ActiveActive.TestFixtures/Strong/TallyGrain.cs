using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Strong;

[Alias("test.ITallyGrain")]
public interface ITallyGrain : IGrainWithStringKey
{
    [Alias("Add")]
    Task<long> AddAsync(long amount, OperationId id);

    [Alias("Take")]
    Task<long> TakeAsync(long amount, OperationId id);

    [Alias("Get")]
    Task<long> GetAsync();

    [Alias("Token")]
    Task<FencingToken> TokenAsync();

    [Alias("Context")]
    Task<string?> ContextAsync(string name);

    [Alias("Wait")]
    Task WaitAsync(CancellationToken cancellationToken);

    /// <summary>Adds, waits for <see cref="TallyGrain.Gate"/>, and reads.</summary>
    [Alias("AddWaitRead")]
    Task<long> AddWaitReadAsync(long amount);

    /// <summary>Leaves a task behind that adds when <see cref="TallyGrain.Later"/> lets it.</summary>
    [Alias("AddLater")]
    Task AddLaterAsync(long amount);
}

/// <summary>A number that never goes below zero.</summary>
public sealed class TallyGrain([StrongState("tally")] IStrongState<Tally> tally) : Grain, ITallyGrain
{
    public Task<long> AddAsync(long amount, OperationId id) => tally.UpdateAsync(t => t.Value += amount, id);

    public Task<long> TakeAsync(long amount, OperationId id) => tally.ReplaceAsync(
        t => t.Value < amount ? throw new ConflictException($"{t.Value} left") : (new Tally { Value = t.Value - amount }, t.Value - amount),
        id);

    public Task<long> GetAsync() => Task.FromResult(tally.Value.Value);

    public Task<string?> ContextAsync(string name) => Task.FromResult(RequestContext.Get(name) as string);

    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        Waiting.TrySetResult();
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    /// <summary>Completes when <see cref="WaitAsync"/> runs.</summary>
    public static TaskCompletionSource Waiting { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<FencingToken> TokenAsync() => Task.FromResult(tally.Token);

    /// <summary>What a call waits for between a write and a read, by key of the grain.</summary>
    public static System.Collections.Concurrent.ConcurrentDictionary<string, (TaskCompletionSource Added,
        TaskCompletionSource Go)> Gate
    { get; } = new();

    public async Task<long> AddWaitReadAsync(long amount)
    {
        await tally.UpdateAsync(t => t.Value += amount);
        var (added, go) = Gate[this.GetPrimaryKeyString()];
        added.TrySetResult();
        await go.Task;
        return tally.Value.Value;
    }

    /// <summary>What a task that a call left behind waits for, and how it ended, by key of the grain.</summary>
    public static System.Collections.Concurrent.ConcurrentDictionary<string, (TaskCompletionSource Added,
        TaskCompletionSource Go)> Later
    { get; } = new();

    public Task AddLaterAsync(long amount)
    {
        _ = AddAsync();
        return Task.CompletedTask;

        async Task AddAsync()
        {
            var (added, go) = Later[this.GetPrimaryKeyString()];
            await go.Task;
            try
            {
                await tally.UpdateAsync(t => t.Value += amount);
                added.SetResult();
            }
            catch (Exception error)
            {
                added.SetException(error);
            }
        }
    }
}

public sealed class Tally
{
    public long Value { get; set; }
}
