using Orleans.Core.Internal;

namespace ActiveActive.Tests;

internal static class Activations
{
    /// <summary>
    /// Deactivates a grain, so that the next call reads the store. Orleans' idle collection would skip a grain that has just answered.
    /// </summary>
    public static Task EndActivationAsync(this IAddressable grain) =>
        grain.AsReference<IGrainManagementExtension>().DeactivateOnIdle().AsTask().WaitAsync(LastResort.Limit);
}
