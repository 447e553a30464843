using ActiveActive.Arbitration;
using ActiveActive.Operator.Ownership;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership.Operator;

public sealed class PowerLossRepairTests : OperatorTests
{
    private static readonly GroupId Equal = new(1);
    private static readonly GroupId Behind = new(2);
    private static readonly GroupId Split = new(3);
    private static readonly GroupId Lost = new(4);

    /// <summary>
    /// The embedded arbiter's known limit: it forgot that the group moved from A to B, and B has acknowledged writes alone since.
    /// </summary>
    [Fact]
    public async Task Repair_ArbiterForgotATakeOver_OpensForTheStoreThatHasEverythingUnderAnEpochAboveEveryFence()
    {
        await HoldAsync(Behind, 4, StoreA.Member, StoreB.Member);
        StoreA.Write(Behind, 4, "ab");
        StoreB.Write(Behind, 4, "ab");
        StoreB.Write(Behind, 5, "cd", after: 2);

        var repaired = Assert.Single(await RepairAsync());

        var record = await RecordAsync(Behind);
        Assert.Equal(LogDifference.SecondHasMore, repaired.Difference);
        Assert.Equal((1005, null), (record.Epoch.Value, record.Holder));
        Assert.Equal([StoreB.Member], record.InSync);
        Assert.All([StoreA, StoreB], s => Assert.Equal(1005, s[Behind].FenceEpoch.Value));
        Assert.True(OwnershipRecords.DecodeSession((await EntryAsync(OwnershipKeys.Session(A, "a-1"))).Value.Span).IsTombstone);
        Assert.Equal(4, OwnershipRecords.DecodeNote(
            (await EntryAsync(OwnershipKeys.Audit(Behind, new Epoch(1005)))).Value.Span)!.Before.Epoch.Value);
    }

    [Fact]
    public async Task Repair_SeveralGroups_OpensWhatCanBeToldAndLeavesTheRestClosed()
    {
        foreach (var group in new[] { Equal, Split, Lost }) await HoldAsync(group, 4, StoreA.Member, StoreB.Member);
        StoreA.Write(Equal, 4, "ab");
        StoreB.Write(Equal, 4, "ab");
        StoreA.Write(Split, 4, "ax");
        StoreB.Write(Split, 5, "ay");
        StoreA.Write(Lost, 4, "ab");

        var repaired = await RepairAsync();

        Assert.Equal([LogDifference.None, LogDifference.Diverged, LogDifference.Unclear], repaired.Select(r => r.Difference));
        Assert.Equal([StoreA.Member, StoreB.Member], (await RecordAsync(Equal)).InSync);
        foreach (var group in new[] { Split, Lost }) Assert.True(OwnershipRepair.IsClosed(await RecordAsync(group)));
        Assert.Contains("site b has no log", repaired[2].Detail, StringComparison.Ordinal);
    }

    /// <summary>A group that stayed closed is what a forced take-over is for.</summary>
    [Fact]
    public async Task Repair_ThenForcedTakeOverOfAClosedGroup_OpensItForTheChosenStore()
    {
        await HoldAsync(Split, 4, StoreA.Member, StoreB.Member);
        StoreA.Write(Split, 4, "ax");
        StoreB.Write(Split, 5, "ay");
        var closed = Assert.Single(await RepairAsync());
        var force = new ForcedTakeOver(Register, LeaseSpan, Time);

        var epoch = await PassAsync(
            force.DoAsync(await force.LookAsync(Split, StoreB, Stop), closed.Epoch, "kim", "b has the later orders", Stop));

        Assert.Equal([StoreB.Member], (await RecordAsync(Split)).InSync);
        Assert.True(epoch > StoreB[Split].FenceEpoch);
    }

    [Fact]
    public async Task Repair_WaitsForTheLastLeaseBeforeItReadsALog()
    {
        await HoldAsync(Equal, 4, StoreA.Member, StoreB.Member);
        StoreA.Write(Equal, 4, "ab");
        StoreB.Write(Equal, 4, "ab");
        var began = Time.GetTimestamp();
        TimeSpan? fencedAfter = null;
        StoreA.OnFence = _ => fencedAfter ??= Time.GetElapsedTime(began);

        await RepairAsync();

        Assert.True(fencedAfter >= LeaseSpan, $"fenced after {fencedAfter}");
    }

    /// <summary>S3: both stores refuse a stale holder, so nothing is appended after the comparison.</summary>
    [Fact]
    public async Task Repair_OldHolderWritesLater_IsRefusedByBothStores()
    {
        await HoldAsync(Equal, 4, StoreA.Member, StoreB.Member);
        StoreA.Write(Equal, 4, "ab");
        StoreB.Write(Equal, 4, "ab");
        await RepairAsync();

        foreach (var store in new[] { StoreA, StoreB })
            Assert.Equal(LogStatus.LowerEpoch, store[Equal].Append(store.Member.StoreIncarnation, new Epoch(4), "n4", 2, [], 2, 0).Status);
    }

    [Fact]
    public async Task Repair_AnswersAreLost_DoesEachStepAgainAndEndsTheSame()
    {
        await HoldAsync(Behind, 4, StoreA.Member, StoreB.Member);
        StoreA.Write(Behind, 4, "abc");
        StoreB.Write(Behind, 4, "ab");
        var commits = 0;
        Arbiter.OnCall = transaction => transaction is not null && ++commits % 2 == 1 ? ArbiterFault.LoseAnswer : ArbiterFault.None;

        Assert.Equal(LogDifference.FirstHasMore, Assert.Single(await RepairAsync()).Difference);

        Assert.Equal([StoreA.Member], (await RecordAsync(Behind)).InSync);
    }

    [Fact]
    public async Task Repair_BegunAgain_EndsTheSameUnderAHigherEpoch()
    {
        await HoldAsync(Equal, 4, StoreA.Member, StoreB.Member);
        StoreA.Write(Equal, 4, "ab");
        StoreB.Write(Equal, 4, "ab");
        await RepairAsync();

        await RepairAsync("second");

        Assert.Equal(2004, (await RecordAsync(Equal)).Epoch.Value);
        Assert.Equal([StoreA.Member, StoreB.Member], (await RecordAsync(Equal)).InSync);
    }

    [Fact]
    public async Task Repair_NoGroups_IsRefused() => await RefusedAsync(() => RepairAsync(), "has no groups");

    [Fact]
    public async Task Repair_ThreeSites_NeedsEveryStoreAndOpensForThoseThatHaveEverything()
    {
        var storeC = new VolatileGroupLogs("c", "c0");
        await HoldAsync(Behind, 4, StoreA.Member, StoreB.Member, storeC.Member);
        StoreA.Write(Behind, 4, "abc");
        StoreB.Write(Behind, 4, "ab");
        storeC.Write(Behind, 4, "abc");

        await RefusedAsync(() => RepairAsync(), "add --store c=CONNECTION");
        var untouched = await RecordAsync(Behind);
        var repair = new PowerLossRepair(Register, [StoreA, StoreB, storeC], LeaseSpan, "repair", Time);
        await PassAsync(repair.RunAsync("kim", "power loss", _ => { }, Stop));

        Assert.Equal(Holder, untouched.Holder);
        Assert.Equal([StoreA.Member, storeC.Member], (await RecordAsync(Behind)).InSync);
    }

    [Fact]
    public async Task Repair_ASiteIsMarkedAsRemoved_NeedsItsStoreUnlessTheOperatorGivesItUp()
    {
        var storeC = new VolatileGroupLogs("c", "c0");
        await HoldAsync(Behind, 4, StoreA.Member, StoreB.Member, storeC.Member);
        StoreA.Write(Behind, 4, "abc");
        StoreB.Write(Behind, 4, "ab");
        var removal = OwnershipRecords.Encode(new SiteRemoval("kim", "closed", default));
        await Register.CommitAsync(
            Protocol.Arbiter.ArbiterTransaction.Empty.Put(OwnershipKeys.Removal(storeC.Site), default, removal), Stop);

        await RefusedAsync(() => RepairAsync(), "add --without c");
        var repair = new PowerLossRepair(Register, [StoreA, StoreB], LeaseSpan, "repair", Time) { Without = [storeC.Site] };
        await PassAsync(repair.RunAsync("kim", "power loss", _ => { }, Stop));

        Assert.Equal([StoreA.Member], (await RecordAsync(Behind)).InSync);
    }

    private Task<IReadOnlyList<RepairedGroup>> RepairAsync(string nonce = "repair") =>
        PassAsync(new PowerLossRepair(Register, StoreA, StoreB, LeaseSpan, nonce, Time).RunAsync("kim", "power loss", _ => { }, Stop));
}
