using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Formats;

/// <summary>Format 4: what a holder writes while the arbiter is away (S6).</summary>
public sealed class HeartbeatFormatTests
{
    private static readonly byte[] Beat = Heartbeat.Encode(new(3), "n1");
    private static readonly byte[] Release = Heartbeat.EncodeRelease(new(3), "n1");

    [Fact]
    public void Heartbeat_IsAsCaptured() => Capture.Holds("log-entry-heartbeat", 1, Beat, Read, ("aa.heartbeat", true));

    [Fact]
    public void Release_IsAsCaptured() => Capture.Holds("log-entry-release", 1, Release, Read, ("aa.heartbeat", false));

    /// <summary>Every release refuses an entry with a byte too many. That keeps 0.2.0 from serving such a log.</summary>
    [Fact]
    public void Heartbeat_ToAnEarlierRelease_HasAByteTooMany() => Assert.Equal(Release, Beat[..^1]);

    [Fact]
    public void Session_WithItsSites_IsAsCaptured() => Capture.Holds(
        "arbiter-session-heartbeats", 1,
        OwnershipRecords.Encode(new SessionRecord("n1", 12, false) { HeartbeatSites = [SiteId.Parse("a"), SiteId.Parse("b")] }),
        bytes => string.Concat(OwnershipRecords.DecodeSession(bytes).HeartbeatSites!), "ab");

    private static (string, bool) Read(byte[] body) =>
        (CommitBody.Decode(body).Cell, Heartbeat.FindUnreleased([new(new(3), 1, default, body)]) is not null);
}
