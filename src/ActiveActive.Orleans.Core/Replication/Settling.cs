using ActiveActive.Replication;

namespace ActiveActive.Silo;

/// <summary>Waits for this site's replicated writes to reach the others.</summary>
internal static class Settling
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    /// <returns>Whether all that were acknowledged before the call have arrived in time.</returns>
    public static Task<bool> WaitAsync(IGrainFactory grains, TimeProvider time, TimeSpan patience)
    {
        var now = time.GetUtcNow();
        return new Polling(time, patience, LookEvery).UntilAsync(
            async () => await grains.GetGrain<ISettledGrain>(0).GetAsync() is { } settled && settled.Until >= now, CancellationToken.None);
    }
}
