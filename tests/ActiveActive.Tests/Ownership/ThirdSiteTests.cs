using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>S21 and O5 in one silo's decisions: which stores a set keeps when there are three sites.</summary>
public sealed class ThirdSiteTests
{
    private readonly ArbiterRegister _arbiter = new();

    [Theory]
    [InlineData(true, "a/a0 c/c0")]
    [InlineData(false, "a/a0")]
    public void TakeOver_FromALostSite_KeepsTheThirdStoreIfItsSilosRun(bool isThirdLive, string expected)
    {
        var bench = HeldByB();
        PutSession(_arbiter, C, "c-1", new("n3", 0, false));

        for (var step = 1; step < 200 && bench.Record.Holder != Self; step++)
        {
            if (isThirdLive) PutSession(_arbiter, C, "c-1", new("n3", step, false));
            bench.Run(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal((Self, expected, 2), (bench.Record.Holder, string.Join(' ', bench.Record.InSync), bench.Record.InSyncVersion));
    }

    [Fact]
    public void Holder_SetNamesASiteThatItDoesNotKnow_DropsThatStoreBeforeItAcknowledges()
    {
        _arbiter.Apply(OwnershipOperations.Create([Group], [new(A, "a0"), new(B, "b0"), new(C, "c0")], _ => A));

        var bench = Serving(_arbiter);
        bench.Submit();

        Assert.Equal("a/a0 b/b0", string.Join(' ', bench.Record.InSync));
        Assert.Equal([1], bench.Committed);
    }

    [Fact]
    public void Holder_SiteIsOnlyInItsSettings_JoinsItOnceOneOfItsSilosRuns()
    {
        _arbiter.Apply(OwnershipOperations.Create([Group], [new(A, "a0"), new(B, "b0")], _ => A));
        var bench = new OwnershipBench(Self, _arbiter, sites: [A, B, C]);

        bench.Run(TimeSpan.FromSeconds(5));
        var before = bench.Record.InSync.Count;
        PutSession(_arbiter, C, "c-1", new("n3", 1, false));
        bench.Run(TimeSpan.FromSeconds(5));

        Assert.Equal((2, 3), (before, bench.Record.InSync.Count));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void RemovedSite_GroupWithoutAHolder_TakesItOnlyIfNoOtherStoreHasIt(bool isAlone)
    {
        _arbiter.Apply(OwnershipOperations.Create([Group], isAlone ? [new(A, "a0")] : [new(A, "a0"), new(B, "b0")], _ => A));
        _arbiter.Apply(ArbiterTransaction.Empty.Put(OwnershipKeys.Removal(A), ArbiterRevision.Absent, "{}"u8.ToArray()));
        var bench = new OwnershipBench(Self, _arbiter, sites: [A, B, C]);

        bench.Run(TimeSpan.FromSeconds(20));

        Assert.Equal(isAlone, bench.Serves);
    }

    private OwnershipBench HeldByB()
    {
        var record = new GroupRecord(new(1), new(B, "b-1", "n2"), [new(A, "a0"), new(B, "b0"), new(C, "c0")], 1, B);
        _arbiter.Apply(ArbiterTransaction.Empty.Put(OwnershipKeys.Group(Group), ArbiterRevision.Absent, OwnershipRecords.Encode(record)));
        PutSession(_arbiter, B, "b-1", new("n2", 1, false));
        return new(Self, _arbiter, sites: [A, B, C]);
    }
}
