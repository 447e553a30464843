using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Tests.Store;

/// <summary>F12, F13: the same process may have been a replica in between, and then holds another server's data.</summary>
public sealed class StoreHistoryTests
{
    [Theory]
    [InlineData("run", "history", false, true)]
    [InlineData("run", "history", true, true)] // promoted before it was looked at first
    [InlineData("run", "another", false, true)] // drawn anew, e.g. for its first replica
    [InlineData("run", "another", true, false)]
    [InlineData("again", "history", false, false)]
    public void Continues_ByProcessAndHistory_TellsWhetherNothingCanBeMissing(string run, string history, bool isPromoted, bool expected) =>
        Assert.Equal(expected, Facts(run, history, isPromoted).Continues(Facts("run", "history", isPromoted: false)));

    /// <summary>Older code recorded no history. Then only the process counts, so an upgrade starts no new incarnation.</summary>
    [Theory]
    [InlineData("history", "history", true, "life")]
    [InlineData("history", "another", false, "life")]
    [InlineData("history", "another", true, "new")]
    [InlineData(null, "another", true, "life")]
    public void Judge_SameProcess_ByItsHistory(
        string? recorded, string history, bool isPromoted, string expected) => Assert.Equal(expected, StoreIdentity.Judge(
        new StoreIdentityRecord("life", "run", IsSettled: true, ReplicationId: recorded), "life",
        new StoreRun("run", FlushesFirst: true, isPromoted) { ReplicationId = history }, "new").Incarnation);

    [Fact]
    public void Judge_SomethingAcknowledgedIsMissing_BeginsALife() => Assert.Equal("new", StoreIdentity.Judge(
        new StoreIdentityRecord("life", "run", IsSettled: true), "life",
        new StoreRun("run", FlushesFirst: true, IsPromoted: false) { Damaged = "life" }, "new").Incarnation);

    private static StoreServerFacts Facts(string run, string history, bool isPromoted) =>
        new(StoreServerKind.Redis, "7.0.15", run, new Dictionary<string, string>()) { ReplicationId = history, IsPromoted = isPromoted };
}
