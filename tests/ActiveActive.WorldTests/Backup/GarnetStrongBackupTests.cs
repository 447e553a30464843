using ActiveActive.Client.Admin;
using ActiveActive.Operator.Ownership;
using ActiveActive.Protocol.Ownership;
using ActiveActive.WorldTests.Stores;

namespace ActiveActive.WorldTests.Backup;

/// <summary>On the local world's store.</summary>
public sealed class GarnetStrongBackupTests : StrongBackupConformance, IAsyncLifetime
{
    private readonly GarnetProcess _store = new();

    protected override string ConnectionString => _store.ConnectionString;

    public async ValueTask InitializeAsync() => await _store.StartAsync();

    public async ValueTask DisposeAsync() => await _store.DisposeAsync();

    /// <summary>The mark of format 2 is no part of the store's incarnation, neither in a report nor at the arbiter.</summary>
    [Fact]
    public async Task Operator_GroupInFormatTwo_ReportsATakeOverAndRepairs()
    {
        var (stop, b) = (TestContext.Current.CancellationToken, SiteId.Parse("b"));
        await using var group = await BackedUpGroup.CreateAsync(ConnectionString, isFormatTwo: true);
        await group.WriteAsync(group.Put(0, 1_000), group.Change(0));
        await group.TrimAsync(1);
        await using var own = await StoredGroupLogs.ConnectAsync(BackedUpGroup.Site, ConnectionString, group.Service, stop);
        await using var other = await StoredGroupLogs.ConnectAsync(b, ConnectionString, group.Service, stop);
        var register = new OwnershipRegister(group.Arbiter);
        var takeOver = new ForcedTakeOver(register, TimeSpan.Zero, TimeProvider.System);

        var needless = await Assert.ThrowsAsync<AdminException>(() => takeOver.LookAsync(BackedUpGroup.Id, own, stop));
        var cost = await takeOver.LookAsync(BackedUpGroup.Id, other, stop);
        var repaired = await new PowerLossRepair(register, own, other, TimeSpan.Zero, "repair", TimeProvider.System)
            .RunAsync("kim", "power loss", _ => { }, stop);

        Assert.Contains("nothing is lost", needless.Message, StringComparison.Ordinal);
        Assert.Equal((new InSyncMember(b, "a0"), new Epoch(1)), (cost.Store, cost.Fence));
        Assert.Equal([new InSyncMember(BackedUpGroup.Site, "a0"), new InSyncMember(b, "a0")], Assert.Single(repaired).OpenedFor);
    }
}
