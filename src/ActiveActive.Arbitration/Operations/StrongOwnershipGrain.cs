using Orleans;
using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <summary>Reports ownership to gateways and operators, and creates the groups of a new installation.</summary>
[StatelessWorker(1), GrainType("aa.strong-ownership"), Reentrant]
internal sealed class StrongOwnershipGrain(StrongStateRuntime runtime, IArbiter arbiter) : Grain, IStrongOwnershipGrain
{
    private static readonly TimeSpan CreatedWithin = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public Task<OwnershipSnapshot> GetAsync() => Task.FromResult(runtime.Snapshot());

    /// <inheritdoc/>
    public async Task<int> CreateGroupsAsync(IReadOnlyList<SiteId> preferredSites)
    {
        if (preferredSites is not { Count: > 0 } || preferredSites.Except(runtime.Engine.Options.Sites).Any())
            throw new InvalidRequestException(
                nameof(preferredSites), $"name one or more of the sites {string.Join(", ", runtime.Engine.Options.Sites)}.");
        using var deadline = new CancellationTokenSource(CreatedWithin, runtime.Engine.Clock);
        var stores = runtime.Engine.Options.Sites.ToDictionary(
            site => site,
            site => (Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>)((
                groups, stop) => runtime.Engine.Stores.PrepareAsync(site, groups, stop)));
        await new GroupCreation(arbiter, stores, preferredSites).RunAsync(runtime.Groups, deadline.Token);
        return runtime.Groups;
    }
}
