using ActiveActive.Arbitration;
using ActiveActive.Conformance;
using ActiveActive.Drills.Verify;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Strong;

internal static class Copies
{
    /// <summary>What <c>client verify</c> or <c>repair</c> does, without a gateway.</summary>
    public static Task<StrongResult> CompareAsync(IReadOnlyList<TestSite> sites, bool repairs = false, SiteId keep = default)
    {
        var ownership = sites[0].Services.GetRequiredService<IGroupOwnership>();
        return new StrongVerifier(StepAsync, TimeProvider.System)
            .RunAsync(Enumerable.Range(0, ownership.Groups), LastResort.Limit, _ => { }, default);

        Task<ComparedStep> StepAsync(int group, long after, CancellationToken stop) =>
            (sites.FirstOrDefault(site => site.Id == ownership.Find(new(group))?.OwnerSite) ?? sites[0])
                .Grains.GetGrain<IGroupCopiesGrain>(group).CompareAsync(after, repairs, keep);
    }
}
