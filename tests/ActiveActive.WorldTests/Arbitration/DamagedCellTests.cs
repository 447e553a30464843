using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Strong;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.WorldTests.Arbitration;

/// <summary>
/// S2: strong state damaged in one store is intact in the others of the set, and the failing call says how to recover it.
/// </summary>
public sealed class DamagedCellTests
{
    [Fact]
    public async Task Call_StateIsDamagedInTheOwnersStore_IsNotAppliedAndNamesTheSiteThatHasIt()
    {
        var damaged = new DamagedStore(new VolatileStrongStore(A));
        var whole = new VolatileStrongStore(B);
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, silosAtB: 1, stores: (site, _) => site == A ? damaged : whole);
        var key = world.KeyAt("a-1");
        var group = world.GroupOf(key);
        await GrainOf(world["a-1"], key).AddAsync(5, default).WaitAsync(Limit);
        await MoveAsync(B);

        damaged.IsDamaged = true;
        await MoveAsync(A);
        var refused = await Assert.ThrowsAnyAsync<ActiveActiveException>(
            () => GrainOf(world["a-1"], key).AddAsync(1, default).WaitAsync(Limit));

        Assert.Equal(CallOutcome.NotApplied, refused.Outcome);
        Assert.Contains($"activeactive ownership move b --group {group.Value}", refused.Message, StringComparison.Ordinal);
        await MoveAsync(B);
        Assert.Equal(5, await GrainOf(world["b-1"], key).GetAsync().WaitAsync(Limit));

        Task MoveAsync(SiteId to) => world.UntilAsync($"site {to} serves the group", () =>
        {
            var server = world.ServerOf(group);
            if (server is not null && server.Site != to) server.Engine.HandOver(group, to);
            return server?.Site == to;
        });
    }

    /// <summary>Answers cells that are no state any more.</summary>
    private sealed class DamagedStore(IStrongStore store) : IStrongStore
    {
        public volatile bool IsDamaged;

        public async Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken)
        {
            var cell = await store.ReadCellAsync(group, holder, name, cancellationToken);
            return IsDamaged && cell is not null ? cell with { Place = long.MaxValue, State = new byte[] { 1, 0, 1, 7 } } : cell;
        }

        public Task<string> ProbeAsync(string silo, CancellationToken cancellationToken) => store.ProbeAsync(silo, cancellationToken);

        public Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, CancellationToken cancellationToken) =>
            store.ExecuteAsync(group, request, cancellationToken);

        public Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken) =>
            store.ReadCellsAsync(group, holder, from, cancellationToken);

        public Task<bool> ReceiveCellsAsync(
            GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken) =>
            store.ReceiveCellsAsync(group, holder, attempt, cells, cancellationToken);

        public Task<string?> PrepareAsync(IReadOnlyList<GroupId> groups, CancellationToken cancellationToken) =>
            store.PrepareAsync(groups, cancellationToken);
    }
}
