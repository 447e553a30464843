using ActiveActive.Replication;

namespace ActiveActive.Silo;

/// <summary>Waits for this site's replicated writes to reach the others.</summary>
internal static class Settling
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    /// <returns>Whether all that were acknowledged before the call have arrived in time.</returns>
    public static async Task<bool> WaitAsync(IGrainFactory grains, TimeProvider time, TimeSpan patience)
    {
        var (now, began) = (time.GetUtcNow(), time.GetTimestamp());
        while (await grains.GetGrain<ISettledGrain>(0).GetAsync() is not { } settled || settled.Until < now)
        {
            if (time.GetElapsedTime(began) > patience) return false;
            await Task.Delay(LookEvery, time);
        }

        return true;
    }
}
