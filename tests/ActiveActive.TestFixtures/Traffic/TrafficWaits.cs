using ActiveActive.Traffic;

namespace ActiveActive.Tests.Traffic;

internal static class TrafficWaits
{
    /// <summary>Waits until a snapshot of the traffic is as wanted.</summary>
    public static async Task<TrafficSnapshot> WaitForAsync(this ITrafficControl control, string phase, Func<TrafficSnapshot, bool> wanted)
    {
        var seen = new TaskCompletionSource<TrafficSnapshot>(TaskCreationOptions.RunContinuationsAsynchronously);
        void Look(TrafficSnapshot snapshot)
        {
            if (wanted(snapshot)) seen.TrySetResult(snapshot);
        }

        control.Changed += Look;
        Look(control.Snapshot);
        try
        {
            return await seen.Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException(
                $"{phase}: the sites are {string.Join(", ", control.Snapshot.Sites)}, the policy is {control.Policy}");
        }
        finally
        {
            control.Changed -= Look;
        }
    }
}
