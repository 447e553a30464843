using Cronos;

namespace ActiveActive.Arbitration;

/// <summary>
/// When a reminder comes (S9). Its schedule is a row of places in time; each is ticked once, at whichever holder's clock reaches it first,
/// and the place that comes next is written down with the tick. So the beat does not depend on when a tick was delivered, by whom, or how
/// long it took.
/// </summary>
/// <remarks>
/// <para>Places that passed while nobody served are one tick together.</para>
/// <para>Clocks differ. One that is behind finds the next place further away than its own schedule says, and waits: the place before it was
/// ticked by a clock that was ahead. Only what lies beyond the second place cannot be explained by that: some clock was wrong by more
/// than a period, and the reminder must not be silent until the others get there.</para>
/// </remarks>
internal static class ReminderBeat
{
    /// <summary>Takes over a reminder that another clock wrote, or this one before it was set back.</summary>
    /// <param name="reminder">As it is kept.</param>
    /// <param name="now">By the clock that goes on with it.</param>
    /// <returns>The same, unless it would wait too long. What differs has to be kept: reckoned anew by each holder it might never
    /// come.</returns>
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

    /// <summary>The first place behind a time; <see cref="long.MaxValue"/> when there is none.</summary>
    public static long After(StrongReminder reminder, long time)
    {
        if (time == long.MaxValue) return time;
        if (reminder.Cron is { } cron) return CronSchedule.After(cron, reminder.Zone!, time);
        var (passed, rest) = Math.DivRem(time - reminder.DueAt, reminder.Period);
        return reminder.DueAt + ((rest < 0 ? passed : passed + 1) * reminder.Period);
    }
}

/// <summary>Schedules in cron form, in a time zone: the wall clock of the zone counts, also where it is put forward or back.</summary>
internal static class CronSchedule
{
    /// <summary>Looks at a schedule before it is kept.</summary>
    /// <exception cref="InvalidRequestException">It is no schedule, or never comes, or this machine has no such zone.</exception>
    public static long First(string cron, string zone, long now) => After(cron, zone, now) is var first && first < long.MaxValue
        ? first
        : throw new InvalidRequestException(nameof(cron), $"'{cron}' never comes: there is no such day.");

    /// <summary>When it comes next behind a time, in milliseconds of Unix time; <see cref="long.MaxValue"/> when never again.</summary>
    /// <inheritdoc cref="First"/>
    public static long After(string cron, string zone, long time)
    {
        if (!CronExpression.TryParse(cron, out var expression))
            throw new InvalidRequestException(
                nameof(cron),
                $"'{cron}' is no schedule: it has five fields, minute, hour, day of the month, month and day of the week; '0 6 1 * *' is "
                + $"6:00 on the first of each month, '0 6 L * *' on its last day.");
        return expression.GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(time), Find(zone)) is { } next
            ? next.ToUnixTimeMilliseconds()
            : long.MaxValue;
    }

    private static TimeZoneInfo Find(string zone)
    {
        if (TimeZoneInfo.TryFindSystemTimeZoneById(zone, out var found)) return found;
        throw new InvalidRequestException(
            "timeZone", TimeZoneInfo.GetSystemTimeZones().Count > 1
            ? $"'{zone}' is no time zone: use a name as 'Europe/Berlin' or 'UTC'."
            : $"the time zone '{zone}' cannot be looked up, because this machine has no time zones: install the package 'tzdata'.");
    }
}
