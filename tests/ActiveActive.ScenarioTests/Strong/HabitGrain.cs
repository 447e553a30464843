using System.Collections.Concurrent;
using Orleans.Concurrency;

namespace ActiveActive.Tests.Strong;

[Alias("test.IHabitGrain")]
public interface IHabitGrain : IGrainWithStringKey
{
    [Alias("Fail")]
    Task FailAsync();

    [Alias("Uncoded")]
    Task<object> UncodedAsync();

    [OneWay, Alias("Fire")]
    Task FireAsync();

    [Alias("Slow")]
    Task<long> SlowAsync(string gate);

    [Alias("Wait")]
    Task<string> WaitAsync(string gate, GrainCancellationToken cancellation);

    [Alias("Text")]
    Task<string> TextAsync(int length, OperationId id);

    [Alias("Feed")]
    IAsyncEnumerable<string> FeedAsync(int count, CancellationToken cancellationToken = default);

    [Alias("Join")]
    Task JoinAsync(IHearing observer);

    [Alias("Say")]
    Task SayAsync(string text);
}

[Alias("test.IHearing")]
public interface IHearing : IGrainObserver
{
    [Alias("Hear")]
    Task HearAsync(string text);
}

[Alias("test.IHabitExtension")]
public interface IHabitExtension : IGrainExtension
{
    [Alias("Site")]
    Task<string> SiteAsync();
}

/// <summary>Does what grains of an ordinary Orleans application do.</summary>
public sealed class HabitGrain([StrongState("habit")] IStrongState<Tally> state, ISiteIdentity site) : Grain, IHabitGrain
{
    private readonly List<IHearing> _observers = [];

    /// <summary>Completes with the state after a one-way call, by key of the grain.</summary>
    public static ConcurrentDictionary<string, TaskCompletionSource<long>> Fired { get; } = new();

    /// <summary>What slow calls wait for, after signalling that they have started.</summary>
    public static ConcurrentDictionary<string, (TaskCompletionSource Begun, TaskCompletionSource Go)> Gates { get; } = new();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        ((IGrainBase)this).GrainContext.SetComponent<IHabitExtension>(new Extension(site));
        return Task.CompletedTask;
    }

    public Task FailAsync() => throw new PriceGoneException("no price");

    public Task<object> UncodedAsync() => Task.FromResult<object>(new PriceGone());

    public async Task FireAsync() => Fired[this.GetPrimaryKeyString()].TrySetResult(await state.UpdateAsync(s => ++s.Value));

    public async Task<long> SlowAsync(string gate)
    {
        var (begun, go) = Gates[gate];
        begun.TrySetResult();
        await go.Task;
        return await state.UpdateAsync(s => ++s.Value);
    }

    public async Task<string> WaitAsync(string gate, GrainCancellationToken cancellation)
    {
        var cancelled = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = cancellation.CancellationToken.Register(() => cancelled.TrySetResult("cancelled"));
        Gates[gate].Begun.TrySetResult();
        return await cancelled.Task;
    }

    public Task<string> TextAsync(int length, OperationId id) => state.UpdateAsync(s => new string((char)('a' + s.Value++), length), id);

    public async IAsyncEnumerable<string> FeedAsync(
        int count, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var i = 0; i < count; i++)
        {
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
            yield return $"{i}@{site.Site}";
        }
    }

    public Task JoinAsync(IHearing observer)
    {
        _observers.Add(observer);
        return Task.CompletedTask;
    }

    public Task SayAsync(string text) => Task.WhenAll(_observers.Select(o => o.HearAsync(text)));

    private sealed class Extension(ISiteIdentity site) : IHabitExtension
    {
        public Task<string> SiteAsync() => Task.FromResult(site.Site.Value);
    }
}

/// <summary>A typical application exception, without a codec.</summary>
public sealed class PriceGoneException(string message) : Exception(message);

/// <summary>A result nobody made a codec for.</summary>
public sealed class PriceGone;
