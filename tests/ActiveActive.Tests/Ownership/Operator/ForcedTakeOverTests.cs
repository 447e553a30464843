using ActiveActive.Arbitration;
using ActiveActive.Client.Admin;
using ActiveActive.Operator.Ownership;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership.Operator;

public sealed class ForcedTakeOverTests : OperatorTests
{
    private ForcedTakeOver Force => new(Register, LeaseSpan, Time);

    [Fact]
    public async Task Look_StoreOutOfTheSet_NamesWhatMayBeLostAndChangesNothing()
    {
        await HoldAsync(Group, 4, StoreA.Member);
        StoreB.Write(Group, 3, "ab");
        var before = await EntryAsync(OwnershipKeys.Group(Group));

        var cost = await Force.LookAsync(Group, StoreB, Stop);

        Assert.Contains("every acknowledged write is in a/a0", cost.Text, StringComparison.Ordinal);
        Assert.Contains("The store b/b0 was last written at e3", cost.Text, StringComparison.Ordinal);
        Assert.Equal(before.Revision, (await EntryAsync(OwnershipKeys.Group(Group))).Revision);
    }

    [Fact]
    public async Task Look_StoreInTheSetOrWithoutALogOrNoSuchGroup_IsRefused()
    {
        await HoldAsync(Group, 4, StoreA.Member, StoreB.Member);
        await RefusedAsync(() => Force.LookAsync(Group, StoreB, Stop), "has no log");
        StoreB.Write(Group, 3, "ab");
        await RefusedAsync(() => Force.LookAsync(Group, StoreB, Stop), "nothing is lost");
        await RefusedAsync(() => Force.LookAsync(new GroupId(8), StoreB, Stop), "there is no");
    }

    /// <summary>S6.</summary>
    [Fact]
    public async Task Do_StoreGetsNoHeartbeatsOfTheHolder_IsRefusedWithARemedyThatWorks()
    {
        await HoldAsync(Group, 4, StoreA.Member);
        var session = new SessionRecord("n1", 2, IsTombstone: false) { HeartbeatSites = [A] };
        await PutAsync(OwnershipKeys.Session(A, "a-1"), OwnershipRecords.Encode(session));
        StoreB.Write(Group, 3, "ab");
        var cost = await Force.LookAsync(Group, StoreB, Stop);

        await RefusedAsync(
            () => PassAsync(Force.DoAsync(cost, new Epoch(4), "kim", "a fire", Stop)), "activeactive repair-arbiter --without a");

        var repair = new PowerLossRepair(Register, [StoreB], LeaseSpan, "r1", Time) { Without = [A] };
        await PassAsync(repair.RunAsync("kim", "a fire", _ => { }, Stop));
        Assert.Equal([StoreB.Member], (await RecordAsync(Group)).InSync);
    }

    [Fact]
    public async Task Do_HolderIsSilent_WaitsForItsLeaseThenEndsItAndRecordsTheStoreAlone()
    {
        await HoldAsync(Group, 4, StoreA.Member);
        StoreB.Write(Group, 3, "ab");
        var cost = await Force.LookAsync(Group, StoreB, Stop);
        var began = Time.GetTimestamp();

        var epoch = await PassAsync(Force.DoAsync(cost, new Epoch(4), "kim", "site a burnt down", Stop));

        Assert.True(Time.GetElapsedTime(began) >= LeaseSpan, "it did not wait for the lease");
        var record = await RecordAsync(Group);
        Assert.Equal((1004, 1004, null), (epoch.Value, record.Epoch.Value, record.Holder));
        Assert.Equal([StoreB.Member], record.InSync);
        Assert.True(OwnershipRecords.DecodeSession((await EntryAsync(OwnershipKeys.Session(A, "a-1"))).Value.Span).IsTombstone);
        var note = OwnershipRecords.DecodeNote((await EntryAsync(OwnershipKeys.Audit(Group, epoch))).Value.Span)!;
        Assert.Equal(("kim", "site a burnt down", 4), (note.Operator, note.Reason, note.Before.Epoch.Value));
    }

    [Fact]
    public async Task Do_HolderRenewsMeanwhile_IsRefusedBecauseItLives()
    {
        await HoldAsync(Group, 4, StoreA.Member);
        StoreB.Write(Group, 3, "ab");
        var cost = await Force.LookAsync(Group, StoreB, Stop);

        var work = Force.DoAsync(cost, new Epoch(4), "kim", "?", Stop);
        await RenewAsync(2);

        await RefusedAsync(() => PassAsync(work), "it is alive");
        Assert.Equal(Holder, (await RecordAsync(Group)).Holder);
    }

    [Fact]
    public async Task Do_AnotherEpochThanExpected_IsRefusedAtOnce()
    {
        await HoldAsync(Group, 4, StoreA.Member);
        StoreB.Write(Group, 3, "ab");
        var cost = await Force.LookAsync(Group, StoreB, Stop);
        await HoldAsync(Group, 5, StoreA.Member);

        await RefusedAsync(() => Force.DoAsync(cost, new Epoch(4), "kim", "?", Stop), "check again");
    }

    [Fact]
    public async Task Do_AnswerIsLost_IsUnknownAndNotRepeated()
    {
        await HoldAsync(Group, 4, StoreA.Member);
        StoreB.Write(Group, 3, "ab");
        var cost = await Force.LookAsync(Group, StoreB, Stop);
        Arbiter.OnCall = transaction => transaction is null ? ArbiterFault.None : ArbiterFault.LoseAnswer;

        var error = await Assert.ThrowsAsync<AdminException>(() => PassAsync(Force.DoAsync(cost, new Epoch(4), "kim", "?", Stop)));

        Assert.Equal(CallOutcome.Unknown, error.Outcome);
        Assert.Equal(1004, (await RecordAsync(Group)).Epoch.Value);
    }
}
