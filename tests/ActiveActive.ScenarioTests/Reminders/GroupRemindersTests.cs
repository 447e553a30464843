using System.Collections.Immutable;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Architecture;
using ActiveActive.Tests.Formats;
using ActiveActive.Tests.Strong;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Reminders;

/// <summary>How a group's reminders are stored (S2, S9): in small tables, and in the first release's single table.</summary>
public sealed class GroupRemindersTests
{
    private static readonly GroupId Group = new(0);
    private static readonly JsonStrongStateCodec Codec = new();
    private static readonly long Later = new DateTimeOffset(2100, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    [Fact]
    public async Task Reminders_TenThousandOfAGroup_ComeWithItToTheOtherSite()
    {
        await using var world = await StartAsync();
        var reminders = await OpenAsync(world["a-1"]);
        await Parallel.ForAsync(0, 10_000, new ParallelOptions { MaxDegreeOfParallelism = 100 }, async (i, _) =>
            await reminders.SetAsync(KeyOf(i), new(Later + i, 3_600_000, Cron: i % 2 == 0 ? "0 6 1 * *" : null, Zone: "UTC")));
        await Parallel.ForAsync(0, 1_000, async (i, _) => await reminders.RemoveAsync(KeyOf(i)));

        await HandOverAsync(world, StrongWorld.B);
        var there = await OpenAsync(world["b-1"]);

        Assert.Equal(9_000, there.Count);
        Assert.Null(there.Find(KeyOf(999)));
        Assert.Equal(Later + 1_001, there.Find(KeyOf(1_001))!.DueAt);
        Assert.Equal("0 6 1 * *", there.Find(KeyOf(9_998))!.Cron);
        Assert.InRange(there.Index.Last + 1, 100, 400);
    }

    /// <summary>An upgrade takes less than a day; until then silos of the first release may have to go on with the table.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Reminders_OfTheFirstRelease_OpenWholeAndMoveToSmallTablesADayLater(int version)
    {
        await using var world = await StartAsync();
        var captured = Path.Combine(
            Repository.Root, "tests", "ActiveActive.Tests", "Formats", "Captured", $"state-reminders.v{version}.txt");
        var (_, reminder) = Assert.Single(Codec.Decode<ReminderTable>(Printable.Read(await File.ReadAllTextAsync(captured))).Reminders);
        var old = Enumerable.Range(0, 400).ToImmutableDictionary(KeyOf, i => reminder with
        {
            DueAt = Later + i,
            DueIn = reminder.DueIn is null ? null : Later, // or they would be taken for a wrong clock's
        });
        var engine = world["a-1"].Engine;
        var table = await engine.Cells.AttachAsync<ReminderTable>(Group, ReminderTable.CellOf(0), Codec);
        await table.RunAsync(
            new StrongOperation<ReminderTable, bool>(default, _ => (new ReminderTable { Reminders = old }, true), false),
            CancellationToken.None);
        table.Release();

        await HandOverAsync(world, StrongWorld.B);
        Assert.Equal(400, (await OpenAsync(world["b-1"])).Count);
        Assert.Equal(400, await FirstTableAsync(world["b-1"]));

        world.Clock.Ahead = TimeSpan.FromDays(2);
        await HandOverAsync(world, StrongWorld.A);
        var here = await OpenAsync(world["a-1"]);
        Assert.Equal(400, here.Count);
        Assert.Equal(Enumerable.Range(0, 400).Select(i => Later + i), Enumerable.Range(0, 400).Select(i => here.Find(KeyOf(i))!.DueAt));
        Assert.InRange(await FirstTableAsync(world["a-1"]), 10, 100);

        await HandOverAsync(world, StrongWorld.B);
        Assert.Equal(400, (await OpenAsync(world["b-1"])).Count);
    }

    /// <summary>
    /// The first release's table wins: it has what a first-release holder set, and what a lost holder was about to move.
    /// </summary>
    [Fact]
    public async Task Reminder_InTwoTables_IsThatOfTheFirst()
    {
        await using var world = await StartAsync();
        var reminders = await OpenAsync(world["a-1"]);
        await reminders.SetAsync("g/1\u001fa", new(Later, 1_000, Home: "a"));
        var engine = world["a-1"].Engine;
        var table = await engine.Cells.AttachAsync<ReminderTable>(Group, ReminderTable.CellOf(0), Codec);
        await table.RunAsync(
            new StrongOperation<ReminderTable, bool>(
                default, t => (t.With("g/1\u001fa", new StrongReminder(Later + 5, 2_000)), true), false),
            CancellationToken.None);

        await HandOverAsync(world, StrongWorld.B);
        var there = await OpenAsync(world["b-1"]);
        Assert.Equal(new StrongReminder(Later + 5, 2_000), there.Find("g/1\u001fa"));
        await there.RemoveAsync("g/1\u001fa");

        await HandOverAsync(world, StrongWorld.A);
        Assert.Equal(0, (await OpenAsync(world["a-1"])).Count);
    }

    /// <summary>S9: recording a tick does not bring back a reminder that was just removed.</summary>
    [Fact]
    public async Task Reminder_RemovedWhileItsTickIsWrittenDown_IsGone()
    {
        await using var world = await StartAsync();
        var reminders = await OpenAsync(world["a-1"]);
        for (var i = 0; i < 300; i++)
        {
            await reminders.SetAsync(KeyOf(i), new(Later, 1_000));
            var arriving = Task.WhenAll(reminders.Take(Later, 1).Select(tick => Task.Run(() => reminders.ArrivedAsync(tick))));

            await reminders.RemoveAsync(KeyOf(i));
            Assert.Empty(reminders.NamesOf("order/"));
            await arriving;
            Assert.Null(reminders.Find(KeyOf(i)));
        }
    }

    /// <summary>Otherwise a grain that sets its schedule on every activation would lose the due tick.</summary>
    [Fact]
    public async Task Schedule_SetAgain_KeepsWhatIsDue()
    {
        await using var world = await StartAsync();
        var reminders = await OpenAsync(world["a-1"]);
        var monthly = new StrongReminder(Later, 1_000, Cron: "0 6 1 * *", Zone: "UTC");
        await reminders.SetAsync(KeyOf(1), monthly);

        await reminders.SetAsync(KeyOf(1), monthly with { DueAt = Later + 1 });
        Assert.Equal(monthly, reminders.Find(KeyOf(1)));

        await reminders.SetAsync(KeyOf(1), monthly with { DueAt = Later + 1, Zone = "Europe/Berlin" });
        Assert.Equal(Later + 1, reminders.Find(KeyOf(1))!.DueAt);
    }

    private static string KeyOf(int number) => $"order/{number}\u001fresume";

    private static Task<StrongWorld> StartAsync() => StrongWorld.StartAsync(silosAtA: 1, silosAtB: 1, configure: o => o.Groups = 1);

    private static Task<GroupReminders> OpenAsync(StrongSilo silo) =>
        Retry.UntilOwnedAsync(() => silo.Services.GetRequiredService<StrongReminders>().OpenAsync(Group));

    private static async Task<int> FirstTableAsync(StrongSilo silo) =>
        (await silo.Engine.Cells.AttachAsync<ReminderTable>(Group, ReminderTable.CellOf(0), Codec)).Value.Reminders.Count;

    private static async Task HandOverAsync(StrongWorld world, SiteId to)
    {
        await world.ServerOf(Group)!.Grains.GetGrain<IStrongGroupGrain>(Group.Value).HandOverAsync(to).WaitAsync(StrongWorld.Limit);
        await world.UntilAsync($"site {to} serves the group", () => world.ServerOf(Group)?.Site == to);
    }
}
