using System.Linq.Expressions;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Views;

/// <summary>The grains of one view, and what they were last told. C# judges what the view finds.</summary>
internal sealed class Parcels<T> where T : Parcel, new()
{
    private readonly Dictionary<long, int> _seeds = [];

    public static IStateView<T> ViewOf(TestSite site) => site.Services.GetRequiredService<IStateView<T>>();

    public static IParcel GrainOf(TestSite site, long key) => site.Grains.GetGrain<IParcel>(key, "a/|\0", $"{typeof(T).FullName}Grain");

    /// <summary>It is repeated while a group moves, which does no harm.</summary>
    public Task PutAsync(TestSite site, long key, int seed)
    {
        _seeds[key] = seed;
        return Until.HoldsAsync(
            $"parcel {key} to be written", async () => (await Record.ExceptionAsync(() => GrainOf(site, key).PutAsync(seed)))?.ToString());
    }

    /// <summary>The first answer that claims to have all earlier writes must have them.</summary>
    public async Task AssertCurrentAsync(TestSite site)
    {
        await ViewOf(site).FindAsync<IParcel>(_ => false, new() { MaxStaleness = TimeSpan.Zero });
        await AssertFindsAsync(site, _ => true);
        foreach (var seed in _seeds.Values.Distinct().Take(4)) await AssertFindsAsync(site, parcel => parcel.Seed == seed);
    }

    /// <returns>Whether the condition tells parcels apart.</returns>
    public async Task<bool> AssertFindsAsync(TestSite site, Expression<Func<T, bool>> condition)
    {
        var (found, holds, after) = (new List<long>(), condition.Compile(), default(string));
        do
        {
            var page = await ViewOf(site).FindAsync<IParcel>(condition, new() { Limit = 16, After = after });
            Assert.All(page.Grains, grain => Assert.Equal(GrainOf(site, grain.GetPrimaryKeyLong(out _)), grain));
            found.AddRange(page.Grains.Select(grain => grain.GetPrimaryKeyLong(out _)));
            after = page.Next;
        }
        while (after is not null);

        long[] expected = [.. _seeds.Where(put => put.Value != 0 && holds(Parcel.Of<T>(put.Value))).Select(put => put.Key).Order()];
        Assert.True(
            expected.SequenceEqual(found.Order()),
            $"site {site.Id}, {condition}: expected {string.Join(' ', expected)}, actual {string.Join(' ', found.Order())}");
        return found.Count > 0 && found.Count < _seeds.Count;
    }
}
