using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Ownership;

namespace ActiveActive.Tests.Shards;

/// <summary>S20: a silo that lets go of one store's groups keeps its lease, so their next holder does not wait for that.</summary>
public sealed class StoreReleaseTests
{
    [Fact]
    public void Group_WhoseReleaseIsOnItsWay_IsNotServedWhenItsStoreAnswersAgain()
    {
        var (bench, key) = (OwnershipBench.Serving(), OwnershipKeys.Group(OwnershipBench.Group));
        bench.OwnStore = StoreNumbers.Name("other", 1);
        bench.Run(2 * bench.Timings.HolderSpan);
        Assert.Null(bench.Record.Holder);
        var handedOver = bench.Record with { Epoch = bench.Record.Epoch.Next, Holder = OwnershipBench.Self };
        bench.Arbiter.Apply(ArbiterTransaction.Empty.Put(key, bench.Arbiter.Read(key).Revision, OwnershipRecords.Encode(handedOver)));
        bench.Step(bench.Timings.RenewEvery);
        bench.AnswerAll();
        bench.Step(bench.Timings.RenewEvery);
        var listing = bench.Arbiter.List(OwnershipKeys.Root);
        Assert.Equal(OwnershipBench.Self, bench.Record.Holder);

        bench.Arbiter.Apply(bench.TakeCommit().Transaction);
        bench.OwnStore = "a0";
        bench.Step(TimeSpan.FromMilliseconds(1));
        bench.Answer(bench.TakeRead(), listing);

        Assert.Null(bench.Record.Holder);
        Assert.False(bench.Serves);
    }
}
