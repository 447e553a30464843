using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using static ActiveActive.Tests.Replicated.ReplicaBench;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Replicated;

/// <summary>How one activation handles its store's replies, and a store that does not reply.</summary>
public sealed class GrainReplicaTests
{
    /// <summary>How the changes batched with a retry end.</summary>
    public enum Ending
    {
        NoLife,
        OutboxFull,
        NotSent,
        Unknown,
    }

    /// <summary>G3: a life is retired with its grain. If a second grain reused it, that grain's data would be retired too.</summary>
    [Fact]
    public void UnusedLife_WriteMovedToItWhatOlderCodeHadLeftPending_IsNone()
    {
        var older = Causal<Words>.Empty.Mutate(Life, (words, m) => words.Add(m, "x")).State.Encode();
        var replica = Load(
            new GrainRecord { Version = 1, Schema = 1, State = older, Delta = older, Life = Life.ToString(), To = 1 }, "a1", schema: 2);
        var fresh = new GrainLife(Life.Site, "a1", 1);

        replica.TryEnqueue(new Local((words, m) => words.Remove(m, "not there")));
        replica.TryEnqueue(new Remote(Of("b", "y")));
        Assert.Equal(ReplicaStepKind.ReserveLife, Next(replica).Kind);
        replica.OnLife(fresh);
        var write = Next(replica).Write!;
        replica.OnWritten(new GrainCommit(GrainCommitStatus.Committed, write.Version, 0));

        Assert.Equal((fresh.ToString(), true), (write.Life, write.BeginsLife));
        Assert.Null(replica.UnusedLife);
    }

    /// <summary>G2: merges may grow a state beyond what the site link carries.</summary>
    [Theory]
    [InlineData(100, true), InlineData(1_500, false)]
    public void Change_OfAStateBeyondTheLink_IsWrittenOnlyIfItFitsTheHub(int letters, bool isWritten)
    {
        var (gone, link) = (new string('x', 2_000), new SizeLimit(1_000, "widen the link"));
        var state = Of("b", gone, new string('y', 2_000)).Encode();
        var replica = Load(new GrainRecord { Version = 1, Schema = 1, State = state, Life = Life.ToString() }, "a0");
        replica.Sizes = new StateSizes { Grown = link, Carried = link, HubBytes = 900 };

        replica.TryEnqueue(new Local((words, m) => words.Remove(m, gone).Add(m, new string('z', letters))));

        Assert.Equal(isWritten, Next(replica).Write is not null);
    }

    /// <summary>G5: the lost writes may be in the hub after all, or count as shipped.</summary>
    [Fact]
    public void Write_ToAMendedStateThatLacksDotsOfItsLife_BeginsAnother()
    {
        var mended = Of("a", "x").Encode();
        var replica = Load(new GrainRecord { Version = 3, Schema = 1, State = mended, Life = Life.ToString(), To = 2, Shipped = 2 }, "a0");

        replica.TryEnqueue(new Local((words, m) => words.Add(m, "y")));

        Assert.Equal(ReplicaStepKind.ReserveLife, Next(replica).Kind);
    }

    /// <summary>S5: told "not applied", the caller would repeat it under a new id, or give up.</summary>
    [Theory]
    [InlineData(Ending.NoLife)]
    [InlineData(Ending.OutboxFull)]
    [InlineData(Ending.NotSent)]
    [InlineData(Ending.Unknown)]
    public void Retry_OfAnAppliedOperationBesideAWriteThatFails_IsAlreadyApplied(Ending ending)
    {
        var replica = Load(new GrainRecord
        {
            Version = 1, Schema = 1, State = Of("b", "x").Encode(), Life = ending == Ending.NoLife ? "" : Life.ToString(),
            Operations = [new OperationSlot(0, 7, 0, 0)], OperationCount = 1,
        }, "a0");
        var (retry, other) =
            (new Local((words, m) => words.Add(m, "x"), operation: 7), new Local((words, m) => words.Add(m, "y"), operation: 8));
        replica.TryEnqueue(other);
        replica.TryEnqueue(retry);

        Assert.Equal(ending == Ending.NoLife ? ReplicaStepKind.ReserveLife : ReplicaStepKind.Write, Next(replica).Kind);
        if (ending == Ending.OutboxFull) replica.OnWritten(new GrainCommit(GrainCommitStatus.OutboxFull, 1, 0));
        else Fail(replica, mayHaveHappened: ending == Ending.Unknown);

        Assert.Equal(ChangeOutcome.AlreadyApplied, retry.Outcome);
        Assert.Equal(ending == Ending.Unknown ? ChangeOutcome.Unknown : ChangeOutcome.NotApplied, other.Outcome);
    }

    /// <summary>The first attempt may still be on its way over another connection, and find room by then.</summary>
    [Fact]
    public void Write_SentAgainAndRefusedForAFullOutbox_StaysUnknown()
    {
        var stored = new GrainRecord { Version = 1, Schema = 1, State = Of("b", "x").Encode(), Life = Life.ToString() };
        var (replica, change) = (Load(stored, "a0"), new Local((words, m) => words.Add(m, "y")));
        replica.TryEnqueue(change);
        Assert.Equal(ReplicaStepKind.Write, Next(replica).Kind);
        replica.OnStoreFailed(new TimeoutException(), mayHaveHappened: true);
        while (Next(replica).Kind == ReplicaStepKind.Read) replica.OnRead(stored, "a0");

        replica.OnWritten(new GrainCommit(GrainCommitStatus.OutboxFull, 1, 0));

        Assert.Equal(ChangeOutcome.Unknown, change.Outcome);
    }

    /// <summary>G3: another activation may have written since. Burying the cached empty state would remove that write.</summary>
    [Fact]
    public void Burial_OfWhatWasReadBeforeItWasAskedFor_IsReadAgain()
    {
        var replica = Load(GrainRecord.None, "a0");
        var burial = new Burial();

        replica.TryEnqueue(burial);
        Assert.Equal(ReplicaStepKind.Read, Next(replica).Kind);
        replica.OnRead(new GrainRecord { Version = 1, Schema = 1, State = Of("b", "x").Encode() }, "a0");
        Assert.Equal(ReplicaStepKind.None, Next(replica).Kind);

        Assert.Equal((ChangeOutcome.AlreadyApplied, BurialOutcome.Alive), (burial.Outcome, burial.Found));
    }

    /// <summary>S5: a delayed earlier attempt must not have an effect that the acknowledged one did not have.</summary>
    [Fact]
    public void Operation_WithoutEffect_HasNoneLaterEither()
    {
        var replica = LoadWithX();
        var (answered, late) =
            (new Local((words, m) => words.Remove(m, "y"), operation: 7), new Local((words, m) => words.Remove(m, "y"), operation: 7));

        replica.TryEnqueue(answered);
        var memory = Next(replica).Write!;
        replica.OnWritten(new GrainCommit(GrainCommitStatus.Committed, memory.Version, 0));
        replica.TryEnqueue(new Local((words, m) => words.Add(m, "y")));
        replica.OnWritten(new GrainCommit(GrainCommitStatus.Committed, Next(replica).Write!.Version, 0));
        replica.TryEnqueue(late);

        Assert.Equal(ReplicaStepKind.None, Next(replica).Kind);
        Assert.Equal((ChangeOutcome.Applied, ChangeOutcome.AlreadyApplied), (answered.Outcome, late.Outcome));
        Assert.Equal(["x", "y"], replica.State.Value.Items.Order());
        Assert.Null(memory.Pending); // there is nothing to tell the other sites
    }

    /// <summary>S5: a store that comes back quickly reveals the write's outcome, so the caller need not be told "unknown".</summary>
    [Fact]
    public void Settle_StoreRefusesEveryRead_IsTriedLessAndLessOftenForSomeSeconds()
    {
        var replica = LoadWithX();
        var write = new Local((words, m) => words.Add(m, "y"));
        replica.TryEnqueue(write);
        Assert.Equal(ReplicaStepKind.Write, Next(replica).Kind);

        var pauses = Fail(replica, mayHaveHappened: true);

        Assert.Equal(ChangeOutcome.Unknown, write.Outcome);
        Assert.Equal(ReplicaLimits.Default.SettleAttempts, pauses.Count);
        Assert.Equal(pauses.Order(), pauses);
        Assert.InRange(pauses[0], TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(200));
        Assert.InRange(pauses.Aggregate((all, pause) => all + pause), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(8));
    }

    /// <summary>S5: each attempt takes the full store timeout, and callers get an answer before their own timeout.</summary>
    [Fact]
    public void Settle_StoreIsSilent_IsGivenUpWhileCallersWait()
    {
        var replica = LoadWithX();
        var write = new Local((words, m) => words.Add(m, "y"));
        replica.TryEnqueue(write);
        Next(replica);

        var (waited, timeout) = (TimeSpan.Zero, TimeSpan.FromSeconds(2));
        for (var attempt = 0; write.Outcome is null; attempt++, waited += timeout)
        {
            replica.OnStoreFailed(new TimeoutException(), mayHaveHappened: true, timeout);
            if (write.Outcome is null) Assert.Equal(ReplicaStepKind.Read, Next(replica).Kind);
        }

        Assert.Equal(ChangeOutcome.Unknown, write.Outcome);
        Assert.InRange(waited, TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(8));
    }

    /// <summary>
    /// A write of unknown outcome blocks nobody: changes queued behind it were never sent, so their callers may try another site, unless
    /// they repeat an operation that may have been applied (S5).
    /// </summary>
    [Theory]
    [InlineData(0, 4)]
    [InlineData(2, 1)]
    public void Settle_StoreIsAway_WhatWaitsBehindItIsKnownNotApplied(int secondsOfSilence, int failures)
    {
        var replica = Load(
            new GrainRecord
            {
                Version = 1, Schema = 1, State = Of("b", "x").Encode(), Life = Life.ToString(),
                Operations = [new OperationSlot(0, 7, 0, 0)], OperationCount = 1
            }, "a0");
        var write = new Local((words, m) => words.Add(m, "y"), operation: 8);
        replica.TryEnqueue(write);
        var sent = Next(replica).Write!;
        var (waiting, same, merge) =
            (new Local((words, m) => words.Add(m, "z")), new Local((words, m) => words.Add(m, "y"), operation: 8),
                new Remote(Of("b", "w")));
        replica.TryEnqueue(waiting);
        replica.TryEnqueue(same);
        replica.TryEnqueue(merge);

        for (var failure = 1; failure <= failures; failure++)
        {
            Assert.Null(waiting.Outcome);
            replica.OnStoreFailed(new TimeoutException(), mayHaveHappened: true, TimeSpan.FromSeconds(secondsOfSilence));
            Assert.Equal(ReplicaStepKind.Read, Next(replica).Kind);
        }

        var (later, done) = (new Local((words, m) => words.Add(m, "late")), new Local((words, m) => words.Add(m, "x"), operation: 7));
        replica.TryEnqueue(later);
        replica.TryEnqueue(done);
        Assert.Equal((ChangeOutcome.NotApplied, ChangeOutcome.NotApplied), (waiting.Outcome, later.Outcome));
        Assert.All(new[] { write.Outcome, same.Outcome, merge.Outcome, done.Outcome }, outcome => Assert.Null(outcome));

        // It is back, and has the write.
        replica.OnRead(new GrainRecord
        {
            Version = 2, Schema = 1, State = sent.State, Life = sent.Life, WriteName = sent.Name,
            Operations = [.. sent.Operations, new OperationSlot(0, 7, 0, 0)], OperationCount = 2
        }, "a0");
        var next = new Local((words, m) => words.Add(m, "next"));
        replica.TryEnqueue(next);
        replica.OnWritten(new GrainCommit(GrainCommitStatus.Committed, Next(replica).Write!.Version, 0));

        Assert.Equal((ChangeOutcome.Applied, ChangeOutcome.Applied, ChangeOutcome.Applied), (write.Outcome, merge.Outcome, next.Outcome));
        Assert.Equal((ChangeOutcome.AlreadyApplied, ChangeOutcome.AlreadyApplied), (same.Outcome, done.Outcome));
    }

    /// <summary>G3: a read that began before the store was lost says nothing about its new incarnation.</summary>
    [Fact]
    public void Expect_WhileAnEarlierIncarnationIsRead_IsReadAgainBeforeAnythingElse()
    {
        var replica = new GrainReplica<Words>("grain", 1, ReplicaLimits.Default, activation: 1);
        replica.Load();
        Assert.Equal(ReplicaStepKind.Read, Next(replica).Kind);

        Assert.True(replica.Expect("a1"));
        replica.TryEnqueue(new Remote(Of("b", "x")));
        replica.OnRead(new GrainRecord { Version = 1, Schema = 1, State = Of("b", "x").Encode() }, "a0");
        Assert.Equal(ReplicaStepKind.Read, Next(replica).Kind);
        replica.OnRead(GrainRecord.None, "a1");

        Assert.Equal("a1", Next(replica).Write?.Incarnation);
    }

    /// <summary>G3: acknowledged state stays readable in every site, whatever its shape and even if the size limit is lowered.</summary>
    [Theory]
    [InlineData(1, 500_000)]
    [InlineData(66_000, 4)]
    public void Write_OfOneLongValueOrManyShortOnes_CanBeReadAndShrinkUnderALowerLimit(int words, int length)
    {
        var delta = Of("b", [.. Enumerable.Range(0, words).Select(i => i.ToString("x4", null).PadLeft(length, '0'))]);
        var replica = Load(GrainRecord.None, "a0", limits: new ReplicaLimits { MaxStateBytes = 900_000 });
        var merge = new Remote(delta);
        replica.TryEnqueue(merge);
        var write = Next(replica).Write!;
        replica.OnWritten(new GrainCommit(GrainCommitStatus.Committed, write.Version, 0));
        Assert.Equal(ChangeOutcome.Applied, merge.Outcome);

        var again = Load(
            new GrainRecord { Version = write.Version, Schema = 1, State = write.State }, "a0",
            limits: new ReplicaLimits { MaxStateBytes = 1024 });

        Assert.Equal(words, again.State.Value.Items.Count);
        var more = new Local((set, m) => set.Add(m, "more"));
        again.TryEnqueue(more);
        Assert.Equal(ReplicaStepKind.ReserveLife, Next(again).Kind);
        again.OnLife(Life);
        Assert.True(Next(again).IsComparison);
        Assert.True(again.OnCompared(new GrainRecord { Version = write.Version }, "a0"));
        Assert.Equal(ReplicaStepKind.None, Next(again).Kind);
        Assert.Equal(ChangeOutcome.NotApplied, more.Outcome);
        again.TryEnqueue(new Local((set, m) => set.Items.Take(9).Select(word => set.Remove(m, word)).ToArray()[0]));
        Assert.InRange(Next(again).Write!.State.Length, 1, write.State.Length);
    }

    /// <summary>Fails the store and every attempt to settle the write. Returns the pauses between the failures.</summary>
    private static List<TimeSpan> Fail(GrainReplica<Words> replica, bool mayHaveHappened)
    {
        var pauses = new List<TimeSpan>();
        for (var pause = replica.OnStoreFailed(
            new TimeoutException(), mayHaveHappened); pause > TimeSpan.Zero; pause = replica.OnStoreFailed(
                new TimeoutException(), mayHaveHappened: false))
        {
            pauses.Add(pause);
            Assert.Equal(ReplicaStepKind.Read, Next(replica).Kind);
        }

        return pauses;
    }

    private sealed class Burial() : BurialChange<Words>(RetiredLives.None)
    {
        public ChangeOutcome? Outcome { get; private set; }

        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => Outcome = outcome;
    }
}
