using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Reminders;

/// <summary>S9: one tick per period, whoever owns the grain; a missed tick fires once.</summary>
public sealed class ReminderBeatTests
{
    private const long Hour = 3_600_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Beat_AnyCourseOfEvents_IsKept(bool areClocksWrong) =>
        Assert.Empty(
            Enumerable.Range(0, 500).Select(seed => new BeatSimulation(BeatRules.Real, seed, areClocksWrong).Run()).OfType<string>());

    /// <summary>Every rule must be necessary: removing it has to fail the simulation.</summary>
    [Theory]
    [InlineData("from the end of a tick", "lost its beat")]
    [InlineData("not written down", "came twice for one period")]
    [InlineData("one by one", "came for each period that was missed")]
    [InlineData("next place by the own clock", "came twice for one period")]
    [InlineData("as another clock wrote it", "was silent")]
    [InlineData("first place after a clock that was wrong", "came twice in a period when a clock was set back")]
    public void Beat_WithoutOneOfItsRules_IsLost(string rule, string expected)
    {
        var real = BeatRules.Real;
        var rules = rule switch
        {
            "from the end of a tick" =>
                real with { Ticked = (r, _, end) => r with { DueAt = end + r.Period, DueIn = null, First = r.DueAt } },
            "not written down" => real with { Ticked = (r, began, end) => real.Ticked(r, began, end) with { DueAt = r.DueAt } },
            "one by one" => real with { Ticked = (r, _, _) => r with { DueAt = r.DueAt + r.Period, DueIn = null, First = r.DueAt } },
            "next place by the own clock" =>
                real with { Adopt = (r, now) => r with { DueAt = Math.Min(r.DueAt, ReminderBeat.After(r, now)) } },
            "as another clock wrote it" => real with { Adopt = (r, _) => r },
            _ => real with
            {
                Adopt = (r, now) => real.Adopt(r, now) is var right && right != r && r.First is not null
                    ? r with { DueAt = ReminderBeat.After(r, now) } : right,
            },
        };

        var problems = Enumerable.Range(0, 500)
            .SelectMany(seed => new[] { false, true }.Select(wrong => new BeatSimulation(rules, seed, wrong).Run())).OfType<string>();

        Assert.Contains(problems, p => p.Contains(expected, StringComparison.Ordinal));
    }

    [Fact]
    public void Reminder_OfAnHour_HandedOverTwiceAMinute_TicksOnceAnHour()
    {
        var kept = new StrongReminder(DueAt: Hour, Hour, DueIn: Hour);
        var ticks = new List<long>();
        for (var now = 0L; now <= 5 * Hour; now += 30_000)
        {
            var mine = ReminderBeat.Adopt(kept, now);
            if (mine.DueAt > now) continue;
            ticks.Add(now);
            kept = ReminderBeat.Ticked(mine, now);
        }

        Assert.Equal([Hour, 2 * Hour, 3 * Hour, 4 * Hour, 5 * Hour], ticks);
    }

    /// <summary>The site that set it was ten minutes ahead, and died. The first release kept only when it was due.</summary>
    [Theory]
    [InlineData(2_000L, 1_000L, 3_000L)]
    [InlineData(2_000L, 602_000L, 602_000L)]
    [InlineData(null, 1_000L, 602_000L)]
    public void Reminder_SetByAClockThatWasAhead_WaitsNoLongerThanAsked(long? dueIn, long read, long expected) =>
        Assert.Equal(expected, ReminderBeat.Adopt(new(DueAt: 602_000, Period: 500, dueIn), read).DueAt);

    [Fact]
    public void Reminder_TickedByAClockThatIsAMinuteAhead_WaitsForItsNextPlace()
    {
        var ticked = ReminderBeat.Ticked(new(DueAt: 12 * Hour, Hour), began: 12 * Hour);

        Assert.Equal(13 * Hour, ReminderBeat.Adopt(ticked, (12 * Hour) - 50_000).DueAt);
    }
}
