using System.Collections.Concurrent;

namespace ActiveActive.Tests.Strong;

[Alias("test.IWarmGrain")]
public interface IWarmGrain : IGrainWithStringKey
{
    [Alias("Get")]
    Task<string> GetAsync();
}

/// <summary>Uses its state during activation and from a timer, as migrated grains do.</summary>
public sealed class WarmGrain([StrongState("warm")] IStrongState<Tally> state, ISiteIdentity site) : Grain, IWarmGrain
{
    private readonly TaskCompletionSource<long> _ticked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _cached = -1;
    private long _written = -1;

    /// <summary>The sites in which the application's code was activated, by key of the grain.</summary>
    public static ConcurrentQueue<(string Key, SiteId Site)> Activated { get; } = [];

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        Activated.Enqueue((this.GetPrimaryKeyString(), site.Site));
        _cached = state.Value.Value;
        _written = await state.UpdateAsync(s => s.Value += 10, cancellationToken: cancellationToken);
        if (this.GetPrimaryKeyString().EndsWith("-far", StringComparison.Ordinal))
            await GrainFactory.GetGrain<ITallyGrain>(this.GetPrimaryKeyString()).AddAsync(1, default);
        this.RegisterGrainTimer(
            async stop => _ticked.TrySetResult(await state.UpdateAsync(s => s.Value += 100, cancellationToken: stop)),
            new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan) { Interleave = true });
    }

    public async Task<string> GetAsync() =>
        $"cached {_cached}, written {_written}, ticked {await _ticked.Task}, now {await state.UpdateAsync(s => ++s.Value)}";
}
