using ActiveActive.Arbitration;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// The log entries of a holder that serves without the arbiter (S6). To a store, each deletes a cell that no grain has.
/// </summary>
internal static class Heartbeat
{
    public const string Cell = "aa.heartbeat";

    /// <summary>Makes the next holder wait for a lease.</summary>
    public static byte[] Encode(Epoch epoch, string nonce) => (Deletion(epoch, nonce) with { IsHeartbeat = true }).Encode();

    /// <summary>Says that no lease rests on the earlier heartbeats.</summary>
    public static byte[] EncodeRelease(Epoch epoch, string nonce) => Deletion(epoch, nonce).Encode();

    public static bool IsHeartbeatOrRelease(LogEntry entry) => CommitBody.CellIn(entry.Body.Span) == Cell;

    /// <summary>The last heartbeat of a log; null if there is none, or it is released.</summary>
    public static LogEntry? FindUnreleased(IEnumerable<LogEntry> log) =>
        log.LastOrDefault(IsHeartbeatOrRelease) is { Body.Span: [.., CommitBody.HeartbeatMark] } last ? last : null;

    private static CommitBody Deletion(Epoch epoch, string nonce) => new(Cell, [], [], default) { Term = CommitBody.TermOf(epoch, nonce) };
}
