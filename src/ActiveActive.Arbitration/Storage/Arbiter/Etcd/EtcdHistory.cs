using System.Diagnostics.Metrics;
using System.Net;
using ActiveActive.Protocol.Arbiter;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Keeps etcd from filling up with old revisions, and reports when it is full. Each client compacts independently, up to a revision it saw
/// long enough ago: a second one finds the work done, and a dead silo is not missed. Compaction never touches current values, so no call
/// depends on its progress. Thread-safe.
/// </summary>
internal sealed partial class EtcdHistory(
    EtcdArbiterOptions options, Func<ArbiterRevision, Task<ArbiterExchange>> compact, TimeProvider time, ILogger logger)
{
    private const string NoSpace = "database space exceeded";
    private const string IsCompacted = "has been compacted";
    private static readonly TimeSpan TellAgain = TimeSpan.FromMinutes(1);

    /// <summary>Shared by all clients in the process; usually one.</summary>
    private static readonly RareEvents NotCompacted = new(
        new Meter(StrongMetrics.MeterName), "activeactive.strong.arbiter_not_compacted", null,
            "Failed attempts to compact etcd's history.");

    private readonly Lock _gate = new();
    private (ArbiterRevision Revision, long At)? _mark;
    private long? _toldFull;

    /// <summary>Exports the metric before its first event.</summary>
    public static void ExpectFailures() => NotCompacted.Expect();

    public void CompactWhenDue(ArbiterRevision revision)
    {
        if (options.KeepHistory == TimeSpan.Zero) return;
        ArbiterRevision due;
        lock (_gate)
        {
            var now = time.GetTimestamp();
            if (_mark is { } mark && time.GetElapsedTime(mark.At, now) < options.KeepHistory) return;
            due = _mark?.Revision ?? default;
            _mark = (revision, now);
        }

        // Fire and forget.
        if (due != default) _ = CompactAsync(due);
    }

    /// <summary>Logs, at most once a minute, if a write was refused because etcd is full.</summary>
    public void TellIfFull(ArbiterExchange write)
    {
        if (write.Verdict == ArbiterVerdict.Answered || !write.Reason.Contains(NoSpace, StringComparison.Ordinal)) return;
        lock (_gate)
        {
            var now = time.GetTimestamp();
            if (_toldFull is { } told && time.GetElapsedTime(told, now) < TellAgain) return;
            _toldFull = now;
        }

        LogFull(logger);
    }

    private async Task CompactAsync(ArbiterRevision revision)
    {
        var reason = string.Empty;
        var isForbidden = false;
        try
        {
            var exchange = await compact(revision);
            if (exchange.Verdict == ArbiterVerdict.Answered || exchange.Reason.Contains(IsCompacted, StringComparison.Ordinal)) return;
            (reason, isForbidden) = (exchange.Reason, exchange.Status == HttpStatusCode.Forbidden);
        }
        catch (Exception error)
        {
            reason = error.Message;
        }

        NotCompacted.Add(1);
        if (isForbidden) LogMayNotCompact(logger, options.UserName, reason);
        else LogNotCompacted(logger, revision.Value, reason);
    }

    [LoggerMessage(1, LogLevel.Critical,
        "etcd is full (alarm NOSPACE) and refuses every write: a second fault would now stop strong state. Free it with 'etcdctl "
        + "defrag --cluster', then 'etcdctl alarm disarm'; "
        + "if it fills up again, raise its --quota-backend-bytes")]
    private static partial void LogFull(ILogger logger);

    [LoggerMessage(2, LogLevel.Warning,
        "compacting etcd's history before revision {Revision} failed and will be retried: {Reason}. If this persists, etcd fills up: run "
        + "it with --auto-compaction-retention=1h")]
    private static partial void LogNotCompacted(ILogger logger, long revision, string reason);

    [LoggerMessage(3, LogLevel.Error,
        "etcd's user '{User}' may not compact history, and etcd will be full within weeks: give it the role root, or run etcd with "
        + "--auto-compaction-retention=1h and set Arbiter:KeepHistory=0 here ({Reason})")]
    private static partial void LogMayNotCompact(ILogger logger, string? user, string reason);
}
