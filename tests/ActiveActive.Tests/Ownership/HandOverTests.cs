using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>How a silo gives up groups voluntarily: on request, to rebalance, and when it leaves.</summary>
public sealed class HandOverTests
{
    [Fact]
    public void HandOver_ToALiveSiloOfTheSet_NamesItAndStopsServingFirst()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        PutSession(arbiter, B, "b-1", new("n9", 1, false));
        bench.Run(TimeSpan.FromSeconds(1.5));

        Assert.True(bench.Ownership.HandOver(Group, B, bench.Now));
        bench.Collect();
        Assert.False(bench.Serves);
        Assert.Null(bench.Submit());
        bench.AnswerAll();

        Assert.Equal((2, new SiloIncarnation(B, "b-1", "n9")), (bench.Record.Epoch.Value, bench.Record.Holder));
        Assert.Equal(2, bench.Record.InSync.Count);
        Assert.Equal([CloseReason.HandedOver], bench.Closed);
    }

    [Fact]
    public void HandOver_NobodyThere_IsRefusedAndTheGroupGoesOn()
    {
        var bench = Serving();

        Assert.False(bench.Ownership.HandOver(Group, B, bench.Now));
        Assert.True(bench.Serves);
    }

    /// <summary>
    /// S7: a group goes to the silo of the site that comes first for it, once that silo has stayed for a while; and never to one that does
    /// not.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rebalance_AnotherSiloOfTheSiteHasStayed_GetsTheGroupsItComesFirstFor(bool stays)
    {
        var arbiter = NewArbiterWithOwnStoreOnly(groups: 16);
        var bench = new OwnershipBench(Self, arbiter);
        bench.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(16, bench.Ownership.Holders.Count);

        for (var i = 0; i < 60; i++)
        {
            var nonce = stays ? "n5" : $"n{i / 15}"; // three runs of less than ten seconds each, or one
            PutSession(arbiter, A, "a-2", new(nonce, i, false));
            bench.Run(TimeSpan.FromMilliseconds(600));
        }

        if (stays) Assert.InRange(bench.Ownership.Holders.Count, 3, 13);
        else Assert.Equal(16, bench.Ownership.Holders.Count);
    }

    /// <summary>Silos that stop together name each other: whoever gets a group while it leaves gives it away as well.</summary>
    [Fact]
    public void Leave_AGroupArrivesMeanwhile_GoesToWhoeverStays()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        bench.Ownership.Leave(bench.Now); // nobody is there yet
        PutSession(arbiter, A, "a-2", new("n5", 1, false));

        bench.Run(TimeSpan.FromSeconds(2));

        Assert.Equal("a-2", bench.Record.Holder!.Silo);
        Assert.True(bench.Ownership.HasEnded);
    }

    /// <summary>There is nobody to give anything to: it waits a moment for somebody to come, and not for its lease to end.</summary>
    [Fact]
    public void Leave_NobodyIsLeft_EndsItsSessionAndTheNextRunServesAtOnce()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);

        bench.Ownership.Leave(bench.Now);
        bench.Run(bench.Timings.RenewEvery / 2);
        Assert.True(bench.Serves);
        bench.Run(bench.Timings.RenewEvery);
        Assert.True(bench.Ownership.HasEnded);

        var next = new OwnershipBench(new SiloIncarnation(A, "a-1", "n9"), arbiter);
        next.Run(TimeSpan.FromSeconds(1));
        Assert.True(next.Serves);
    }

    /// <summary>S1. Whoever sees that its session has ended takes its groups without waiting, and it learns of that later.</summary>
    [Fact]
    public void Leave_EndOfItsSessionIsUnderWay_ServesNothingAgainWhoeverComes()
    {
        // Whoever comes is of the other site, whose store has nothing yet: nothing can be given to it.
        var arbiter = NewArbiterWithOwnStoreOnly(groups: 1);
        var bench = new OwnershipBench(Self, arbiter) { IsPeerSilent = true };
        bench.Run(TimeSpan.FromSeconds(1));
        Assert.True(bench.Serves);
        bench.Ownership.Leave(bench.Now);
        CommitOwnership? ending = null;
        while (ending is null)
        {
            bench.Step(TimeSpan.FromMilliseconds(100));
            if (bench.Ownership.Holders.Values.All(h => h.IsDrained)) ending = bench.TakeCommit();
            else bench.AnswerAll();
        }

        PutSession(arbiter, B, "b-1", new("n5", 1, false));
        for (var i = 0; i < 20; i++)
        {
            bench.Run(TimeSpan.FromMilliseconds(100));
            Assert.False(bench.Serves);
        }

        bench.Answer(ending, arbiter.Apply(ending.Transaction));
        Assert.True(bench.Ownership.HasEnded);
    }

    [Fact]
    public void Leave_LastSilo_EndsItsSession()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        PutSession(arbiter, A, "a-2", new("n5", 1, false));
        bench.Run(TimeSpan.FromSeconds(1.5));

        bench.Ownership.Leave(bench.Now);
        bench.Collect();
        bench.AnswerAll();

        Assert.Equal("a-2", bench.Record.Holder!.Silo);
        Assert.True(bench.Ownership.HasEnded);
        Assert.True(OwnershipRecords.DecodeSession(arbiter.Read(OwnershipKeys.Session(A, "a-1")).Value.Span).IsTombstone);
    }
}
