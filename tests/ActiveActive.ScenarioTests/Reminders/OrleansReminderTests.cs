using ActiveActive.Arbitration;
using ActiveActive.Tests.Strong;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Timers;

namespace ActiveActive.Tests.Reminders;

/// <summary>Grains that use Orleans' own reminders stay as they are, and their reminders are strong ones (S9).</summary>
public sealed class OrleansReminderTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Reminder_OfAGrainInEachSite_ComesWhereItWasSetAndElsewhereWhenThatSiteIsGone()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, silosAtB: 1, timings: StrongWorld.Brisk);
        var key = $"ported-{Guid.NewGuid():N}";
        var grain = world["b-1"].Grains.GetGrain<IPortedGrain>(key, typeof(PortedGrain).FullName); // its group is held by site a

        Assert.Equal("tick", await grain.SetAsync("tick", TimeSpan.Zero, Second));
        await grain.SetAsync("other", TimeSpan.FromDays(700), TimeSpan.FromDays(700));
        Assert.Equal("other tick; tick", await grain.NamesAsync("tick"));
        Assert.Equal("other tick; ", await grain.NamesAsync("third"));
        await Until.TrueAsync("three ticks", () => TicksOf(key).Count >= 3);
        Assert.All(TicksOf(key), t => Assert.Equal(StrongWorld.B, t.Site));

        await world.KillAsync("b-1");
        await Until.TrueAsync("a tick at site a", () => TicksOf(key).Any(t => t.Site == StrongWorld.A));
        await Retry.UntilOwnedAsync(async () =>
        {
            await world["a-1"].Grains.GetGrain<IPortedGrain>(key, typeof(PortedGrain).FullName).ClearAsync("tick");
            return true;
        });
        Assert.Equal("other; ", await world["a-1"].Grains.GetGrain<IPortedGrain>(key, typeof(PortedGrain).FullName).NamesAsync("tick"));
    }

    [Fact]
    public async Task Reminder_OfAGrainWithStrongState_ComesAtItsOwnerWithTheRightTimes()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, silosAtB: 1);
        var key = $"strong-{Guid.NewGuid():N}";
        var before = TimeProvider.System.GetUtcNow().UtcDateTime;
        await world["b-1"].Grains.GetGrain<IPortedGrain>(key, typeof(PortedStrongGrain).FullName).SetAsync("tick", Second, 2 * Second);
        var after = TimeProvider.System.GetUtcNow().UtcDateTime;
        await Until.TrueAsync("two ticks", () => TicksOf(key).Count >= 2);

        var (first, second) = (TicksOf(key)[0], TicksOf(key)[1]);
        Assert.Equal(StrongWorld.A, first.Site);
        Assert.InRange(first.Status.FirstTickTime, before + Second - TimeSpan.FromMilliseconds(1), after + Second);
        Assert.Equal(DateTimeKind.Utc, first.Status.FirstTickTime.Kind);
        Assert.Equal(2 * Second, first.Status.Period);
        Assert.True(first.Status.CurrentTickTime >= first.Status.FirstTickTime);
        Assert.Equal(first.Status.FirstTickTime, second.Status.FirstTickTime);
        Assert.True(second.Status.CurrentTickTime >= first.Status.FirstTickTime + (2 * Second));
    }

    [Fact]
    public void Group_OfAnyNumber_HasAGrainOfItsOwn()
    {
        foreach (var groups in (int[])[1, 64, StrongGroups.Max])
            for (var group = 0; group < groups; group += 7)
                Assert.Equal(
                    new GroupId(group),
                    StrongGroups.Of(GrainId.Create("aa.strong-reminders", GroupRemindersGrain.KeyOf(new(group), groups)), groups));
    }

    [Fact]
    public async Task Reminder_InASiloWithoutArbiter_IsRefusedByNameWithTheRemedy()
    {
        using var host = Host.CreateEmptyApplicationBuilder(null)
            .UseOrleans(silo => silo.UseLocalhostClustering().RefuseStrongState("set Arbiter:Kind.")).Build();
        var registry = host.Services.GetRequiredService<IReminderRegistry>();

        var refusal = await Assert.ThrowsAsync<ArbiterUnreachableException>(
            () => registry.RegisterOrUpdateReminder(GrainId.Create("invoice", "7"), "monthly", Second, Second));

        Assert.Contains("invoice/7", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("set Arbiter:Kind.", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ReminderService_SetUpByTheApplication_IsLeftAlone(bool before)
    {
        using var host = Host.CreateEmptyApplicationBuilder(null).UseOrleans(silo =>
        {
            silo.UseLocalhostClustering();
            if (before) silo.UseInMemoryReminderService();
            silo.UseStrongState(o => o.Sites.Add(StrongWorld.A));
            if (!before) silo.UseInMemoryReminderService();
        }).Build();

        Assert.Equal(typeof(IRemindable).Assembly, host.Services.GetRequiredService<IReminderRegistry>().GetType().Assembly);
    }

    private static List<PortedTick> TicksOf(string key) => [.. PortedGrain.Ticks.Where(t => t.Key == key)];
}
