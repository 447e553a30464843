using Orleans;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>One group, on the silo that holds it.</summary>
[StrongPlacement, GrainType("aa.strong-group"), Reentrant]
internal sealed class StrongGroupGrain(StrongStateRuntime runtime) : Grain, IStrongGroupGrain
{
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
        var held = RequireHeld();
        if (!await TryHandOverAsync(to))
            throw new ConflictException(
                $"group {Group} cannot go to site {to} now: it is not served here, the site's store is not in its in-sync set, or no "
                + $"live silo is known there.");
        while (!held.IsClosed)
        {
            var changed = held.Changed;
            if (held.IsClosed) break;
            if (runtime.Engine.Serves(held))
                throw new ConflictException($"group {Group} was kept: the target silo or its store became unavailable.");
            try
            {
                await changed.WaitAsync(runtime.Engine.Options.HandOverTimeout, runtime.Engine.Clock);
            }
            catch (TimeoutException)
            {
                throw new OutcomeUnknownException(
                    $"group {Group} stopped serving but has not reached site {to} after {runtime.Engine.Options.HandOverTimeout}: its "
                    + "writes in flight have not finished, or the arbiter does not answer.");
            }
        }

        DeactivateOnIdle();
        return held.Reason == Protocol.Ownership.CloseReason.HandedOver
            ? runtime.Find(Group)!
            : throw new OutcomeUnknownException($"the hold of group {Group} ended during the handover: {held.Reason}.");
    }

    /// <summary>Checks the arbiter for a silo that has just joined before reporting that there is none.</summary>
    private async Task<bool> TryHandOverAsync(SiteId to)
    {
        if (runtime.Engine.HandOver(Group, to)) return true;
        await runtime.Engine.Locator.RefreshAsync();
        return runtime.Engine.HandOver(Group, to);
    }

    private HeldGroup RequireHeld()
    {
        if (runtime.Engine.FindHeld(Group) is { } held) return held;
        var refusal = runtime.Engine.Locator.Refusal(Group);
        // Deactivating is not enough: cached addresses would reactivate it here.
        if (refusal is NotOwnerException owner && owner.OwnerSite == runtime.Engine.Site && owner.OwnerSilo != runtime.Engine.Silo)
            MigrateOnIdle();
        throw refusal;
    }
}
