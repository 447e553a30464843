using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Operator.Far;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using ActiveActive.Tests.ManySites;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.FarSites.FarFixture;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.FarSites;

/// <summary>S22, S23 and S24 with whole silos: the city is lost with its arbiter, and returns.</summary>
public sealed class PromotionTests
{
    [Fact]
    public async Task Promotion_CityDiesAmidTransfers_SplitsNoneAndRemembersOperations()
    {
        await using var sites = await StartFarAsync();
        await sites["a"].Grains.GetGrain<IStrongGroupGrain>(1).HandOverAsync(sites["b"].Id);
        await sites["a"].Purse("once").AddAsync(5, OperationId.Parse("1"));
        using var dying = new CancellationTokenSource();
        IPurse[] payers = [.. Enumerable.Range(0, 4).Select(key => sites[key % 2 == 0 ? "a" : "b"].Purse($"payer {key}"))];
        await Task.WhenAll(payers.Select((payer, key) => payer.PayAsync($"payee {key}", 1)));
        var paying = Task.WhenAll(payers.Select(async (payer, key) =>
        {
            while (!dying.IsCancellationRequested) await payer.PayAsync($"payee {key}", 1);
        }));
        for (var cut = 0; cut < 3; cut++) await sites.FollowedAsync();

        sites.CutOffFarSite();
        await dying.CancelAsync();
        await paying;
        await sites.LoseCityAsync();
        await sites.PromoteAsync();

        for (var key = 0; key < payers.Length; key++)
        {
            var received = await sites["c"].AmountAsync($"payee {key}");
            Assert.Equal((true, -received), (received > 0, await sites["c"].AmountAsync($"payer {key}")));
        }

        Assert.Equal(5, await sites["c"].Purse("once").AddAsync(5, OperationId.Parse("1")));
    }

    [Fact]
    public async Task City_Returns_IsFencedListsItsLostWritesAndGetsStrongStateBack()
    {
        await using var sites = await StartFarAsync();
        await Task.WhenAll(
            sites["a"].Purse("changed").AddAsync(1), sites["a"].Purse("cleared").AddAsync(1), sites["a"].Purse("kept").AddAsync(1));
        await sites.FollowedAsync();
        sites.CutOffFarSite();
        await Task.WhenAll(sites["a"].Purse("changed").AddAsync(10), sites["a"].Purse("cleared").ClearAsync());
        await sites.LoseCityAsync();
        await sites.PromoteAsync();
        await sites["c"].Purse("changed").AddAsync(100);

        sites.Heal();
        sites.World.Arbiter.OnCall = null;
        await Task.WhenAll(sites["a"].StartAsync(Stop), sites["b"].StartAsync(Stop));
        Assert.Equal((101, "c"), await sites["a"].Purse("changed").ReadAsync());
        await Until.TrueAsync("site c to see the city", () => Engine(sites["c"]).Reports.Snapshot().LiveSites!.Count == 3);
        Assert.Equal(1, Engine(sites["c"]).Reports.CountMembers());
        var lost = await ReturnAsync(sites);

        Assert.Equal(["changed 11", "cleared deleted"], lost);
        await sites["a"].InSyncAsync("ab");
        // Either site of the city may take a group first.
        Assert.Contains(await sites["a"].Purse("changed").ReadAsync(), new (long, string)[] { (101, "a"), (101, "b") });
        Assert.Equal(2, await sites["a"].Purse("cleared").AddAsync(1));
        await sites.FollowedAsync();
        await sites.LoseCityAsync();
        await sites.PromoteAsync();
        Assert.Equal((101, 2), (await sites["c"].AmountAsync("changed"), await sites["c"].AmountAsync("cleared")));
    }

    [Fact]
    public async Task Promotion_CityIsRunning_IsRefused()
    {
        await using var sites = await StartFarAsync();
        // Each wait of the check lasts until a silo of the city has renewed.
        var renewed = new RenewalClock(sites.World.Arbiter);
        var promotion = new FarPromotion(sites.World.FarArbiter, sites["c"].Id, TimeSpan.FromSeconds(5), renewed);

        var refusal = await Assert.ThrowsAsync<ConflictException>(() => promotion.RequireStoppedAsync(sites.World.Arbiter, Stop));

        Assert.Contains("the city is running", refusal.Message);
    }

    [Theory]
    [InlineData("{\"a\": \"<1>\"}", "\"value\":{\"a\":\"\\u003C1\\u003E\"}")]
    [InlineData("\u0001\0\u0001{\"a\":1}", "\"value\":{\"a\":1}")]
    [InlineData("\u0002\u0001{\"a\":2}", "\"value\":{\"a\":2}")]
    [InlineData("", "\"deleted\":true")]
    [InlineData("\u0001", "\"bytes\":\"AQ==\"")]
    public void LostState_IsWritten_AsOneLineOfJson(string value, string member)
    {
        using var file = new MemoryStream();

        LostWritesFile.Write(file, new(new(3), "shop.stock/a|b|x%7Cy", 9, Encoding.UTF8.GetBytes(value), IsCertain: true));

        Assert.Equal(
            $"{{\"grain\":\"shop.stock/a|b\",\"state\":\"x|y\",\"group\":3,\"position\":9,\"certain\":true,{member}}}\n",
            Encoding.UTF8.GetString(file.ToArray()));
    }

    private static OwnershipEngine Engine(TestSite site) => site.Services.GetRequiredService<StrongStateRuntime>().Engine;

    /// <returns>The key and the last value of each purse that has lost a write.</returns>
    private static async Task<string[]> ReturnAsync(TestSites sites)
    {
        var back = new CityReturn(new(sites.World.Arbiter, sites.World.FarArbiter), TimeSpan.Zero, _ => { }, TimeProvider.System);
        var state = Assert.IsType<FarState>(await back.LookAsync(Stop));
        await using DurableStrongStore a = sites.OpenStore(sites["a"]), b = sites.OpenStore(sites["b"]);
        var stores = new Dictionary<SiteId, IStrongStore> { [sites["a"].Id] = a, [sites["b"].Id] = b };
        var lost = await new LostWrites(stores, state).ListAsync(Stop).ToArrayAsync(Stop);
        Assert.All(lost, one => Assert.True(one.IsCertain));
        await back.FinishAsync(await back.UnfenceAsync(state, Stop), stores.Keys, Stop);
        Assert.Null(await back.LookAsync(Stop));
        await Until.TrueAsync("every silo to go by the city's arbiter", () =>
            sites.All.All(site => Engine(site).Reports.IsFar(sites["c"].Id)));
        // A silo with a session from the far arbiter has yet to end it, and forgets the groups' holders then.
        await Until.AnswerAsync(
            "the city's silos to have sessions at its arbiter",
            () => sites.World.Arbiter.ReadAsync([.. stores.Keys.Select(site => OwnershipKeys.Session(site, $"{site}-1"))], Stop),
            read => read.Entries.All(session => session.Exists));
        return [.. lost.Select(one => $"{one.Cell.Split('/', '|')[1]} {State(one.Value)}").Order(StringComparer.Ordinal)];

        string State(ReadOnlyMemory<byte> value) =>
            value.IsEmpty ? "deleted" : $"{sites["c"].Services.GetRequiredService<IStrongStateCodec>().Decode<Coins>(value).Amount}";
    }

    private sealed class RenewalClock(VolatileArbiter city) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var (timer, renewals) = (base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period), 0);
            // A silo sends a renewal only once its last is answered.
            city.OnCall = change =>
            {
                if (change?.Writes[0].Key == "ownership/session/a/a-1" && ++renewals == 2) timer.Change(TimeSpan.Zero, period);
                return ArbiterFault.None;
            };
            return timer;
        }
    }
}
