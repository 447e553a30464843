using System.Linq.Expressions;
using ActiveActive.Arbitration;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Views;

/// <summary>V1: a view finds what the same condition finds in C#, and has every write that it says it has.</summary>
public abstract class ViewConformance
{
    [Fact]
    public async Task Conditions_OnRandomStates_FindWhatTheyDoInCSharp()
    {
        await using var sites = await StartAsync();
        var (parcels, random, telling) = (new Parcels<StrongParcel>(), new Random(1), new HashSet<int>());
        await Task.WhenAll(Enumerable.Range(1, 30).Select(key => parcels.PutAsync(sites.A, key, key)));
        await parcels.AssertCurrentAsync(sites.B);

        for (var round = 0; round < 7; round++)
            foreach (var (index, condition) in Conditions(random).Index())
            {
                if (await parcels.AssertFindsAsync(sites.B, condition)) telling.Add(index);
                await parcels.AssertFindsAsync(sites.B, condition.Update(Expression.Not(condition.Body), condition.Parameters));
            }

        Assert.Equal(Enumerable.Range(0, Conditions(random).Length), telling.Order());
    }

    [Fact]
    public async Task States_WrittenAndClearedWhileASiteIsAwayOrLosesItsStore_AreFoundInBoth()
    {
        await using var sites = await StartAsync();
        var (strong, plain, replicated) = (new Parcels<StrongParcel>(), new Parcels<PlainParcel>(), new Parcels<ReplicatedParcel>());
        await WriteAsync(sites.B, round: 0);
        await AssertCurrentAsync();

        await sites.B.StopAsync();
        await WriteAsync(sites.A, round: 1);
        await sites.B.StartAsync();
        await AssertCurrentAsync();

        await sites.B.StopAsync();
        await WriteAsync(sites.A, round: 2);
        await LoseWritesAsync(sites.B);
        await sites.B.StartAsync();
        await AssertCurrentAsync();

        Task WriteAsync(TestSite site, int round) => Task.WhenAll(
            from key in Enumerable.Range(1, 12)
            let seed = (key + round) % 4 == 0 ? 0 : key + (round * 100)
            select Task.WhenAll(strong.PutAsync(site, key, seed), plain.PutAsync(site, key, seed), replicated.PutAsync(site, key, seed)));

        Task AssertCurrentAsync() => Task.WhenAll(new[] { sites.A, sites.B }.Select(site =>
            Task.WhenAll(strong.AssertCurrentAsync(site), plain.AssertCurrentAsync(site), replicated.AssertCurrentAsync(site))));
    }

    [Fact]
    public async Task Staleness_WhileTheSitesAreCut_CoversWhatIsMissing()
    {
        await using var sites = await StartAsync();
        var (strong, replicated) = (new Parcels<StrongParcel>(), new Parcels<ReplicatedParcel>());
        await Task.WhenAll(strong.AssertCurrentAsync(sites.B), replicated.AssertCurrentAsync(sites.B));

        sites.Cut();
        await Task.WhenAll(strong.PutAsync(sites.A, 1, 1), replicated.PutAsync(sites.A, 1, 1));
        var written = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(AssertStaleAsync<StrongParcel>(), AssertStaleAsync<ReplicatedParcel>());

        sites.Heal();
        await Task.WhenAll(strong.AssertCurrentAsync(sites.B), replicated.AssertCurrentAsync(sites.B));

        Task AssertStaleAsync<T>() where T : Parcel, new() => Until.HoldsAsync("several rounds of the view to pass", async () =>
        {
            var (age, page) = (TimeProvider.System.GetElapsedTime(written), await Parcels<T>.ViewOf(sites.B).FindAsync<IParcel>(_ => true));
            Assert.True(page.Grains.Count == 0 && page.Staleness > age, $"{page.Staleness} stale, without a write of {age} ago");
            return age > TimeSpan.FromSeconds(3) ? null : $"{age}";
        });
    }

    /// <summary>O9: the other store has the write, and never hears that it is committed.</summary>
    [Fact]
    public async Task OtherSite_LostRightAfterTheLastWrite_HoldsUpNoView()
    {
        await using var sites = await StartAsync();
        var parcels = new Parcels<StrongParcel>();
        await parcels.PutAsync(sites.A, 1, 1);

        sites.Cut();

        await parcels.AssertCurrentAsync(sites.A);
    }

    /// <summary>The store has a state that is prepared for some time after its commit, and for ever if its transaction dies.</summary>
    [Fact]
    public async Task Transactions_CommittedOrAbandoned_ShowOnlyWhatCommitted()
    {
        await using var sites = await StartAsync();
        var (parcels, runtime) = (new Parcels<StrongParcel>(), sites.A.Services.GetRequiredService<StrongStateRuntime>());
        await parcels.PutAsync(sites.A, 3, 3);
        await sites.A.Services.GetRequiredService<IStrongTransactions>().RunAsync(async () =>
        {
            await parcels.PutAsync(sites.A, 1, 1);
            await parcels.PutAsync(sites.A, 2, 2);
            return true;
        });
        await parcels.AssertCurrentAsync(sites.B);

        var (grain, codec) = (Parcels<StrongParcel>.GrainOf(sites.A, 4).GetGrainId(), new JsonStrongStateCodec());
        var abandoned = new PreparedState(Guid.NewGuid(), Coordinator: 0, Before: default, codec.Encode(Parcel.Of<StrongParcel>(4)));
        await GroupRecordsGrain.Of(sites.A.Grains, runtime.GroupOf(grain), runtime.Groups)
            .SeedAsync(StateRecord.CellOf(grain, "parcel"), abandoned.Encode());

        await parcels.AssertCurrentAsync(sites.B);
    }

    protected async Task<TwoSites> StartAsync()
    {
        var options = new TwoSitesOptions
        {
            Settings =
            {
                ["Strong:Groups"] = "4", ["Sharing:Strong:0"] = typeof(PlainParcelGrain).FullName, ["Silo:ResponseTimeout"] = "00:03:00",
            },
        };
        await ChooseStoresAsync(options);
        return await TwoSites.StartAsync(silo => silo.OnlyWarn(), options);
    }

    protected virtual Task ChooseStoresAsync(TwoSitesOptions options) => Task.CompletedTask;

    /// <summary>Makes the store of a stopped site one that needs a full copy.</summary>
    protected abstract Task LoseWritesAsync(TestSite site);

    private static Expression<Func<StrongParcel, bool>>[] Conditions(Random random)
    {
        var (text, few, time, none) = (Parcel.TextOf(random), random.Next(3), Parcel.TimeOf(random), default(ParcelLine));
        return
        [
            p => p.Label == text, p => p.Label == null, p => p.IsPaid == false, p => p.IsPaid && text != p.Label,
            p => p.Floor < few, p => few <= p.Floor, p => p.Floor != few, p => p.Floor.HasValue && p.Floor.Value > few,
            p => p.Price == few, p => p.Price >= 0.5m * few, p => p.Weight == few * 0.1f, p => p.Weight > 0.1,
            p => p.Serial == long.MaxValue - few, p => p.Serial < long.MaxValue, p => p.Day == (DayOfWeek)few,
            p => p.Sent == time, p => p.Sent > time, p => p.Delay <= TimeSpan.FromDays(5 * few),
            p => p.Gift == null || p.Gift.Sku == text, p => (none == null || p.Seed == none.Count) && p.Seed < 9,
            p => (p.Seed > 4 || none == null || p.Seed == none.Count) && p.Seed < 9,
            p => (p.Seed > 4 && none != null && p.Seed == none.Count) || p.Seed < 9,
            p => (!(p.Seed > 4 || none == null) && p.Seed == none.Count) || p.Seed < 9,
            p => p.Tags.Contains(text), p => p.Tags.Any(tag => tag != text), p => p.Fees.ContainsKey(text) && p.Fees[text] > 0,
            p => p.Lines.Any(line => line.Sku == text && line.Count == few), p => p.Lines.All(line => line.Count > few || line.Sku == text),
        ];
    }
}
