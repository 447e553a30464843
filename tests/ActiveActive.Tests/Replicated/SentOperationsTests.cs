using ActiveActive.Protocol.Replication;
using static ActiveActive.Tests.Replicated.ReplicaBench;

namespace ActiveActive.Tests.Replicated;

/// <summary>S5: which operations go to another site, and how it remembers them.</summary>
public sealed class SentOperationsTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(20_000);
    private static readonly long Time = Now.ToUnixTimeMilliseconds();

    [Fact]
    public void Operation_OfAMerge_IsInTheSameWriteAndIsNotSentBack()
    {
        var replica = LoadWithX();
        replica.TryEnqueue(new Remote(Of("c", "y")) { Operations = [new(0, 7, 0, Time - 5)] });
        replica.TryEnqueue(new Local((words, m) => words.Add(m, "z"), operation: 8));

        var write = replica.Next(Now).Write!;
        replica.OnWritten(new GrainCommit(GrainCommitStatus.Committed, write.Version, 0));

        Assert.Equal([new(0, 7, 0, Time - 5), new(1, 8, 0, Time)], write.Operations);
        Assert.Equal([new(1, 8, 0, Time)], replica.Pending!.Operations.Slots);
    }

    [Fact]
    public void Operations_OfADuplicate_AreRememberedUnlessTheyHaveExpired()
    {
        var replica = LoadWithX();
        var expired = Time - (long)OperationMemory.Retention.TotalMilliseconds - 1;
        replica.TryEnqueue(new Remote(Of("b", "x")) { Operations = [new(0, 6, 0, expired), new(0, 7, 0, long.MaxValue)] });

        Assert.Equal([new(0, 7, 0, Time)], replica.Next(Now).Write!.Operations);
    }

    [Fact]
    public void Operation_WhoseWriteWasLost_IsNotSent()
    {
        var record = new GrainRecord
        {
            OperationCount = 3, Operations = [new(0, 1, 0, 10), new(1, 2, 0, 20), new(2, 3, 0, 30)], Lost = new([(15, 25)]),
        };

        Assert.Equal([1, 3], SentOperations.Of(record).Slots.Select(slot => (int)slot.Operation));
    }

    /// <summary>A store forgets a grain's archive once its whole ring has expired.</summary>
    [Fact]
    public void OldOperation_ThatOverwritesANewerOne_TakesItsTime()
    {
        var memory = new OperationMemory([new(0, 1, 0, Time - 5), new(1, 2, 0, Time)], 2, default, ringSlots: 2);

        Assert.Equal(Time - 5, memory.Place(0, new OperationSlot(0, 3, 0, Time - 1_000), Now).At);
    }
}
