using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using static ActiveActive.Tests.Replicated.ReplicaBench;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Replicated;

/// <summary>G2: removals of more dots that are not adjacent than a context has intervals.</summary>
public sealed class ScatteredRemovalTests
{
    private const int Entries = 70_000;

    /// <summary>Every other word of twice as many is left.</summary>
    private static readonly Causal<Words> Scattered = Enumerable.Range(0, Entries).Select(i => $"{2 * i}").Chunk(Entries / 2).Aggregate(
        Of("b", [.. Enumerable.Range(0, 2 * Entries).Select(i => $"{i}")]), (state, words) => state.Mutate(Life, Removal(words)).State);

    [Theory]
    [InlineData(1, 1), InlineData(2, 2), InlineData(2, 1)]
    public void Removal_OfAllInOneChangeBatchOrShipment_IsAppliedAndSparesAConcurrentAddition(int changes, int perWrite)
    {
        var replica = Load(
            new GrainRecord { Version = 1, Schema = 1, State = Scattered.Encode(), Life = Life.ToString() }, "a0",
            limits: new ReplicaLimits { MaxChangesPerWrite = perWrite });
        Local[] removals = [.. Scattered.Value.Items.Chunk(Entries / changes).Select(words => new Local(Removal(words)))];

        foreach (var removal in removals) replica.TryEnqueue(removal);
        while (Next(replica).Write is { } write) replica.OnWritten(new GrainCommit(GrainCommitStatus.Committed, write.Version, 0));

        Assert.All(removals, removal => Assert.Equal(ChangeOutcome.Applied, removal.Outcome));
        Assert.True(replica.State.Value.IsEmpty);
        Assert.Equal(["new"], Scattered.Merge(Of("c", "new")).Merge(Causal<Words>.Decode(replica.Pending!.Delta.Delta)).Value.Items);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task Removal_OfWritesThatHaveNotArrived_IsRefusedByName(bool isNew)
    {
        var state = isNew ? Causal<Words>.Empty : Of("c", "x");
        var replica = Load(new GrainRecord { Version = 1, Schema = 1, State = state.Encode(), Life = Life.ToString() }, "a0");
        var removal = new AwaitedWrite<Words>((_, m) => Scattered.Value.Clear(m), null, 0);

        replica.TryEnqueue(removal);
        Assert.True(Next(replica).IsComparison);
        replica.OnRead(new GrainRecord { Version = 1, Schema = 1, State = state.Encode(), Life = Life.ToString() }, "a0");
        Assert.Equal(ReplicaStepKind.None, Next(replica).Kind);

        var error = await Assert.ThrowsAsync<ConflictException>(() => removal.Task);
        Assert.Contains("CausalContext.MaxIntervals", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Observation_OfTooManyDots_NamesItsLimit() => Assert.Contains(
        "Observation.MaxDots", Assert.Throws<InvalidOperationException>(() => Observation.Of(Scattered.Value)).Message,
        StringComparison.Ordinal);

    private static Func<Words, MutationContext, Words> Removal(string[] gone) => (words, mutation) =>
    {
        foreach (var word in gone) words.Remove(mutation, word);
        return Words.Empty;
    };
}
