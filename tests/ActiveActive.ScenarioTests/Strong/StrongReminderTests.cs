namespace ActiveActive.Tests.Strong;

/// <summary>Reminders of strong grains: they come at the owner, outlive it, and end when they are unregistered.</summary>
public sealed class StrongReminderTests
{
    [Fact]
    public async Task Reminder_OwnersSiteDies_ComesAtTheOtherSiteAndEndsThere()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, silosAtB: 1, timings: StrongWorld.ShortGrace);
        var key = $"alarm-{Guid.NewGuid():N}";
        await world["a-1"].Grains.GetGrain<IAlarmGrain>(key).SetAsync(TimeSpan.Zero, TimeSpan.FromSeconds(1));
        await Until.TrueAsync("two ticks at site a", () => TicksOf(key).Count(t => t.Site == StrongWorld.A) >= 2);

        await world.KillAsync("a-1");
        await Until.TrueAsync("a tick at site b", () => TicksOf(key).Any(t => t.Site == StrongWorld.B));
        await Retry.UntilOwnedAsync(async () =>
        {
            await world["b-1"].Grains.GetGrain<IAlarmGrain>(key).ClearAsync();
            return true;
        });

        Assert.Equal(TicksOf(key).OrderBy(t => t.Epoch), TicksOf(key));
        // Another reminder of the same group comes, and the one that ended does not.
        var group = world.GroupOf<IAlarmGrain>(key);
        var after = TicksOf(key).Count;
        var other = Enumerable.Range(0, 10_000).Select(i => $"{key}-{i}").First(k => world.GroupOf<IAlarmGrain>(k) == group);
        await world["b-1"].Grains.GetGrain<IAlarmGrain>(other).SetAsync(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));
        await Until.TrueAsync("two ticks of the other", () => TicksOf(other).Count >= 2);
        Assert.InRange(TicksOf(key).Count, after, after + 1); // one may have been under way
    }

    /// <summary>S9: a second reminder in the group shows when the new owner has checked.</summary>
    [Fact]
    public async Task Reminder_OfAnHour_HandedOverAgainAndAgain_ComesOnce()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, silosAtB: 1, configure: o => o.Groups = 1);
        var (hourly, other) = ($"hourly-{Guid.NewGuid():N}", $"other-{Guid.NewGuid():N}");
        await world["a-1"].Grains.GetGrain<IAlarmGrain>(hourly).SetAsync(TimeSpan.Zero, TimeSpan.FromHours(1));
        await Until.TrueAsync("the first tick", () => TicksOf(hourly).Count == 1);
        await world["a-1"].Grains.GetGrain<IAlarmGrain>(other).SetAsync(TimeSpan.Zero, TimeSpan.FromSeconds(1));

        foreach (var site in (SiteId[])[StrongWorld.B, StrongWorld.A, StrongWorld.B])
        {
            var before = TicksOf(other).Count;
            await world.ServerOf(new(0))!.Grains.GetGrain<IStrongGroupGrain>(0).HandOverAsync(site).WaitAsync(StrongWorld.Limit);
            await Until.TrueAsync(
                $"two ticks of the other at site {site}", () => TicksOf(other).Skip(before).Count(t => t.Site == site) >= 2);
        }

        Assert.Single(TicksOf(hourly));
    }

    [Fact]
    public async Task Reminder_WhoseGrainThrows_ComesAgainAndHoldsUpNobody()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1, silosAtB: 1);
        var (bad, good) = ($"bad-{Guid.NewGuid():N}", $"good-{Guid.NewGuid():N}");
        AlarmGrain.Throws[bad] = true;
        await world["a-1"].Grains.GetGrain<IAlarmGrain>(bad).SetAsync(TimeSpan.Zero, TimeSpan.FromSeconds(1));
        await world["a-1"].Grains.GetGrain<IAlarmGrain>(good).SetAsync(TimeSpan.Zero, TimeSpan.FromSeconds(1));

        await Until.TrueAsync("both come twice", () => TicksOf(bad).Count >= 2 && TicksOf(good).Count >= 2);
    }

    [Fact]
    public async Task Reminder_OneMoreThanTheGroupMayHave_IsRefusedAndLeavesTheOthers()
    {
        await using var world = await StrongWorld.StartAsync(
            silosAtA: 1, silosAtB: 1, configure: o => (o.Groups, o.MaxRemindersPerGroup) = (1, 2));
        var keys = Enumerable.Range(0, 3).Select(i => $"many-{i}-{Guid.NewGuid():N}").ToArray();
        foreach (var key in keys[..2])
            await world["a-1"].Grains.GetGrain<IAlarmGrain>(key).SetAsync(TimeSpan.FromHours(1), TimeSpan.FromHours(1));

        await Assert.ThrowsAsync<OverloadedException>(
            () => world["a-1"].Grains.GetGrain<IAlarmGrain>(keys[2]).SetAsync(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
        await world["a-1"].Grains.GetGrain<IAlarmGrain>(keys[0]).SetAsync(
            TimeSpan.FromHours(2), TimeSpan.FromHours(1)); // a change is no more
        await world["a-1"].Grains.GetGrain<IAlarmGrain>(keys[0]).ClearAsync();
        await world["a-1"].Grains.GetGrain<IAlarmGrain>(keys[2]).SetAsync(TimeSpan.Zero, TimeSpan.FromSeconds(1));

        await Until.TrueAsync("the third comes", () => TicksOf(keys[2]).Count >= 1);
        Assert.Empty(TicksOf(keys[1]));
    }

    private static List<(string Key, SiteId Site, long Epoch)> TicksOf(string key) => [.. AlarmGrain.Ticks.Where(t => t.Key == key)];
}
