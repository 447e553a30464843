using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>One group, on the silo that holds it.</summary>
[StrongPlacement, GrainType("aa.strong-group"), Reentrant]
internal sealed class StrongGroupGrain(StrongStateRuntime runtime, ILogger<CopyComparison> logger)
    : Grain, IStrongGroupGrain, IGroupCopiesGrain
{
    private static readonly TimeSpan ComparisonStep = TimeSpan.FromSeconds(1);

    private GroupId Group => this.GetPrimaryKeyLong() is var key && key >= 0 && key < runtime.Groups
        ? new((int)key)
        : throw new InvalidRequestException("group", $"use 0 to {runtime.Groups - 1}.");

    /// <inheritdoc/>
    public Task<GroupOwnership> GetAsync()
    {
        RequireHeld();
        return Task.FromResult(runtime.Find(Group) ?? throw runtime.Engine.Locator.Refusal(Group));
    }

    /// <inheritdoc/>
    public async Task<GroupOwnership> HandOverAsync(SiteId to)
    {
        await runtime.HandOvers.HandOverAsync(RequireHeld(), to);
        DeactivateOnIdle();
        return runtime.Find(Group)!;
    }

    public Task<ComparedStep> CompareAsync(long after, bool repairs, SiteId keep) => RequireHeld() is { IsServing: true } held
        ? new CopyComparison(runtime.Engine, held, repairs, keep, logger).RunAsync(after, ComparisonStep)
        : throw runtime.Engine.Locator.Refusal(Group);

    private HeldGroup RequireHeld()
    {
        if (runtime.Engine.FindHeld(Group) is { } held) return held;
        var refusal = runtime.Engine.Locator.Redirect(Group);
        // Deactivating is not enough: cached addresses would reactivate it here.
        if (refusal is NotOwnerException owner && owner.OwnerSite == runtime.Engine.Site && owner.OwnerSilo != runtime.Engine.Silo)
            MigrateOnIdle();
        throw refusal;
    }
}
