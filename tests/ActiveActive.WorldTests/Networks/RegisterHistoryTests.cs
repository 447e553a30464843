using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.WorldTests.Networks;

/// <summary>The checker is shown each bug it should catch: a checker never seen failing proves nothing.</summary>
public sealed class RegisterHistoryTests
{
    private readonly RegisterHistory _history = new();

    public RegisterHistoryTests()
    {
        _history.Committed("first", new(0), ArbiterCommit.Committed(new(5)));
        _history.Saw(5, 5, "first");
        _history.Committed("perhaps", new(5), ArbiterCommit.Unknown("no answer in time"));
    }

    [Fact]
    public void Check_UnknownThatWasAppliedAndOneThatWasNot_IsInOrder()
    {
        _history.Saw(5, 6, "perhaps");
        _history.Committed("never", new(6), ArbiterCommit.Unknown("no answer in time"));
        _history.Committed("third", new(6), ArbiterCommit.Committed(new(8)));
        _history.Saw(8, 8, "third");

        Assert.Equal([], _history.Check());
    }

    [Fact]
    public void Check_TwoSwapsOfOneRevision_IsFound()
    {
        _history.Committed("x", new(5), ArbiterCommit.Committed(new(6)));
        _history.Committed("y", new(5), ArbiterCommit.Committed(new(7)));

        Assert.Contains("replaced more than once", Assert.Single(_history.Check()), StringComparison.Ordinal);
    }

    [Fact]
    public void Check_RefusedAndReadNevertheless_IsFound()
    {
        _history.Committed("refused", new(5), ArbiterCommit.Conflict([]));
        _history.Saw(5, 6, "refused");

        Assert.Contains("said not to be applied", Assert.Single(_history.Check()), StringComparison.Ordinal);
    }

    [Fact]
    public void Check_StaleRead_IsFound()
    {
        _history.Committed("second", new(5), ArbiterCommit.Committed(new(6)));
        _history.Saw(6, 5, "first");

        Assert.Contains("older than what was known", Assert.Single(_history.Check()), StringComparison.Ordinal);
    }

    [Fact]
    public void Check_ValueNobodyWroteAndRevisionOfTwoValues_AreFound()
    {
        _history.Saw(5, 6, "perhaps");
        _history.Saw(5, 6, "stranger");

        Assert.Equal(2, _history.Check().Count);
    }
}
