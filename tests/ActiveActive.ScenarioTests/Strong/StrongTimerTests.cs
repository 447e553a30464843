using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>S3: timers of strong grains act only at the owner.</summary>
public sealed class StrongTimerTests
{
    [Fact]
    public async Task Timer_GroupMovesToTheOtherSite_EndsWhereItWas()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var key = $"ticking-{Guid.NewGuid():N}";
        var group = world.GroupOf<ITickingGrain>(key);
        await world["a-1"].Grains.GetGrain<ITickingGrain>(key).StartAsync().WaitAsync(Limit);
        await Until.TrueAsync("ticks at site a", () => At(key, A).Count(c => c > 0) >= 3);

        await world["a-1"].Grains.GetGrain<IStrongGroupGrain>(group.Value).HandOverAsync(B).WaitAsync(Limit);
        await Until.TrueAsync("the end of the activation at site a", () => At(key, A).Contains(-1));
        var atA = At(key, A);
        await Retry.UntilOwnedAsync(async () =>
        {
            await world["b-1"].Grains.GetGrain<ITickingGrain>(key).StartAsync();
            return true;
        });
        await Until.TrueAsync("ticks at site b", () => At(key, B).Count(c => c > 0) >= 10);

        Assert.Equal(atA, At(key, A));
        long[] counts = [.. atA.Concat(At(key, B)).Where(c => c > 0)];
        Assert.Equal(Enumerable.Range(1, counts.Length).Select(i => (long)i), counts);
    }

    private static List<long> At(string key, SiteId site) =>
        [.. TickingGrain.Log.Where(t => t.Key == key && t.Site == site).Select(t => t.Count)];
}
