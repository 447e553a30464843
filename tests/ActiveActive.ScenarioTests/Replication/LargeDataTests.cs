using System.Diagnostics;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Replication;

/// <summary>G2, G3, O1: repair and collection with more data than one message or one sweep takes.</summary>
public sealed class LargeDataTests
{
    private const int Partition = 5;
    private const int Bucket = 7;

    /// <summary>Keys of grains that share a bucket.</summary>
    private static readonly string[] Crowd = FindCrowd(140);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task Site_LostItsStore_GetsACrowdedBucketAndManyRetiredLives(bool isOtherOlder)
    {
        await using var sites = await TwoSites.StartAsync(
            silo =>
            {
                if (isOtherOlder) NarrowLink.Use(silo, 1 << 20, GrainPagesHandler.Name, RetiredPageHandler.Name, ClassFormatHandler.Name);
                else NarrowLink.Use(silo, 2 << 10);
            },
            cancellationToken: Token);
        var format = isOtherOlder ? ClassFormat.One : ClassFormat.Two;
        await Until.TrueAsync($"format {format}", () => Part<ClassFormats>(sites.A).Format == format);
        var lives = LifeSet.Of(Enumerable.Range(1, 2000).Select(n => new GrainLife(sites.A.Id, "earlier", 2 * (ulong)n)));
        await PlantAsync(sites.A, Crowd, "word");
        Assert.True(await Part<LocalTombstones>(sites.A).RetireAsync(Partition, StoreOf(sites.A).Incarnation.Value, lives, [], Token));

        await sites.B.KillAsync();
        sites.B.LoseStore();
        await sites.B.StartAsync(Token);

        var store = StoreOf(sites.B);
        await Until.AnswerAsync("site b to be filled", () => store.Inbox.ReadAsync(Partition, sites.A.Id, Token), inbox => inbox.IsWhole);
        Assert.Equal(Crowd.Length, (await store.Digests.ListBucketAsync(Partition, Bucket, cancellationToken: Token)).Count);
        Assert.Equal(lives.Encode(), (await store.ReadRetiredAsync(Partition, Token)).Lives.Encode());
        var stored = await StoreOf(sites.A).Tombstones.ReadLivesAsync(Partition, null, Token);
        Assert.Equal(isOtherOlder ? lives.Encode() : [], stored.OneValue.ToArray());
    }

    [Fact]
    public async Task Tombstones_FarMoreThanOneBatchASweep_AreAllCollected()
    {
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.PostConfigure<ReplicationOptions>(options =>
            {
                // One batch a sweep, in both sites, would take longer than any test waits.
                options.TombstoneBatchSize = 1;
                options.SweepPeriod = TimeSpan.FromSeconds(4);
                options.TombstoneAge = TimeSpan.FromMilliseconds(100);
            }),
            cancellationToken: Token);

        await Task.WhenAll(Crowd.Select(async key =>
        {
            await sites.A.Grains.GetGrain<IWordsGrain>(key).Add("word", default, Ack.Local);
            await sites.A.Grains.GetGrain<IWordsGrain>(key).Remove("word");
        }));

        foreach (var site in new[] { sites.A, sites.B })
            await Until.AnswerAsync(
                $"site {site.Id} to forget all", () => StoreOf(site).Counts.ReadAsync(Partition, Token),
                counts => counts is { Grains: 0, Tombstones: 0 });
    }

    [Fact]
    public async Task Repair_StateTooLargeForTheLink_IsRefusedAndHoldsUpNoOther()
    {
        await using var sites = await TwoSites.StartAsync(silo => NarrowLink.Use(silo, 16 << 10), cancellationToken: Token);
        await PlantAsync(sites.A, Crowd[..1], new string('x', 20_000));
        await PlantAsync(sites.A, Crowd[1..9], "word");

        var repair = Part<PartitionRepairFactory>(sites.B).Create(Partition, sites.A.Id, ComparisonScope.Everything);
        await repair.RunAsync(Token);

        Assert.Equal(8, (await StoreOf(sites.B).Digests.ListBucketAsync(Partition, Bucket, cancellationToken: Token)).Count);
        Assert.True(repair is { TooLarge: not null, Comparison.IsWhole: false });
    }

    [Fact]
    public async Task Refill_OfAStateTooLargeForTheLink_NeverShowsItEmptyAndParksItsEvents()
    {
        await using var sites = await TwoSites.StartAsync(silo => NarrowLink.Use(silo, 16 << 10), cancellationToken: Token);
        await PlantAsync(sites.A, Crowd[..1], new string('x', 20_000));
        await sites.B.KillAsync();
        sites.B.LoseStore();
        await sites.B.StartAsync(Token);

        for (var seconds = 0; seconds <= 12; seconds += 3)
        {
            await Assert.ThrowsAsync<SiteUnavailableException>(sites.B.Grains.GetGrain<IWordsGrain>(Crowd[0]).Read);
            sites.B.Clock.Advance(TimeSpan.FromSeconds(3));
        }

        Assert.Equal(
            [MergeAnswer.TooLarge],
            await Part<GrainMerger>(sites.B).MergeAsync($"test.words/{Crowd[0]}", "words", [new(1, Encode("word"))]));
    }

    [Fact]
    public async Task MissingState_TakesTenSecondsToArrive_IsWaitedFor()
    {
        await using var sites = await TwoSites.StartAsync(silo => NarrowLink.Use(silo, 16 << 20), cancellationToken: Token);
        await PlantAsync(sites.A, Crowd[..1], new string('x', 1_000_000));
        ((NarrowLink)Part<ReplicationPeers>(sites.B).Link).BytesPerSecond = 100_000;

        var (states, silent) = await Part<MissingStates>(sites.B).FetchAllAsync(Partition, KeyOf(sites.B, Crowd[0]));

        Assert.Equal((1, 0), (states.Count, silent.Count));
    }

    [Fact]
    public async Task Pull_OfStatesOfFourMegabytes_SendsOneAtATime()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Token);
        var state = Encode(new string('x', 4_000_000));
        // In both sites, so that no repair moves them meanwhile.
        foreach (var site in new[] { sites.A, sites.B }) await PlantAsync(site, Crowd[..3], state);

        var answer = await Part<ReplicationPeers>(sites.B).Link.GetPeer(sites.A.Id).CallAsync(
            PullHandler.Name,
            PullHandler.WriteRequest(Partition, [.. Crowd[..3].Select(key => KeyOf(sites.A, key))], wantsOperations: false),
            TimeSpan.FromMinutes(1), Token);

        Assert.True(PullHandler.ReadAnswer(answer).Single().Bytes.Span.SequenceEqual(state));
    }

    [Theory]
    [InlineData(20, 1 << 30), InlineData(1_000_000, 64 << 10)]
    public async Task Scrub_OfMoreThanASecondsBudget_TakesASecondOrMore(int states, int bytes)
    {
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.PostConfigure<ReplicationOptions>(
                options => (options.AntiEntropy.ScrubStatesPerSecond, options.AntiEntropy.ScrubBytesPerSecond) = (states, bytes)),
            cancellationToken: Token);
        foreach (var site in new[] { sites.A, sites.B }) await PlantAsync(site, Crowd[..22], new string('x', 3300));
        var watch = Stopwatch.StartNew();

        await Part<PartitionRepairFactory>(sites.A).CreateScrub(Partition, sites.B.Id, Bucket).RunAsync(Token);

        Assert.InRange(watch.Elapsed, TimeSpan.FromSeconds(1), TimeSpan.MaxValue);
    }

    private static T Part<T>(TestSite site) where T : class => site.Services.GetRequiredService<T>();

    private static ReplicatedStore StoreOf(TestSite site) => Part<StoreConnection>(site).Store;

    private static string KeyOf(TestSite site, string key) => StoreOf(site).Keys.Grain($"test.words/{key}", "words").ToString();

    private static string[] FindCrowd(int grains) =>
    [
        .. Enumerable.Range(0, int.MaxValue).Where(n => ReplicatedKeys.PartitionOf($"test.words/{n}") == Partition).Select(n => $"{n}")
            .Where(key => ReplicatedKeys.BucketOf(new ReplicatedKeys("any").Grain($"test.words/{key}", "words").ToString()) == Bucket)
            .Take(grains),
    ];

    private static byte[] Encode(string word) =>
        Causal<AddWinsSet<string, TextCodec>>.Empty.Mutate(new GrainLife(SiteId.Parse("a"), "planted", 1), (words, m) => words.Add(m, word))
            .State.Encode();

    private static Task PlantAsync(TestSite site, string[] keys, string word) => PlantAsync(site, keys, Encode(word));

    /// <summary>Stores states that nobody ships.</summary>
    private static Task PlantAsync(TestSite site, string[] keys, byte[] state) => Task.WhenAll(keys.Select(async key =>
    {
        var (store, grain) = (StoreOf(site), KeyOf(site, key));
        var write = new GrainWrite
        {
            Key = grain, Name = "planted", Incarnation = store.Incarnation.Value, ExpectedVersion = 0, Schema = 1, State = state,
            Life = "", LastDot = 0, Digest = GrainDigest.Of(GrainDigest.KeyOf(grain), state),
        };
        Assert.Equal(GrainCommitStatus.Committed, (await store.WriteAsync(Partition, write)).Status);
    }));
}
