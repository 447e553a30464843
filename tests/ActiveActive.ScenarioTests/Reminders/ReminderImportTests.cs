using ActiveActive.Arbitration;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using static ActiveActive.Tests.Reminders.Reminded;

namespace ActiveActive.Tests.Reminders;

/// <summary>The rows of an application's reminder table become strong reminders, once (S9).</summary>
public sealed class ReminderImportTests
{
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(200);
    private static readonly DateTime Past = new(2020, 1, 1, 0, 0, 0, 123, DateTimeKind.Unspecified);
    private static readonly DateTime Future = Past.AddYears(100);

    private readonly string _key = ScriptedSites.NewKey();
    private readonly VolatileReminderTable _atA = new();
    private readonly VolatileReminderTable _atB = new();

    [Fact]
    public async Task Rows_OfEitherSite_FireInTheirPhaseAndDoNotComeBack()
    {
        _atA.Add<RemindedPlain>(_key, "both", Past.AddDays(-1), 2 * Often);
        _atB.Add<RemindedPlain>(_key, "both", Past, Often);
        _atA.Add<RemindedPlain>(_key, "rare", Past, Future - Past);
        _atB.Add<RemindedMerging>(_key, "merging", Past, Often);
        _atB.Add<RemindedLocal>(_key, "local", Past, Often);
        _atB.Add(GrainId.Create("remindedof`1[[int]]", _key), "generic", Past, Often);
        for (var i = 0; i <= FormerRemindersRequest.PageRows; i++) _atB.Add<RemindedPlain>("many", $"{i}", Future, Often);
        await using var sites = await StartAsync();

        Assert.Equal(
            $"{FormerRemindersRequest.PageRows + 1}",
            await sites.B.Grains.Script<RemindedPlain>("many").AskAsync(async g => (await g.GetReminders()).Count));
        var both = await StrongRingAsync("both", ring => ring.Status.Period == Often);
        Assert.Equal(Past, both.Status.FirstTickTime);
        Assert.Equal(sites.B.Id, (await StrongRingAsync("merging")).Site);
        Assert.True((await RingAsync(_key, "local")).IsFromOrleans);
        await StrongRingAsync("generic");

        await Plain(sites.B).DoAsync(g => g.CancelAsync("both"));
        await sites.LoseAAsync();
        Assert.Equal("rare", await Plain(sites.B).AskAsync(g => g.NamesAsync()));
        Assert.Empty(RingsOf(_key, "rare"));
        Assert.Equal(2, _atA.Rows.Count);
    }

    [Fact]
    public async Task Reminders_ChangedBeforeTheirImport_StayChanged()
    {
        _atA.Add<RemindedPlain>(_key, "cancelled", Future, Often);
        foreach (var name in (string[])["cancelled", "updated", "untouched"]) _atB.Add<RemindedPlain>(_key, name, Past, Often);
        _atB.IsDown = true;
        await using var sites = await StartAsync();

        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => Plain(sites.A).AskAsync(g => g.NamesAsync()));
        Assert.Contains("site b", refusal.Message, StringComparison.Ordinal);
        await Plain(sites.A).DoAsync(g => g.CancelAsync("cancelled"));
        await Plain(sites.A).DoAsync(g => g.RegisterOrUpdateReminder("updated", TimeSpan.FromDays(1), Often));
        await sites.HandOverAsync();
        _atB.IsDown = false;

        await RingAsync(_key, "untouched", 3);
        Assert.Equal("untouched updated", await Plain(sites.A).AskAsync(g => g.NamesAsync()));
        Assert.Empty(RingsOf(_key, "updated").Concat(RingsOf(_key, "cancelled")));
    }

    /// <summary>A silo with format 1 holds the others back as an older one does.</summary>
    [Fact]
    public async Task Reminders_DuringARollingUpdate_StayInTheTableUntilItsEnd()
    {
        _atA.Add<RemindedMerging>(_key, "cancelled", Future, Often);
        await using var sites = await ScriptedSites.StartAsync(Configure, silos: 1, ("Strong:Format", "1"));
        await UpdateAsync(sites.A);
        var grain = sites.A.Grains.Script<RemindedMerging>(_key);

        await grain.DoAsync(g => g.CancelAsync("cancelled"));
        await grain.DoAsync(g => g.RegisterOrUpdateReminder("meanwhile", TimeSpan.Zero, Often));
        Assert.Equal("meanwhile", Assert.Single(_atA.Rows.Keys).Name);
        Assert.True((await RingAsync(_key, "meanwhile")).IsFromOrleans);
        await UpdateAsync(sites.B);

        await Until.TrueAsync(
            "only strong ticks", () => RingsOf(_key, "meanwhile").TakeLast(5).Count(ring => !ring.IsFromOrleans) == 5);
        Assert.Equal("meanwhile", await sites.B.Grains.Script<RemindedMerging>(_key).AskAsync(g => g.NamesAsync()));

        async Task UpdateAsync(TestSite site)
        {
            await site.StopAsync();
            site.Settings["Strong:Format"] = "2";
            await site.StartAsync();
            await sites.OwnerAsync();
        }
    }

    [Theory]
    [InlineData("OwnSite", "old")]
    [InlineData("None", "")]
    public async Task Import_AsSet_NeedsNoOtherSite(string import, string names)
    {
        _atA.Add<RemindedPlain>(_key, "old", Future, Often);
        _atB.IsDown = true;
        await using var sites = await StartAsync(("Sharing:Import", import));

        Assert.Equal(names, await Plain(sites.B).AskAsync(g => g.NamesAsync()));
    }

    private Script<RemindedPlain> Plain(TestSite site) => site.Grains.Script<RemindedPlain>(_key);

    private async Task<Ring> StrongRingAsync(string name, Func<Ring, bool>? isWanted = null) => (await Until.AnswerAsync(
        $"a strong tick of '{name}'",
        () => Task.FromResult(RingsOf(_key, name).FirstOrDefault(ring => !ring.IsFromOrleans && isWanted?.Invoke(ring) != false)),
        ring => ring is not null))!;

    private Task<ScriptedSites> StartAsync(params (string, string)[] settings) => ScriptedSites.StartSharedAsync(Configure, settings);

    private void Configure(ISiloBuilder silo) => silo.AddReminders().Configure<ReminderOptions>(o => o.MinimumReminderPeriod = Often)
        .Services.AddSingleton<IReminderTable>(s => s.GetRequiredService<ISiteIdentity>().Site.Value == "a" ? _atA : _atB);
}
