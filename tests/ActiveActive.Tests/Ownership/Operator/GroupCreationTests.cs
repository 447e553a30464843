using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership.Operator;

/// <summary>S2: the initial group records match the stores.</summary>
public sealed class GroupCreationTests : OperatorTests
{
    private readonly HashSet<GroupId> _written = [];
    private readonly System.Collections.Concurrent.ConcurrentBag<GroupId> _prepared = [];

    private GroupCreation Creation => new(Arbiter, new Dictionary<SiteId, Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>>
    {
        [A] = (groups, _) => Task.FromResult<string?>("a0"),
        [B] = (groups, _) =>
        {
            foreach (var group in groups) _prepared.Add(group);
            return Task.FromResult(groups.Any(_written.Contains) ? null : "b0");
        },
    });

    [Fact]
    public async Task Create_NewInstallation_RecordsBothStoresAndSpreadsThePreferredSites()
    {
        Assert.Equal(70, await Creation.RunAsync(70, Stop));

        var groups = await Register.GroupsAsync(Stop);
        Assert.Equal(Enumerable.Range(0, 70), groups.Select(g => g.Group.Value));
        Assert.All(groups, g => Assert.Equal((0L, null, 1L), (g.Record.Epoch.Value, g.Record.Holder, g.Record.InSyncVersion)));
        Assert.All(groups, g => Assert.Equal([StoreA.Member, StoreB.Member], g.Record.InSync));
        Assert.Equal(35, groups.Count(g => g.Record.PreferredSite == A));
        Assert.Equal(70, _prepared.Distinct().Count());
    }

    [Fact]
    public async Task Create_Again_ChangesNothingAndTouchesNoStore()
    {
        await Creation.RunAsync(70, Stop);
        await HoldAsync(new GroupId(3), 5, StoreA.Member);
        _prepared.Clear();

        Assert.Equal(0, await Creation.RunAsync(70, Stop));

        Assert.Empty(_prepared);
        Assert.Equal(Holder, (await RecordAsync(new GroupId(3))).Holder);
    }

    [Fact]
    public async Task Create_AStoreHasBeenWrittenTo_IsRefusedAndSaysWhatThatMeans()
    {
        _written.Add(new GroupId(69));

        await RefusedAsync(() => Creation.RunAsync(70, Stop), "an arbiter that lost its memory, not a new installation");

        Assert.Empty(await Register.GroupsAsync(Stop));
    }

    [Fact]
    public async Task Create_AnotherNumber_IsRefusedEvenAfterAnUnfinishedCreation()
    {
        _written.Add(new GroupId(0)); // the first portion, which comes last
        await RefusedAsync(() => Creation.RunAsync(70, Stop), "lost its memory");
        Assert.NotEmpty(await Register.GroupsAsync(Stop));

        await RefusedAsync(() => Creation.RunAsync(64, Stop), "there are 70 groups, not 64");

        _written.Clear();
        await Creation.RunAsync(70, Stop);
        Assert.Equal(70, (await Register.GroupsAsync(Stop)).Count);
    }

    [Theory]
    [InlineData(ArbiterFault.LoseAnswer)]
    [InlineData(ArbiterFault.LoseRequest)]
    [InlineData(ArbiterFault.Refuse)]
    public async Task Create_EveryOtherCommitSuffersAFault_CreatesEachOnce(ArbiterFault fault)
    {
        var commits = 0;
        Arbiter.OnCall = transaction => transaction is not null && ++commits % 2 == 1 ? fault : ArbiterFault.None;

        await Creation.RunAsync(70, Stop);

        var groups = await Register.GroupsAsync(Stop);
        Assert.Equal(70, groups.Count);
        Assert.All(groups, g => Assert.Equal(1, g.Record.InSyncVersion));
    }

    [Fact]
    public async Task Create_TwoAtOnce_BothEndWellAndEachGroupIsCreatedOnce()
    {
        await Task.WhenAll(Task.Run(() => Creation.RunAsync(70, Stop)), Task.Run(() => Creation.RunAsync(70, Stop)));

        Assert.Equal(70, (await Register.GroupsAsync(Stop)).Count);
    }
}
