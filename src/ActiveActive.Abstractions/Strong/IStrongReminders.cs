using Orleans;

namespace ActiveActive;

/// <summary>
/// Reminders for grains with strong state, stored as strong state themselves: in the group's log, at every in-sync site. They survive the
/// loss of a site and never run in two at once. One thread-safe singleton per silo.
/// </summary>
/// <remarks>Orleans' own reminders belong to one cluster: they would stay behind when another site takes a grain over.</remarks>
public interface IStrongReminders
{
    /// <summary>Registers or updates a reminder. Durable on return.</summary>
    /// <param name="grain">The calling grain, <c>this</c>.</param>
    /// <param name="name">Its name within the grain: 1 to 64 characters.</param>
    /// <param name="dueIn">Time until the first tick; zero to 366 days.</param>
    /// <param name="period">Interval between later ticks: 1 s to 366 days. Measured from the due time, not the actual tick.</param>
    /// <exception cref="NotOwnerException">Another silo owns the grain; nothing was registered. Likewise for the other failures of
    /// <see cref="IStrongState{T}"/>.</exception>
    /// <exception cref="OverloadedException">The group has reached its reminder limit; nothing was registered.</exception>
    /// <exception cref="OutcomeUnknownException">Ownership was lost meanwhile. Register again, at the new owner.</exception>
    Task RegisterAsync(IStrongRemindable grain, string name, TimeSpan dueIn, TimeSpan period);

    /// <summary>
    /// Registers or updates a reminder on a wall-clock schedule in a time zone, e.g. for an invoice on the first of each month. Durable on
    /// return. Repeating the same schedule is a no-op.
    /// </summary>
    /// <param name="grain">The calling grain, <c>this</c>.</param>
    /// <param name="name">Its name within the grain: 1 to 64 characters.</param>
    /// <param name="cron">Minute, hour, day of month, month and day of week: <c>0 6 1 * *</c> is 6:00 on the first of each month, <c>0 6 L
    /// * *</c> on its last day. Months without that day are skipped.</param>
    /// <param name="timeZone">Zone name, such as <c>Europe/Berlin</c> or <c>UTC</c>. A tick in a skipped hour fires right after it; a tick
    /// in a repeated hour fires once, unless the schedule is hourly or more frequent.</param>
    /// <exception cref="InvalidRequestException">The schedule is invalid or never fires, or this machine does not know the zone; nothing
    /// was registered.</exception>
    /// <inheritdoc cref="RegisterAsync"/>
    Task ScheduleAsync(IStrongRemindable grain, string name, string cron, string timeZone) =>
        throw new NotSupportedException($"{GetType()} has no schedules.");

    /// <summary>Removes a reminder, if it exists. Durable on return; a tick already in flight is still delivered.</summary>
    /// <inheritdoc cref="RegisterAsync"/>
    Task UnregisterAsync(IStrongRemindable grain, string name);
}

/// <summary>A grain with strong state that has reminders (<see cref="IStrongReminders"/>).</summary>
[Alias("aa.IStrongRemindable")]
public interface IStrongRemindable : IGrain
{
    /// <summary>
    /// Called on the owner when a reminder is due, then every period until it is unregistered (S9). Ticks missed while the grain had no
    /// owner fire once. A call in flight when its owner was lost is repeated.
    /// </summary>
    /// <param name="reminder">Its name.</param>
    /// <param name="cancellationToken">Cancelled when the silo stops.</param>
    /// <remarks>Exceptions are logged, and the reminder fires again when next due. If it failed because a grain or the arbiter was
    /// unreachable (<see cref="OwnerUnreachableException"/> and similar), it is retried within a minute.</remarks>
    [Alias("ReceiveStrongReminder"), ResponseTimeout("00:02:00")] // outlasts the calls that the tick makes, to hear how they end
    Task ReceiveStrongReminderAsync(string reminder, CancellationToken cancellationToken);
}
