using System.Collections.Concurrent;

namespace ActiveActive.Tests.Strong;

[Alias("test.ITickingGrain")]
public interface ITickingGrain : IGrainWithStringKey
{
    [Alias("Start")]
    Task StartAsync();
}

/// <summary>Counts with a timer of Orleans.</summary>
public sealed class TickingGrain([StrongState("ticks")] IStrongState<Tally> ticks, ISiteIdentity site) : Grain, ITickingGrain
{
    /// <summary>
    /// What happened, by key of the grain and site: the counts that the timer's writes came to, 0 for a refused one, and -1 for the end of
    /// the activation.
    /// </summary>
    public static ConcurrentQueue<(string Key, SiteId Site, long Count)> Log { get; } = [];

    public Task StartAsync()
    {
        this.RegisterGrainTimer(
            TickAsync, new GrainTimerCreationOptions(TimeSpan.Zero, TimeSpan.FromMilliseconds(10)) { Interleave = true, KeepAlive = true });
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        Note(-1);
        return Task.CompletedTask;
    }

    private async Task TickAsync(CancellationToken cancellationToken)
    {
        try
        {
            Note(await ticks.UpdateAsync(t => ++t.Value, cancellationToken: CancellationToken.None));
        }
        catch (ActiveActiveException)
        {
            Note(0);
        }
    }

    private void Note(long count) => Log.Enqueue((this.GetPrimaryKeyString(), site.Site, count));
}
