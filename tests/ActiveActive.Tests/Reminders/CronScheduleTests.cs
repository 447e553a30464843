using System.Globalization;
using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Reminders;

/// <summary>Schedules by the wall clock of a time zone (S9).</summary>
public sealed class CronScheduleTests
{
    [Theory]
    // Clocks go forward from 2:00 to 3:00: a tick in the gap fires right after it.
    [InlineData("30 2 * * *", "Europe/Berlin", "2026-03-28T12:00Z", "2026-03-29T01:00Z", "2026-03-30T00:30Z")]
    // Clocks go back from 3:00 to 2:00: a tick in the repeated hour fires once.
    [InlineData("30 2 * * *", "Europe/Berlin", "2026-10-24T12:00Z", "2026-10-25T00:30Z", "2026-10-26T01:30Z")]
    [InlineData("0 6 1 * *", "America/New_York", "2026-10-15T00:00Z", "2026-11-01T11:00Z", "2026-12-01T11:00Z")]
    // Months without a 31st are skipped; "last day" is a different schedule.
    [InlineData("0 0 31 * *", "UTC", "2026-03-31T00:00Z", "2026-05-31T00:00Z", "2026-07-31T00:00Z")]
    [InlineData("0 0 L * *", "UTC", "2026-01-31T00:00Z", "2026-02-28T00:00Z", "2026-03-31T00:00Z")]
    public void Schedule_InAZone_ComesByItsWallClock(string cron, string zone, string from, string first, string second)
    {
        var after = CronSchedule.After(cron, zone, Time(from));

        Assert.Equal(Time(first), after);
        Assert.Equal(Time(second), CronSchedule.After(cron, zone, after));
    }

    [Theory]
    [InlineData("every monday", "UTC", "cron", "five fields")]
    [InlineData("0 0 30 2 *", "UTC", "cron", "never comes")]
    [InlineData("0 0 * * *", "Europe/Atlantis", "timeZone", "Europe/Berlin")]
    public void Schedule_ThatCannotBeFollowed_IsRefusedWithTheRemedy(string cron, string zone, string field, string remedy)
    {
        var refusal = Assert.Throws<InvalidRequestException>(() => CronSchedule.First(cron, zone, 0));

        Assert.Equal(field, refusal.Field);
        Assert.Contains(remedy, refusal.Message, StringComparison.Ordinal);
    }

    private static long Time(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
}
