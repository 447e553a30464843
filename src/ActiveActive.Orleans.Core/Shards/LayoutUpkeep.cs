using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Silo;

/// <summary>What a silo with several stores does in the background: it renews its leases, follows the arbiter, and spreads.</summary>
internal sealed partial class LayoutUpkeep(
    IServiceProvider services, LayoutRecord record, IArbiter arbiter, ShardedStrongStore strong, SiloSettings settings, TimeProvider time,
    ILogger<LayoutUpkeep> logger) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan Period = ShardLeases.Duration / 3;

    /// <summary>Of appends, for a backup.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(300);

    private readonly CancellationTokenSource _stopping = new();

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe<LayoutUpkeep>(ServiceLifecycleStage.Active, _ => StartAsync(), _ => _stopping.CancelAsync());

    /// <summary>A silo that is killed skips its lifecycle.</summary>
    public void Dispose() => _stopping.Cancel();

    private Task StartAsync()
    {
        var (store, spreader) = (services.GetRequiredService<StoreConnection>().Store, services.GetRequiredService<StoreSpreader>());
        var leases = store.Stores.Leases!;
        foreach (var shard in store.Stores.Shards) Repeat($"the lease of store {shard.Number}", _ => leases.RenewAsync(shard.Number));
        Repeat("the layout", _ => leases.FollowArbiterAsync());
        Repeat("the arbiter's changes", stop => ObserveAsync(leases, stop));
        Repeat("the spreading", stop => spreader.SpreadAsync(store, stop));
        return Task.CompletedTask;
    }

    private void Repeat(string what, Func<CancellationToken, Task> work) => Task.Run(async () =>
    {
        for (var stop = _stopping.Token; ; await Task.Delay(Period, time, stop))
        {
            try
            {
                await work(stop);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                LogFailed(error is ActiveActiveException ? LogLevel.Debug : LogLevel.Error, what, error);
            }
        }
    }).Ignore();

    private async Task ObserveAsync(ShardLeases leases, CancellationToken cancellationToken)
    {
        var known = await record.ReadPauseAsync();
        // The other sites' holders must not take the pause for silence.
        var pause = TimeSpan.FromTicks(Math.Min(LongestPause.Ticks, settings.Strong.PeerSilence.Ticks / 3));
        await foreach (var _ in arbiter.ObserveAsync(record.Prefix, cancellationToken))
        {
            var asked = await record.ReadPauseAsync();
            if (asked == known) await leases.FollowArbiterAsync();
            else strong.PauseUntil(Task.Delay(pause, time, CancellationToken.None));
            known = asked;
        }
    }

    [LoggerMessage(EventId = 1, Message = "{What} could not be kept up, and is tried again")]
    private partial void LogFailed(LogLevel level, string what, Exception error);
}
