using System.Diagnostics.Metrics;
using System.Net;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.Tests.Architecture;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Doctor;

/// <summary>How a process's instruments become its concerns, and when those end.</summary>
public sealed class CheckupTests
{
    /// <summary>Its instruments have the names of the product's.</summary>
    private const string MeterOfImitations = "Imitations";

    private static readonly EventWatch Knocks = new("Knocks", (n, who) => $"heard {Watches.Count(n, "knock")} of {who}", "") { Least = 3 };
    private static readonly DateTime Noon = new(2030, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    public static TheoryData<string> Instruments => [.. Watches.ByInstrument.Keys.Order(StringComparer.Ordinal)];

    [Theory, MemberData(nameof(Instruments))]
    public void Instrument_ThatIsWatched_BecomesAConcern(string instrument)
    {
        var (watch, time, value) = (Watches.ByInstrument[instrument], new FakeTimeProvider(), 0d);
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var meters = services.GetRequiredService<IMeterFactory>();
        using var checkup = new Checkup(meters, [], time, NullLogger<Checkup>.Instance);
        var subject = new[] { "mine", "duplicate", "behind", "lasting" }.First(watch.Only ?? (_ => true));
        meters.Create(MeterOfImitations).CreateObservableGauge(
            instrument, () => new Measurement<double>(value, KeyValuePair.Create<string, object?>(watch.By ?? "none", subject)));
        checkup.Read();

        value = watch is LevelWatch level && (level.IsDate || level.IsBad(0)) ? 0 : 1e7;
        checkup.Read();
        time.Advance(watch is LevelWatch { Grace: var grace } ? grace : TimeSpan.Zero);

        Assert.Contains(checkup.Read(), concern => concern.Kind == watch.Kind && concern.Subject == (watch.By is null ? "" : subject)
            && concern.IsCurrent == watch is not EventWatch { Least: EventWatch.Never });
    }

    /// <summary>A renamed instrument would silence its finding, and nothing else would notice.</summary>
    [Fact]
    public void Instruments_ThatAreWatched_AreThoseOfTheProduct()
    {
        var sources = string.Concat(Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(file) != "Watches.cs").Select(File.ReadAllText));

        Assert.All(Watches.ByInstrument.Keys.Where(name => name.StartsWith("activeactive.", StringComparison.Ordinal)),
            name => Assert.True(sources.Contains($"\"{name}\"", StringComparison.Ordinal), name));
    }

    [Fact]
    public void Events_AreCurrentForAMinute_ThenANote_ThenForgotten()
    {
        var log = new ConcernLog();
        log.Count(Knocks, "ann", 2, null, Seconds(0));
        Assert.Empty(Read(log, 5));

        log.Count(Knocks, "ann", 1_000, "loudly", Seconds(20));

        Assert.Equal([("heard 1,002 knocks of ann in the last minute: loudly", true, 30)], Read(log, 30));
        Assert.Equal([("heard 1,002 knocks of ann in the last 15 min: loudly", false, 61)], Read(log, 81));
        Assert.Empty(Read(log, 921));
    }

    [Fact]
    public void Events_ThatComeThickAndFast_AreOverSoonAfterTheLast()
    {
        var (log, flood) = (new ConcernLog(), Knocks with { Quiet = Seconds(10) });

        log.Count(flood, "ann", 500, null, Seconds(0));

        Assert.Equal([("heard 500 knocks of ann in the last 15 min", false, 11)], Read(log, 11));
        log.Count(flood, "ann", 1, null, Seconds(30));
        Assert.Equal([("heard 501 knocks of ann in the last minute", true, 2)], Read(log, 32));
    }

    [Fact]
    public void Events_OfEndlessSubjectsAndTexts_StayBoundedAndAreAllCounted()
    {
        var log = new ConcernLog();

        for (var i = 0; i < 1_000; i++) log.Count(Knocks, $"{i}", 3, new('x', 70_000), Seconds(0));

        var concerns = log.Read(Seconds(0));
        Assert.Equal(ConcernLog.MostSubjects, concerns.Count);
        Assert.StartsWith("heard 2,955 knocks", concerns[0].What, StringComparison.Ordinal);
        Assert.All(concerns, concern => Assert.InRange(concern.What.Length, 0, ConcernLog.MostDetailLength + 60));
    }

    [Fact]
    public void Level_ThatRecoversInBetween_BeginsItsGraceAnew()
    {
        var log = new ConcernLog();
        var fill = new LevelWatch("Fill", (level, _) => $"is at {level}", "") { IsBad = level => level > 0.5, Grace = Seconds(10) };

        foreach (var (at, level) in new[] { (0, 0.9), (5, 0.1), (10, 0.8), (15, 0.7) }) log.Measure([(fill, "", level)], Seconds(at));

        Assert.Empty(Read(log, 15));
        Assert.Equal([("is at 0.7", true, 10)], Read(log, 20));
        log.Measure([], Seconds(21));
        Assert.Empty(Read(log, 21));
    }

    /// <summary>F1: without a supervisor, only the membership table can tell a silo that died from one that was stopped.</summary>
    [Fact]
    public void Silos_ThatWereVotedOut_AreLostUntilEachIsReplaced()
    {
        var peer = Silo("peer", started: -600);
        MembershipEntry[] table =
        [
            peer, Dead("stopped", null), Dead("restarted", peer), Silo("restarted", started: -1), Dead("pod-1", peer), Dead("pod-2", peer),
            Silo("pod-3", started: -1),
        ];

        Assert.Equal([("restarted", false), ("pod-1", false), ("pod-2", true)], Lost(Noon));
        Assert.Equal([("pod-2", true)], Lost(Noon.AddMinutes(30)));

        IEnumerable<(string, bool)> Lost(DateTime now) => LostSilos.Of(table, now).Select(silo => (silo.Name, silo.Concerns[0].IsCurrent));
    }

    [Fact]
    public void Events_ThatWaitForAnotherSite_AgeFromTheOldestThatIsUnconfirmed()
    {
        var ages = new ActiveActive.Replication.UnconfirmedAges();
        foreach (var at in new[] { 1, 2, 3 }) ages.Look(new Dictionary<int, (string, long)> { [7] = ("one", 10 * at) }, at);

        ages.Confirm(7, 9);
        Assert.Equal(1, ages.Oldest);
        ages.Confirm(7, 20);
        Assert.Equal(3, ages.Oldest);
        ages.Look(new Dictionary<int, (string, long)> { [7] = ("another", 1) }, 4);
        Assert.Equal(4, ages.Oldest);
        ages.Look(new Dictionary<int, (string, long)>(), 5);
        Assert.Null(ages.Oldest);
    }

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    private static (string What, bool IsCurrent, int Age)[] Read(ConcernLog log, int at) =>
        [.. log.Read(Seconds(at)).Select(concern => (concern.What, concern.IsCurrent, (int)concern.Age.TotalSeconds))];

    private static MembershipEntry Silo(string name, int started) => new()
    {
        SiloName = name, Status = SiloStatus.Active, StartTime = Noon.AddMinutes(started), IAmAliveTime = Noon.AddMinutes(-3),
        SiloAddress = SiloAddress.New(IPAddress.Loopback, 1 + name.Sum(c => c), 1_000 + started),
    };

    private static MembershipEntry Dead(string name, MembershipEntry? by)
    {
        var silo = Silo(name, started: -600);
        silo.Status = SiloStatus.Dead;
        silo.AddSuspector((by ?? silo).SiloAddress, Noon.AddMinutes(-2));
        return silo;
    }
}
