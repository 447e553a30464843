using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Reminders;

/// <summary>Which of a group's reminders are due (S9), and which table holds them.</summary>
public sealed class ReminderAgendaTests
{
    private readonly ReminderAgenda _agenda = new();

    [Fact]
    public void Reminder_OfASlowGrain_IsNotUnderWayTwice()
    {
        _agenda.Keep("a", new(DueAt: 1_000, Period: 500));
        _agenda.Keep("b", new(DueAt: 9_000, Period: 500));

        Assert.Empty(_agenda.Take(999, 10));
        var tick = Assert.Single(_agenda.Take(7_100, 10));
        Assert.Equal("a", tick.Key);
        Assert.Empty(_agenda.Take(8_000, 10));

        _agenda.Keep("a", tick.After(tick.Kept));
        Assert.Empty(_agenda.Take(8_000, 10));
        _agenda.End("a");
        Assert.Equal(["a"], Keys(_agenda.Take(8_000, 10))); // the period that passed meanwhile
    }

    [Fact]
    public void Reminder_ThatDoesNotArrive_ComesAgainLessAndLessOften()
    {
        _agenda.Keep("a", new(DueAt: 1_000, Period: 3_600_000));
        var (now, comes) = (1_000L, new List<long>());
        for (; comes.Count < 9; now += 500)
        {
            if (_agenda.Take(now, 10).Count == 0) continue;
            comes.Add(now);
            _agenda.End("a", now);
        }

        Assert.Equal([1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000], comes.Skip(1).Zip(comes, (next, last) => next - last));
    }

    [Fact]
    public void Reminder_SetAnewWhileItsTickIsUnderWay_KeepsWhatWasSet()
    {
        _agenda.Keep("a", new(DueAt: 1_000, Period: 500));
        var tick = Assert.Single(_agenda.Take(1_000, 10));
        var anew = new StrongReminder(DueAt: 9_000, Period: 700, DueIn: 8_000);

        Assert.Equal(anew, tick.After(anew));
        _agenda.Keep("a", anew);
        _agenda.End("a");
        Assert.Empty(_agenda.Take(8_999, 10));
        Assert.Single(_agenda.Take(9_000, 10));
    }

    [Fact]
    public void Reminders_MoreThanMayComeAtOnce_ComeInTheOrderTheyAreDue()
    {
        foreach (var due in (long[])[50, 10, 40, 20, 30]) _agenda.Keep($"{due}", new(due, 1_000));

        Assert.Equal(["10", "20", "30"], Keys(_agenda.Take(100, 3)));
        Assert.Equal(["40", "50"], Keys(_agenda.Take(100, 3)));
    }

    [Fact]
    public void Reminder_SetAgainAndAgain_LeavesNothingBehind()
    {
        for (var due = 0; due < 100_000; due++) _agenda.Keep("a", new(1_000_000 + due, 1_000));

        Assert.InRange(_agenda.Awaited, 1, 2_000);
        Assert.Single(_agenda.Take(long.MaxValue, 10));
    }

    [Fact]
    public void Reminder_WhoseZoneIsMissingHere_IsLeftOutAndTold()
    {
        _agenda.Keep("a", new(1_000, 0, Cron: "0 6 * * *", Zone: "Europe/Atlantis"));
        _agenda.Keep("b", new(1_000, 500));
        var told = new List<string>();

        Assert.Empty(_agenda.Adopt(2_000, (key, reason) => told.Add($"{key}: {reason}")));

        Assert.Contains("Europe/Atlantis", Assert.Single(told), StringComparison.Ordinal);
        Assert.Equal(["b"], Keys(_agenda.Take(2_000, 10)));
    }

    [Fact]
    public void Places_OfManyReminders_AreSmallTablesAndTheFirstTakesWhatTheFirstReleaseKnows()
    {
        var places = new ReminderPlaces(tableBytes: 1_000);
        var tables = Enumerable.Range(0, 40).Select(i => places.Enter($"reminder-{i:00}", isOfFirstRelease: i % 2 == 0)).ToArray();

        Assert.InRange(tables.GroupBy(t => t).Max(t => t.Count()), 2, 10);
        Assert.All(tables.Where((_, i) => i % 2 == 1), table => Assert.NotEqual(0, table));
        Assert.Equal(0, tables[0]);
        Assert.Equal(Enumerable.Range(0, tables.Max() + 1), tables.Distinct().Order());
        Assert.Equal(tables[7], places.Enter("reminder-07", isOfFirstRelease: true)); // where it is, it stays
    }

    [Fact]
    public void Places_OfAReminderThatIsGone_AreFreeOnceNobodyChangesIt()
    {
        var places = new ReminderPlaces(tableBytes: 150);
        Assert.Equal(0, places.Enter("a", isOfFirstRelease: true));
        Assert.Equal(0, places.Enter("a", isOfFirstRelease: true));
        places.Leave("a", isThere: false);
        Assert.Equal(1, places.Enter("b", isOfFirstRelease: true));
        places.Leave("a", isThere: false);

        Assert.Equal(0, places.Enter("c", isOfFirstRelease: true));
    }

    [Fact]
    public void Places_OfAReminderInTwoTables_AreTheFirst()
    {
        var places = new ReminderPlaces(tableBytes: 1_000);
        Assert.Empty(places.Load(0, ["a", "b"]));

        Assert.Equal(["b"], places.Load(1, ["b", "c"]));
        Assert.Equal(0, places.Enter("b", isOfFirstRelease: false));
        Assert.Equal(3, places.Count);
    }

    private static IEnumerable<string> Keys(IEnumerable<ReminderTick> ticks) => ticks.Select(t => t.Key);
}
