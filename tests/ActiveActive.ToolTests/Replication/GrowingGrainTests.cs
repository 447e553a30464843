using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Testing;
using ActiveActive.Tests.Replicated;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.Replication;

/// <summary>Grains with many operations (S5) or a large state (G2, G3), in two sites that are not compared meanwhile.</summary>
public sealed class GrowingGrainTests(GrowingGrainTests.World world) : IClassFixture<GrowingGrainTests.World>
{
    private ReplicatedSites Sites => world.Sites;

    [Fact]
    public async Task Operations_BeyondTheRing_AreKnownForADayAndThenLeaveTheStore()
    {
        await using var sites = await ReplicatedSites.StartAsync(isOnRedis: true);
        var (words, key) = (Words(sites.A, "busy"), KeyOf("busy"));
        for (var id = 0; id < 1_010; id++) Assert.True(await words.Add("word", OperationId.Parse($"o{id}"), Ack.Local));
        await sites.A.RestAsync("test.words/busy");
        Assert.False(await words.Add("word", OperationId.Parse("o0"), Ack.Local));
        await sites.A.RestAsync("test.words/busy");
        await using var store = await ConnectionMultiplexer.ConnectAsync(sites.A.Store.ConnectionString);
        var archive = new ReplicatedKeys("default").Archive(ReplicatedKeys.PartitionOf("test.words/busy"));

        sites.A.Clock.Skew = TimeSpan.FromHours(25);

        await ReplicatedSites.UntilAsync("the ids have left the store", async () => !await store.GetDatabase().KeyExistsAsync(archive)
            && Array.TrueForAll(await store.GetDatabase().HashKeysAsync(key), field => !field.StartsWith("o")));
        Assert.Equal(["word"], await words.Read());
    }

    [Fact]
    public async Task Change_TooLargeForTheHub_ReachesTheOtherSiteByItselfAndLaterOnesUseTheHub()
    {
        var (here, there) = (Words(Sites.A, "large"), Words(Sites.B, "large"));

        await here.Add(new string('x', 4_000_000), default, Ack.Local);
        await here.Add("meanwhile", default, Ack.Local);

        await ReplicatedSites.UntilAsync("it has left the outbox", async () => await Sites.A.DirtyAsync() == 0);
        Sites.A.CutLink();
        try
        {
            await here.Add("later", default, Ack.Local);
            await ReplicatedSites.UntilAsync("all three are there", async () => (await there.Read()).Length == 3);
        }
        finally
        {
            Sites.A.HealLink();
        }

        await Assert.ThrowsAsync<StateTooLargeException>(() => here.Add(new string('y', 200_000), default, Ack.Local));
    }

    [Fact]
    public async Task Change_TooLargeForTheHubWhileTheLinkIsCut_WaitsInTheOutbox()
    {
        var here = Words(Sites.A, "cut");
        await here.Read();
        Sites.A.CutLink();
        try
        {
            await here.Add(new string('x', 1_000_000), default, Ack.Local);
            await Words(Sites.A, "beside").Add("word", default, Ack.Local);
            await ReplicatedSites.UntilAsync("only the large one waits", async () => await Sites.A.DirtyAsync() == 1);
        }
        finally
        {
            Sites.A.HealLink();
        }

        await ReplicatedSites.UntilAsync("it is there", async () => (await Words(Sites.B, "cut").Read()).Length == 1);
    }

    /// <summary>G2, F6: through the hub, and over the site link.</summary>
    [Theory]
    [InlineData(100_000), InlineData(4 << 20)]
    public async Task Changes_OfBothSitesThatPassTheLimitTogether_AreMergedAndOnlyGrowthIsRefused(int limit)
    {
        await using var sites = await TwoSites.StartAsync(
            null, new() { Settings = { ["Replication:MaxStateBytes"] = $"{limit}" } }, TestContext.Current.CancellationToken);
        IPagesGrain[] both = [sites.A.Grains.GetGrain<IPagesGrain>("full"), sites.B.Grains.GetGrain<IPagesGrain>("full")];
        var letters = limit - 1_000;
        sites.Cut();
        await Task.WhenAll(both.Select((pages, page) => pages.Write(page, 1, letters)));

        sites.Heal();

        foreach (var pages in both) await Until.AnswerAsync("both pages", pages.Letters, count => count == 2 * letters);
        await Assert.ThrowsAsync<ConflictException>(() => both[0].Write(2, 1, 10));
        await both[0].Write(1, 1, 5_000);
        await Until.AnswerAsync("the shorter page", both[1].Letters, count => count == letters + 5_000);
    }

    [Fact]
    public async Task StateClass_OfMegabytes_ShipsAndStoresASmallChangeAsASmallOne()
    {
        var (here, there) = (Sites.A.Grains.GetGrain<IPagesGrain>("book"), Sites.B.Grains.GetGrain<IPagesGrain>("book"));
        await here.Write(0, 3_000, 1_000);
        await ReplicatedSites.UntilAsync("it has left the outbox", async () => await Sites.A.DirtyAsync() == 0);
        var shipped = Shipped();

        await here.Write(1_500, 1, 10);

        await ReplicatedSites.UntilAsync("it is there", async () => await there.Letters() == 2_999_010);
        Assert.InRange(Shipped() - shipped, 0, 1_000);
        foreach (var site in new[] { Sites.A, Sites.B })
        {
            var key = new ReplicatedKeys("default").Grain("test.pages/book", "pages").ToString();
            Assert.Equal(new StoredPatches(1, 512), (await (await site.ReaderAsync()).ReadAsync(key)).Patches);
        }

        long Shipped() => Sites.A.Services.GetRequiredService<ShippedTotals>().Read().Sum(type => type.Bytes);
    }

    [Theory]
    [InlineData("s1", "no patch")]
    [InlineData("s2", null)]
    [InlineData("sn", null)]
    [InlineData("s", "no base")]
    [InlineData("v", "no version")]
    public async Task PatchedState_DamagedAtOneSite_IsNeverShownInPartAndIsMended(string field, string? damage)
    {
        Tool.Require("redis-server", "redis-server");
        var name = $"damaged-{field}";
        var words = Words(Sites.A, name);
        foreach (var word in new[] { new string('x', 10_000), "one", "two" })
            await ReplicatedSites.AnswerAsync(() => words.Add(word, default, Ack.Remote));
        await ReplicatedSites.UntilAsync("all is shipped", async () => await Sites.A.DirtyAsync() == 0);
        await Sites.A.RestAsync($"test.words/{name}");
        await using var store = await ConnectionMultiplexer.ConnectAsync(Sites.A.Store.ConnectionString);
        Assert.True(await store.GetDatabase().HashExistsAsync(KeyOf(name), field));

        await store.GetDatabase().HashSetAsync(KeyOf(name), field, damage);

        Assert.Equal(3, (await ReplicatedSites.AnswerAsync(words.Read)).Length);
        await ReplicatedSites.UntilAsync(
            "it is whole", async () => (await (await Sites.A.ReaderAsync()).ReadCheckedAsync(KeyOf(name))).IsSound);
    }

    [Fact]
    public async Task FormatOne_InForce_KeepsEveryStateWholeAndAsSmallAsEarlierReleasesDo()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:StateClassFormat"] = "1" });
        var words = Words(sites.A, "old");
        await words.Add(new string('x', 500_000), default, Ack.Local);
        await words.Add("word", default, Ack.Local);

        var error = await Assert.ThrowsAsync<StateTooLargeException>(() => words.Add(new string('y', 50_000), default, Ack.Local));

        Assert.Equal(512 << 10, error.Limit);
        Assert.Contains("Replication:StateClassFormat=2", error.Message, StringComparison.Ordinal);
        Assert.Equal(default, (await (await sites.A.ReaderAsync()).ReadAsync(KeyOf("old"))).Patches);
    }

    [Theory]
    [InlineData(false, 900_000, "SiteLink:ListenUrl"), InlineData(true, 999_424, "SiteLink:MaxPayloadBytes")]
    public async Task Change_ThatNeitherHubNorLinkCarries_IsRefusedWithTheSetting(bool hasLink, int limit, string setting)
    {
        await using var sites = await TwoSites.StartAsync(
            silo => NarrowLink.Use(silo, 1 << 20), cancellationToken: TestContext.Current.CancellationToken);
        ((NarrowLink)sites.A.Services.GetRequiredService<ReplicationPeers>().Link).IsEnabled = hasLink;
        var (here, there) = (sites.A.Grains.GetGrain<IWordsGrain>("wide"), sites.B.Grains.GetGrain<IWordsGrain>("wide"));

        var error = await Assert.ThrowsAsync<StateTooLargeException>(() => here.Add(new string('x', 1_100_000), default, Ack.Local));

        Assert.Equal(limit, error.Limit);
        Assert.Contains(setting, error.Message, StringComparison.Ordinal);
        await here.Add(new string('x', limit - 200), default, Ack.Local);
        await Until.AnswerAsync("the largest state to arrive", async () => (await there.Read()).Length, count => count == 1);
    }

    [Theory]
    [InlineData(1, MergeAnswer.TooLarge), InlineData(2, MergeAnswer.Applied)]
    public async Task Merge_BeyondWhatEarlierReleasesDecode_IsRefusedOnlyIfFormatOneIsConfigured(int configured, MergeAnswer answer)
    {
        await using var sites = await TwoSites.StartAsync(
            silo =>
            {
                NarrowLink.Use(silo, 16 << 20, ClassFormatHandler.Name);
                silo.Services.PostConfigure<ReplicationOptions>(options => options.StateClassFormat = configured);
            },
            cancellationToken: TestContext.Current.CancellationToken);
        var merger = sites.A.Services.GetRequiredService<GrainMerger>();
        var formats = sites.A.Services.GetRequiredService<ClassFormats>();
        await Until.TrueAsync("format 1", () => formats is { HasAsked: true, Format: ClassFormat.One });

        Assert.Equal(MergeAnswer.Applied, await MergeAsync("grown", 'b', 500_000));
        Assert.Equal(MergeAnswer.Applied, await MergeAsync("grown", 'c', 500_000));
        Assert.Equal(answer, await MergeAsync("grown", 'd', 100_000));
        Assert.Equal(MergeAnswer.Applied, await MergeAsync("refilled", 'b', 1_100_000));

        async Task<MergeAnswer> MergeAsync(string key, char site, int letters) => (await merger.MergeAsync(
            $"test.words/{key}", "words", [new(1, ReplicaBench.Of($"{site}", new string(site, letters)).Encode())]))[0];
    }

    private static string KeyOf(string name) => new ReplicatedKeys("default").Grain($"test.words/{name}", "words").ToString();

    public sealed class World : IAsyncLifetime
    {
        internal ReplicatedSites Sites { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Sites = await ReplicatedSites.StartAsync(isOnRedis: Tool.Find("redis-server") is not null, settings: new()
            {
                ["Replication:ComparePeriod"] = "01:00:00",
                ["SiteLink:MaxPayloadBytes"] = $"{8 << 20}",
                ["SiteLink:StreamQueueBytes"] = $"{8 << 20}",
            });
            await ReplicatedSites.UntilAsync("both sites write format 2", () => Task.FromResult(Array.TrueForAll(
                [Sites.A, Sites.B], site => site.Services.GetRequiredService<ClassFormats>().Format == ClassFormat.Two)));
        }

        public ValueTask DisposeAsync() => Sites.DisposeAsync();
    }
}

[Alias("test.IPages")]
public interface IPagesGrain : IGrainWithStringKey
{
    [Alias("Write")]
    Task Write(int first, int count, int letters);

    [Alias("Letters")]
    Task<int> Letters();
}

[GrainType("test.pages")]
internal sealed class PagesGrain([ReplicatedState("pages")] IReplicatedState<Dictionary<int, string>> pages) : Grain, IPagesGrain
{
    public Task Write(int first, int count, int letters) => pages.ChangeAsync(now =>
    {
        for (var page = first; page < first + count; page++) now[page] = $"{page}".PadRight(letters, 'x');
    });

    public Task<int> Letters() => Task.FromResult(pages.Value.Values.Sum(text => text.Length));
}
