using ActiveActive.Protocol.Replication;
using static ActiveActive.Tests.Replicated.ReplicaBench;

namespace ActiveActive.Tests.Replicated;

/// <summary>What a grain ships follows its changes, not its state.</summary>
public sealed class PendingPartsTests
{
    [Fact]
    public void Pending_OfAGrainThatAlwaysHasAWriteInFlight_LeavesOutWhatWasShipped()
    {
        var replica = LoadWithX();

        for (var i = 0; i < 20; i++)
        {
            var word = i == 0 ? new string('w', 10_000) : $"word {i}";
            replica.TryEnqueue(new Local((set, m) => set.Add(m, word)));
            var write = Next(replica).Write!;
            // The relay comes for a write when the next one is under way, and the hub answers two writes later.
            if (i % 3 == 1) replica.OnShipping(write.Life, i);
            if (i % 3 == 0) replica.OnShipped(write.Life, i - 2);
            replica.OnWritten(new GrainCommit(GrainCommitStatus.Committed, write.Version, 0));
        }

        Assert.InRange(replica.Pending!.Delta.Delta.Length, 1, 200);
    }
}
