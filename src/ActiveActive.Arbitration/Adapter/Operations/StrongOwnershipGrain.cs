using Orleans;
using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <summary>Reports ownership to gateways and operators, and creates the groups of a new installation.</summary>
[StatelessWorker(1), GrainType("aa.strong-ownership"), Reentrant]
internal sealed class StrongOwnershipGrain(IOwnership engine, IArbiter arbiter) : Grain, IStrongOwnershipGrain
{
    private static readonly TimeSpan CreatedWithin = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public Task<OwnershipSnapshot> GetAsync() => Task.FromResult(engine.Reports.Snapshot());

    /// <inheritdoc/>
    public async Task<int> CreateGroupsAsync(IReadOnlyList<SiteId> preferredSites)
    {
        SiteId[] near = [.. engine.Options.Sites.Where(site => site != engine.Options.FarSite)];
        if (preferredSites is not { Count: > 0 } || preferredSites.Except(near).Any())
            throw new InvalidRequestException(nameof(preferredSites), $"name one or more of the sites {string.Join(", ", near)}.");
        using var deadline = new CancellationTokenSource(CreatedWithin, engine.Clock);
        var stores = near.ToDictionary(
            site => site,
            site => (Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>)((
                groups, stop) => engine.Stores.PrepareAsync(site, groups, stop)));
        await new GroupCreation(arbiter, stores, preferredSites).RunAsync(engine.Groups, deadline.Token);
        return engine.Groups;
    }
}
