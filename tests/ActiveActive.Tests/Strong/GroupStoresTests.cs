using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Strong;

/// <summary>G3 for strong state: how a returning store gets a group's log and cells over the site link.</summary>
public sealed class GroupStoresTests
{
    private const int Writes = 40;
    private static readonly GroupId Group = new(1);
    private static readonly VolatileStrongStore Own = new(StrongWorld.A);
    private static readonly VolatileStrongStore Joining = new(StrongWorld.B);

    /// <summary>The log of a busy group is longer than a call of the link may be.</summary>
    [Fact]
    public async Task Install_LogIsLargerThanACall_ArrivesWhole()
    {
        var (own, joining) = ((await Own.PrepareAsync([Group], default))!, (await Joining.PrepareAsync([Group], default))!);
        await ExecuteAsync(Own, StoreRequestKind.Fence, r => r with { StoreIncarnation = own });
        await ExecuteAsync(Own, StoreRequestKind.Append, r => Append(r, own, 0, Writes, committed: Writes - 2));
        await ExecuteAsync(Joining, StoreRequestKind.BeginJoin, r => r with { Attempt = 1 });
        await ExecuteAsync(Own, StoreRequestKind.Append, r => Append(r, own, Writes, Writes, committed: Writes));
        await ExecuteAsync(Joining, StoreRequestKind.Append, r => Append(r, joining, Writes, Writes, committed: Writes));
        var stores = new GroupStores(Own, StrongWorld.A, new LinkToStore(Joining), TimeSpan.FromSeconds(1));
        var install = Request(StoreRequestKind.Install) with
        { StoreIncarnation = joining, SourceIncarnation = own, Attempt = 1, After = Writes };

        var reply = await stores.InstallAsync(
            StrongWorld.B, Group, install, LastResort.Limit, () => true, TestContext.Current.CancellationToken);

        Assert.Equal((LogStatus.Accepted, 2 * Writes), (reply!.Status, reply.Confirmed));
        await ExecuteAsync(Joining, StoreRequestKind.Append, r => Append(r, joining, 2 * Writes, 0, committed: 2 * Writes));
        await ExecuteAsync(Joining, StoreRequestKind.Trim, r => r with { StoreIncarnation = joining, Trim = 2 * Writes });
        for (var i = 0; i < Writes; i++)
        {
            var cell = await Joining.ReadCellAsync(Group, new(joining, new(1), "n"), $"cell-{i}", default);
            Assert.Equal((Writes + i + 1, $"{Writes + i + 1}"), (cell!.Place, Encoding.ASCII.GetString(cell.State.Span).TrimEnd()));
        }
    }

    /// <summary>Data read for an abandoned attempt may be ahead of what the other store has received.</summary>
    [Fact]
    public async Task Install_AttemptIsOver_InstallsNothing()
    {
        var (own, joining) = ((await Own.PrepareAsync([new(2)], default))!, (await Joining.PrepareAsync([new(2)], default))!);
        var group = new GroupId(2);
        await Own.ExecuteAsync(group, Request(StoreRequestKind.Fence) with { StoreIncarnation = own }, default);
        await Own.ExecuteAsync(group, Append(Request(StoreRequestKind.Append), own, 0, 3, committed: 3), default);
        await Own.ExecuteAsync(group, Request(StoreRequestKind.Trim) with { StoreIncarnation = own, Trim = 3 }, default);
        await Joining.ExecuteAsync(group, Request(StoreRequestKind.BeginJoin) with { Attempt = 1 }, default);
        var stores = new GroupStores(Own, StrongWorld.A, new LinkToStore(Joining), TimeSpan.FromSeconds(1));
        var install = Request(StoreRequestKind.Install) with
        { StoreIncarnation = joining, SourceIncarnation = own, Attempt = 1, After = 3 };

        Assert.Null(await stores.InstallAsync(
            StrongWorld.B, group, install, LastResort.Limit, () => false, TestContext.Current.CancellationToken));
        Assert.Equal(0, Joining.Log(group).Last);
    }

    private static StoreRequest Request(StoreRequestKind kind) => new(1, kind, new(1), "n");

    private static StoreRequest Append(StoreRequest request, string life, long after, int count, long committed) => request with
    {
        StoreIncarnation = life,
        After = after,
        Committed = committed,
        Trim = committed,
        Entries = [.. Enumerable.Range(0, count).Select(i => new LogEntry(
            new(1), after + i + 1, default, StrongStoreConformance.Body($"cell-{i}", $"{after + i + 1}".PadRight(64 << 10), [], [])))],
    };

    private static async Task ExecuteAsync(VolatileStrongStore store, StoreRequestKind kind, Func<StoreRequest, StoreRequest> with) =>
        Assert.Equal(LogStatus.Accepted,
            (await store.ExecuteAsync(Group, with(Request(kind)), TestContext.Current.CancellationToken)).Status);
}
