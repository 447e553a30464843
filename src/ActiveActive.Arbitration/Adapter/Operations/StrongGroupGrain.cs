using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>One group, on the silo that holds it.</summary>
[StrongPlacement, GrainType("aa.strong-group"), Reentrant]
internal sealed class StrongGroupGrain(IStateHost engine, GroupHandOvers handOvers, ILogger<CopyComparison> logger)
    : Grain, IStrongGroupGrain, IGroupCopiesGrain
{
    private static readonly TimeSpan ComparisonStep = TimeSpan.FromSeconds(1);

    private GroupId Group => this.GetPrimaryKeyLong() is var key && key >= 0 && key < engine.Groups
        ? new((int)key)
        : throw new InvalidRequestException("group", $"use 0 to {engine.Groups - 1}.");

    /// <inheritdoc/>
    public Task<GroupOwnership> GetAsync()
    {
        RequireHeld();
        return Task.FromResult(engine.Reports.Find(Group) ?? throw engine.Locator.Refusal(Group));
    }

    /// <inheritdoc/>
    public async Task<GroupOwnership> HandOverAsync(SiteId to)
    {
        await handOvers.HandOverAsync(RequireHeld(), to);
        DeactivateOnIdle();
        return engine.Reports.Find(Group)!;
    }

    public Task<ComparedStep> CompareAsync(long after, bool repairs, SiteId keep) => RequireHeld() is { IsServing: true } held
        ? new CopyComparison(engine, held, repairs, keep, logger).RunAsync(after, ComparisonStep)
        : throw engine.Locator.Refusal(Group);

    private HeldGroup RequireHeld()
    {
        if (engine.FindHeld(Group) is { } held) return held;
        var refusal = engine.Locator.Redirect(Group);
        if (refusal is not NotOwnerException owner || owner.OwnerSite != engine.Site || owner.OwnerSilo == engine.Silo) throw refusal;

        // Deactivating is not enough: cached addresses would reactivate it here.
        MigrateOnIdle();
        // Nothing has been done, so the caller may ask until this grain has arrived there.
        throw owner.BeforeCall();
    }
}
