using ActiveActive.Silo.Streams;

namespace ActiveActive.Tests.Streams;

/// <summary>S17: one reader at a time reads a broker's queue, and each gets its turn.</summary>
public sealed class QueueTurnTests
{
    [Fact]
    public void Readers_ThreeKeepAsking_NeverTwoRead_AndTheyTakeTurnsInOrder()
    {
        var (turn, reading, order) = (new QueueTurn("", TimeSpan.Zero), new HashSet<string>(), new List<string>());

        for (var now = TimeSpan.Zero; now < 4 * QueueTurn.Length; now += QueueTurn.AskEvery)
            foreach (var reader in (string[])["a", "b", "c"])
            {
                var answer = turn.Ask(reader, now);
                if (answer == TurnAnswer.Read && reading.Add(reader)) order.Add(reader);
                if (answer == TurnAnswer.Leave && reading.Remove(reader)) turn.Leave(reader, now);
                Assert.InRange(reading.Count, 0, 1);
            }

        Assert.Equal(["a", "b", "c", "a"], order);
    }

    [Fact]
    public void Reader_NobodyElseAsksAnyMore_KeepsItsTurn()
    {
        var turn = new QueueTurn("a", TimeSpan.Zero);
        turn.Ask("b", TimeSpan.Zero);

        Assert.Equal(TurnAnswer.Read, turn.Ask("a", 2 * QueueTurn.Length));
    }

    [Fact]
    public void Trail_OfAReaderThatFallsSilent_CountsAsClosedAfterTheLease()
    {
        var (turn, trail) = (new QueueTurn("a", TimeSpan.Zero), new ReceiverTrail(Guid.NewGuid(), [], IsOpen: true));
        turn.Exchange("a", trail, TimeSpan.Zero);

        Assert.True(Assert.Single(turn.Exchange("b", trail, QueueTurn.Lease - TimeSpan.FromTicks(1))!).IsOpen);
        Assert.False(Assert.Single(turn.Exchange("b", trail, QueueTurn.Lease)!).IsOpen);
    }

    [Fact]
    public void Reader_FollowsOneThatLeavesNoTrail_IsToldOnceAsItsTurnBegins()
    {
        var (turn, trail) = (new QueueTurn("earlier", TimeSpan.Zero), new ReceiverTrail(Guid.NewGuid(), [], IsOpen: true));
        turn.Ask("b", TimeSpan.Zero);
        turn.Exchange("b", trail, TimeSpan.Zero);

        turn.Leave("earlier", TimeSpan.Zero);

        Assert.Null(turn.Exchange("b", trail, TimeSpan.Zero));
        Assert.NotNull(turn.Exchange("b", trail, TimeSpan.Zero));
    }

    [Fact]
    public void Holder_IsSilentSinceTheRecordWasRead_LosesItsTurnOnlyAfterTheLease()
    {
        var turn = new QueueTurn("a", TimeSpan.Zero);

        Assert.Equal(TurnAnswer.Wait, turn.Ask("b", QueueTurn.Lease - TimeSpan.FromTicks(1)));
        Assert.Equal(TurnAnswer.Read, turn.Ask("b", QueueTurn.Lease));
        turn.Leave("a", QueueTurn.Lease);
        Assert.Equal(TurnAnswer.Wait, turn.Ask("a", QueueTurn.Lease));
    }
}
