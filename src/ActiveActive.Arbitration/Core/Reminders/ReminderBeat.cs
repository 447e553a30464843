using Cronos;

namespace ActiveActive.Arbitration;

/// <summary>
/// When a reminder fires (S9). Its schedule is a series of time slots. Each slot fires once, on whichever holder's clock reaches it first,
/// and the next slot is stored with the tick. So the schedule does not depend on when a tick was delivered, by whom, or how long it took.
/// </summary>
/// <remarks>
/// <para>Slots missed while no silo served collapse into one tick.</para>
/// <para>Clocks differ. A slow clock finds the next slot further away than its own schedule says, and waits: a faster clock fired the
/// previous slot. That cannot explain a due time beyond the second slot: some clock was wrong by more than a period, and the reminder must
/// not stay silent until the others get there.</para>
/// </remarks>
internal static class ReminderBeat
{
    /// <summary>Adopts a reminder written by another clock, or by this one before it was set back.</summary>
    /// <param name="reminder">As stored.</param>
    /// <param name="now">The time by the adopting clock.</param>
    /// <returns>Unchanged, unless it would wait too long. A change must be stored: if each holder recomputed it, it might never
    /// fire.</returns>
    public static StrongReminder Adopt(StrongReminder reminder, long now)
    {
        var latest = reminder is { First: null, Cron: null }
            ? reminder.DueIn is { } wait ? now + wait : long.MaxValue // never later than if it had been set now
            : After(reminder, After(reminder, now));
        return reminder.DueAt <= latest ? reminder : reminder with { DueAt = latest };
    }

    /// <summary>The reminder to store once a tick has arrived.</summary>
    /// <param name="reminder">As it was when the tick began.</param>
    /// <param name="began">When that was: at or after <see cref="StrongReminder.DueAt"/>.</param>
    public static StrongReminder Ticked(StrongReminder reminder, long began) =>
        reminder with { DueAt = After(reminder, began), DueIn = null, First = reminder.First ?? reminder.DueAt };

    /// <summary>A period as it is stored: whole milliseconds, at least one.</summary>
    public static long PeriodOf(TimeSpan period) => Math.Max(1, period.Ticks / TimeSpan.TicksPerMillisecond);

    /// <summary>The first slot after a time; <see cref="long.MaxValue"/> if there is none.</summary>
    public static long After(StrongReminder reminder, long time)
    {
        if (time == long.MaxValue) return time;
        if (reminder.Cron is { } cron) return CronSchedule.After(cron, reminder.Zone!, time);
        var (passed, rest) = Math.DivRem(time - reminder.DueAt, reminder.Period);
        return reminder.DueAt + ((rest < 0 ? passed : passed + 1) * reminder.Period);
    }
}

/// <summary>Cron schedules in a time zone: they follow the zone's wall clock, even when it is put forward or back.</summary>
internal static class CronSchedule
{
    /// <summary>Validates a schedule before it is stored.</summary>
    /// <exception cref="InvalidRequestException">The schedule is invalid or never fires, or this machine lacks the zone.</exception>
    public static long First(string cron, string zone, long now) => After(cron, zone, now) is var first && first < long.MaxValue
        ? first
        : throw new InvalidRequestException(nameof(cron), $"'{cron}' never comes: there is no such day.");

    /// <summary>The next occurrence after a time, in Unix milliseconds; <see cref="long.MaxValue"/> if there is none.</summary>
    /// <inheritdoc cref="First"/>
    public static long After(string cron, string zone, long time)
    {
        if (!CronExpression.TryParse(cron, out var expression))
            throw new InvalidRequestException(
                nameof(cron),
                $"'{cron}' is not a valid schedule: it needs five fields, minute, hour, day of the month, month and day of the week; '0 6 "
                + "1 * *' is 6:00 on the first of each month, '0 6 L * *' on its last day.");
        return expression.GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(time), Find(zone)) is { } next
            ? next.ToUnixTimeMilliseconds()
            : long.MaxValue;
    }

    private static TimeZoneInfo Find(string zone)
    {
        if (TimeZoneInfo.TryFindSystemTimeZoneById(zone, out var found)) return found;
        throw new InvalidRequestException(
            "timeZone", TimeZoneInfo.GetSystemTimeZones().Count > 1
            ? $"'{zone}' is not a known time zone: use a name such as 'Europe/Berlin' or 'UTC'."
            : $"the time zone '{zone}' cannot be looked up, because this machine has no time zones: install the package 'tzdata'.");
    }
}
