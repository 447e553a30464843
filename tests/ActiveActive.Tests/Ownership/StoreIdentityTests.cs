using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership;

/// <summary>F12, F13: when a store is still the recorded incarnation, and when it is a new one.</summary>
public sealed class StoreIdentityTests
{
    private static readonly StoreIdentityRecord Known = new("life", "run", IsSettled: true);

    [Theory]
    [InlineData("life", "run", false, "life run settled")] // nothing happened
    [InlineData("life", "again", true, "life again settled")] // came back from its own log
    [InlineData("life", "again", false, "new again")] // may have lost its last second
    [InlineData("", "run", true, "new run")] // emptied while it ran
    [InlineData("", "again", true, "new again")] // came back empty
    [InlineData("other", "run", true, "new run")] // another store under the same address
    public void Judge_KnownStore_IsTheSameLifeOnlyWithTheMarkAndNothingLost(string mark, string run, bool flushesFirst, string expected) =>
        Assert.Equal(expected, Show(StoreIdentity.Judge(Known, mark, run, flushesFirst, isPromoted: false, "new")));

    [Theory]
    [InlineData("", "run", "life run")] // this very process is to be marked
    [InlineData("life", "run", "life run")] // it is marked, and the record lags behind
    [InlineData("", "again", "new again")] // died before it was marked
    public void Judge_LifeIsNotSettled_IsFinishedOnTheSameProcessOnly(string mark, string run, string expected) =>
        Assert.Equal(expected,
            Show(StoreIdentity.Judge(Known with { IsSettled = false }, mark, run, flushesFirst: true, isPromoted: false, "new")));

    [Fact]
    public void Judge_NothingRecorded_BeginsALife() =>
        Assert.Equal("new run", Show(StoreIdentity.Judge(null, "life", "run", flushesFirst: true, isPromoted: false, "new")));

    /// <summary>
    /// The new process's flush setting says nothing about what the old one flushed, or acknowledged before its setting changed.
    /// </summary>
    [Theory]
    [InlineData("", "life again settled")]
    [InlineData("late", "new again")]
    [InlineData("late, first", "new again")]
    public void Judge_ProcessBeforeFlushedLate_HasBegunAnotherLife(string looks, string expected)
    {
        var recorded = StoreIdentity.Judge(null, "", "run", flushesFirst: true, isPromoted: false, "life") with { IsSettled = true };
        foreach (var look in looks.Split(", ", StringSplitOptions.RemoveEmptyEntries))
            recorded = StoreIdentity.Judge(recorded, "life", "run", look == "first", isPromoted: false, "none");

        Assert.Equal(expected, Show(StoreIdentity.Judge(recorded, "life", "again", flushesFirst: true, isPromoted: false, "new")));
    }

    /// <summary>F13: replication is asynchronous. Once its new incarnation is recorded, a promoted replica is an ordinary store.</summary>
    [Theory]
    [InlineData("again", "new again")]
    [InlineData("run", "life run settled")]
    public void Judge_PromotedReplica_HasBegunAnotherLifeOnce(string run, string expected) =>
        Assert.Equal(expected, Show(StoreIdentity.Judge(Known, "life", run, flushesFirst: true, isPromoted: true, "new")));

    private static string Show(StoreIdentityRecord record) => $"{record.Incarnation} {record.RunId}{(record.IsSettled ? " settled" : "")}";
}
