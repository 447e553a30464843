using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Logs, at level Trace, when this silo may serve a group from memory, by the machine's monotonic clock. Processes on one machine share
/// that clock, so a test can check several silos' leases against each other (S4). Used within the engine's steps.
/// </summary>
internal sealed partial class LeaseTrace(IOwnership engine, long started, ILogger logger)
{
    private readonly Dictionary<HeldGroup, long> _toldDeadlines = [];

    /// <summary>At the end of a step, when what other threads see is published.</summary>
    /// <param name="silo">As of when the step began: a hold that is served from this step on was not served before.</param>
    public void Write(SiloView silo)
    {
        if (!logger.IsEnabled(LogLevel.Trace)) return;
        foreach (var held in _toldDeadlines.Keys.Where(h => !h.IsServing).ToArray())
        {
            _toldDeadlines.Remove(held);
            LogSilent(logger, held.Group, held.Holder.Epoch, OnMachine(engine.Now.SinceStart.Ticks));
        }

        foreach (var held in silo.Held.Values.Where(h => h.IsServing))
        {
            var deadlineTicks = engine.DeadlineTicksOf(held);
            if (_toldDeadlines.GetValueOrDefault(held) == deadlineTicks) continue;
            _toldDeadlines[held] = deadlineTicks;
            LogAnswering(logger, held.Group, held.Holder.Epoch, OnMachine(silo.Now.SinceStart.Ticks), OnMachine(deadlineTicks));
        }
    }

    private long OnMachine(long ticks) => started + (long)((Int128)ticks * engine.Clock.TimestampFrequency / TimeSpan.TicksPerSecond);

    [LoggerMessage(EventId = 11, Level = LogLevel.Trace,
        Message = "group {Group}: may be answered for under {Epoch} from {From} until {Until}")]
    private static partial void LogAnswering(ILogger logger, GroupId group, Epoch epoch, long from, long until);

    [LoggerMessage(EventId = 12, Level = LogLevel.Trace, Message = "group {Group}: not answered for any more under {Epoch} since {At}")]
    private static partial void LogSilent(ILogger logger, GroupId group, Epoch epoch, long at);
}
