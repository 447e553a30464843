using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>The metrics and log lines of the outbox. Thread-safe.</summary>
internal sealed partial class OutboxReports
{
    private readonly IOwnership _engine;
    private readonly ILogger _logger;
    private readonly Counter<long> _events;
    private readonly RareEvents _unfinished;
    private long _warnedAt;

    public OutboxReports(IOwnership engine, Func<GroupOutbox[]> outboxes, ILogger logger)
    {
        (_engine, _logger, var meter) = (engine, logger, engine.Metrics.Meter);
        _events = meter.CreateCounter<long>(
            "activeactive.strong.outbox.events", "{event}", "Events of the outbox: published, delivered or dropped.");
        _unfinished = new RareEvents(
            meter, "activeactive.strong.outbox.unfinished", "{event}", "Events whose handler threw after its write had applied them.");
        _unfinished.Expect();
        meter.CreateObservableGauge(
            "activeactive.strong.outbox.backlog", () => Couriers().Sum(one => one.Queue.Size.Events), "{event}",
            "Events that wait, parked ones too.");
        meter.CreateObservableGauge(
            "activeactive.strong.outbox.parked", () => Couriers().Where(one => one.IsParked).Sum(one => one.Queue.Size.Events), "{event}",
            "Events that wait for an operator.");
        meter.CreateObservableGauge(
            "activeactive.strong.outbox.late", () => outboxes().Select(LatenessOf).Append(0).Max(), "s",
            "Age of the oldest event that is not parked.");
        meter.CreateObservableGauge(
            "activeactive.strong.outbox.fill", () => outboxes().Select(one => one.Fill).Append(0).Max(), null,
            "The fullest backlog, as a share of its limit.");

        IEnumerable<Courier> Couriers() => outboxes().SelectMany(outbox => outbox.Couriers);
    }

    public void OnPublished(int events) => Count(events, "published");

    public void OnDelivered(int events) => Count(events, "delivered");

    public void OnDropped(OutboxBacklog dropped)
    {
        Count(dropped.Events, "dropped");
        LogDropped(_logger, dropped.Events, dropped.Subscriber, dropped.First);
    }

    public void OnFailed(GroupId group, GrainId subscriber, string reason) => LogFailed(_logger, group, subscriber, reason);

    public void OnParked(GroupId group, GrainId subscriber, string reason) => LogParked(_logger, group, subscriber, reason);

    public void OnUnfinished(GrainId subscriber, OperationId id, Exception error)
    {
        _unfinished.Add(1);
        LogUnfinished(_logger, subscriber, id, error);
    }

    /// <summary>Each group tries again every second, so this is logged once a minute.</summary>
    public void OnNotKept(HeldGroup held, Exception error)
    {
        if (!_engine.Serves(held) || (_warnedAt != 0 && _engine.Clock.GetElapsedTime(_warnedAt) < TimeSpan.FromMinutes(1))) return;
        _warnedAt = _engine.Clock.GetTimestamp();
        LogNotKept(_logger, held.Group, error.Message);
    }

    /// <summary>An outbox that cannot be read may have events as old as its hold.</summary>
    private double LatenessOf(GroupOutbox outbox) => outbox.Keeper.HasRecovered
        ? (_engine.Clock.GetUtcNow().ToUnixTimeMilliseconds() - outbox.Couriers.Min(one => one.WaitsSince)) / 1e3 ?? 0
        : (_engine.Now - outbox.Held.Since).TotalSeconds;

    private void Count(long events, string outcome) => _events.Add(events, new KeyValuePair<string, object?>("outcome", outcome));

    [LoggerMessage(70, LogLevel.Warning, "group {Group}: {Subscriber} did not take an event, and gets it again: {Reason}")]
    private static partial void LogFailed(ILogger logger, GroupId group, GrainId subscriber, string reason);

    [LoggerMessage(71, LogLevel.Error,
        "group {Group}: the events for {Subscriber} are parked until 'activeactive outbox replay': {Reason}")]
    private static partial void LogParked(ILogger logger, GroupId group, GrainId subscriber, string reason);

    [LoggerMessage(72, LogLevel.Error,
        "{Subscriber} threw after its write had applied event {Id}. The event does not come again, so the rest of its handler is not done")]
    private static partial void LogUnfinished(ILogger logger, GrainId subscriber, OperationId id, Exception error);

    [LoggerMessage(73, LogLevel.Warning, "an operator has dropped {Events} events for {Subscriber}, from {First} on")]
    private static partial void LogDropped(ILogger logger, long events, string subscriber, string first);

    [LoggerMessage(74, LogLevel.Warning, "group {Group}: its outbox cannot be read or tidied yet: {Reason}")]
    private static partial void LogNotKept(ILogger logger, GroupId group, string reason);
}
