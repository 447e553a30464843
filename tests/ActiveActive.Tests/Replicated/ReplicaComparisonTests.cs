using ActiveActive.Protocol.Replication;
using static ActiveActive.Tests.Replicated.ReplicaBench;

namespace ActiveActive.Tests.Replicated;

/// <summary>How one activation checks its cached state against the store.</summary>
public sealed class ReplicaComparisonTests
{
    /// <summary>G8: the cached state stays in use, and only a check was sent.</summary>
    [Fact]
    public void Comparison_StoreHasWhatIsRemembered_ChangesNothing()
    {
        var record = new GrainRecord { Version = 3, WriteName = "1.2", Schema = 1, State = Of("b", "x").Encode(), Digest = 7 };
        var replica = Load(record, "a0");
        var (state, confirmed) = (replica.State, replica.Confirmations);

        replica.Compare();
        Assert.True(Next(replica).IsComparison);

        Assert.True(replica.OnCompared(record with { State = default }, "a0"));
        Assert.Equal(ReplicaStepKind.None, Next(replica).Kind);
        Assert.Same(state, replica.State);
        Assert.Equal(confirmed + 1, replica.Confirmations);
    }

    /// <summary>G8: includes a store that lost a write and reused its version. Two tombstones even have the same digest.</summary>
    [Theory]
    [InlineData(4, "1.2", 7, "a0")]
    [InlineData(2, "1.2", 7, "a0")]
    [InlineData(3, "9.9", 7, "a0")]
    [InlineData(3, "1.2", 8, "a0")]
    [InlineData(3, "1.2", 7, "a1")]
    public void Comparison_StoreHasSomethingElse_IsFollowedByAReading(long version, string write, long digest, string incarnation)
    {
        var record = new GrainRecord { Version = 3, WriteName = "1.2", Schema = 1, State = Of("b", "x").Encode(), Digest = 7 };
        var replica = Load(record, "a0");

        replica.Compare();
        Next(replica);

        Assert.False(replica.OnCompared(new GrainRecord { Version = version, WriteName = write, Digest = digest }, incarnation));
        Assert.Equal(new ReplicaStep(ReplicaStepKind.Read), Next(replica));
    }

    /// <summary>The cache may still be valid, and changes queued meanwhile are written as usual.</summary>
    [Fact]
    public void Comparison_StoreDoesNotAnswer_DropsNeitherStateNorQueue()
    {
        var replica = LoadWithX();
        var (state, write) = (replica.State, new Local((words, m) => words.Add(m, "y")));

        replica.Compare();
        Next(replica);
        replica.TryEnqueue(write);
        Assert.Equal(TimeSpan.Zero, replica.OnStoreFailed(new TimeoutException(), mayHaveHappened: true));

        Assert.True(replica.IsLoaded);
        Assert.Same(state, replica.State);
        Assert.Null(write.Outcome);
        Assert.Equal(ReplicaStepKind.Write, Next(replica).Kind);
    }

    /// <summary>Why a change results in no write.</summary>
    public enum Futility
    {
        FindsNothingToDo,
        Throws,
        IsTooLarge,
    }

    /// <summary>
    /// G8: a second activation wrote the data that the change refers to. Judged by the cache, it would be acknowledged without effect, or
    /// wrongly refused.
    /// </summary>
    [Theory]
    [InlineData(Futility.FindsNothingToDo)]
    [InlineData(Futility.Throws)]
    [InlineData(Futility.IsTooLarge)]
    public void Change_ThatComesToNoWriteOnOldMemory_IsMadeOnWhatTheStoreHas(Futility futility)
    {
        var long1 = new string('x', 600);
        var older = new GrainRecord { Version = 1, Schema = 1, State = Of("b", long1).Encode(), Life = Life.ToString() };
        var newer = older with { Version = 2, State = Of("b", "y").Encode() };
        var replica = Load(older, "a0", limits: new ReplicaLimits { MaxStateBytes = 1000 });
        var change = new Local((words, m) => futility switch
        {
            Futility.IsTooLarge => words.Add(m, new string('z', 600)),
            Futility.Throws when !words.Contains("y") => throw new InvalidOperationException("there is no y"),
            _ => words.Remove(m, "y"),
        });

        replica.TryEnqueue(change);
        Assert.True(Next(replica).IsComparison);
        Assert.Null(change.Outcome);
        Assert.False(replica.OnCompared(newer, "a0"));
        Assert.Equal(ReplicaStepKind.Read, Next(replica).Kind);
        replica.OnRead(newer, "a0");

        Assert.Equal(2, Next(replica).Write?.ExpectedVersion);
    }

    /// <summary>G8: only the store can confirm that a change is a no-op.</summary>
    [Fact]
    public void Change_ThatComesToNoWriteAndStoreDoesNotAnswer_IsNotApplied()
    {
        var replica = LoadWithX();
        var change = new Local((words, m) => words.Remove(m, "y"));

        replica.TryEnqueue(change);
        Assert.True(Next(replica).IsComparison);
        replica.OnStoreFailed(new TimeoutException(), mayHaveHappened: true);

        Assert.Equal(ChangeOutcome.NotApplied, change.Outcome);
        Assert.Equal(ReplicaStepKind.None, Next(replica).Kind);
    }
}
