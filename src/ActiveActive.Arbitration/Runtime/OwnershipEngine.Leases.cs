using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <content>Logs, at level Trace, when this silo may serve a group from memory, by the machine's monotonic clock. Processes on one machine
/// share that clock, so a test can check several silos' leases against each other (S4).</content>
internal sealed partial class OwnershipEngine
{
    private readonly Dictionary<HeldGroup, long> _toldDeadlines = [];

    /// <summary>At the end of a step, when what other threads see is published.</summary>
    /// <param name="now">When the step began: a hold that is served from this step on was not served before.</param>
    private void TellLeases(MonotonicTime now)
    {
        if (!_logger.IsEnabled(LogLevel.Trace)) return;
        foreach (var held in _toldDeadlines.Keys.Where(h => !h.IsServing).ToArray())
        {
            _toldDeadlines.Remove(held);
            LogSilent(_logger, held.Group, held.Holder.Epoch, OnMachine(Now.SinceStart.Ticks));
        }

        foreach (var held in _held.Values.Where(h => h.IsServing && _toldDeadlines.GetValueOrDefault(h) != _deadlineTicks))
        {
            _toldDeadlines[held] = _deadlineTicks;
            LogAnswering(_logger, held.Group, held.Holder.Epoch, OnMachine(now.SinceStart.Ticks), OnMachine(_deadlineTicks));
        }
    }

    private long OnMachine(long ticks) => _started + (long)((Int128)ticks * _time.TimestampFrequency / TimeSpan.TicksPerSecond);

    [LoggerMessage(EventId = 11, Level = LogLevel.Trace,
        Message = "group {Group}: may be answered for under {Epoch} from {From} until {Until}")]
    private static partial void LogAnswering(ILogger logger, GroupId group, Epoch epoch, long from, long until);

    [LoggerMessage(EventId = 12, Level = LogLevel.Trace, Message = "group {Group}: not answered for any more under {Epoch} since {At}")]
    private static partial void LogSilent(ILogger logger, GroupId group, Epoch epoch, long at);
}
