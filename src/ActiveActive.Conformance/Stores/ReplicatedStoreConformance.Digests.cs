using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Conformance;

public abstract partial class ReplicatedStoreConformance
{
    [Fact]
    public async Task Digests_CountedWhileGrainsAreWritten_AreTheSumsOfWhatTheStatesCount()
    {
        await using var store = await ConnectAsync();
        // More than one script looks at, and some buckets with many of them.
        var grains = Enumerable.Range(0, 100_000).Select(i => Grain($"digested/{i}")).Where(g => g.Partition == 12).Take(700).ToArray();
        Assert.Equal(Uncounted(0), (await store.ReadDigestsAsync(12))?.Sum());

        var writing = Task.WhenAll(grains.Select(async (grain, i) =>
        {
            for (var version = 0; version < 4; version++)
            {
                // A third of them end with an empty value, which counts nothing.
                var (before, now) = (version == 0 ? 0 : 1000 * i + version, version == 3 && i % 3 == 0 ? 0 : 1000 * i + version + 1);
                var pending = version % 2 == 0 ? new PendingDelta(Bytes("d"), 0, version + 1, 0) : null;
                var write = Write(store, grain.Key, version, "s", version + 1, pending) with { DigestBefore = -before, Digest = -now };
                Assert.Equal(GrainCommitStatus.Committed, (await store.WriteAsync(12, write)).Status);
            }
        }));
        while (!writing.IsCompleted) await store.CountDigestsAsync(12);
        await writing;

        var expected = new long[ReplicatedKeys.Buckets];
        foreach (var (grain, i) in grains.Select((g, i) => (g.Key, i))) expected[ReplicatedKeys.BucketOf(grain)] -= i % 3 == 0
            ? 0 : 1000 * i + 4;
        Assert.Equal(expected, await store.ReadDigestsAsync(12));
        await store.CountDigestsAsync(12);
        Assert.Equal(expected, await store.ReadDigestsAsync(12));
    }

    [Fact]
    public async Task Digests_AfterARestartOfTheServer_AreNotReliedOnUntilCounted()
    {
        await using (var store = await ConnectAsync())
        {
            var (grain, partition) = Grain("restarted");
            await store.CountDigestsAsync(partition);
            await store.WriteAsync(partition, Write(store, grain, 0, "s", 1, null) with { Digest = 7 });
            Assert.Equal(7, (await store.ReadDigestsAsync(partition))![ReplicatedKeys.BucketOf(grain)]);
        }

        await Server.KillAsync();
        await Server.StartAsync();
        await using var again = await ConnectAsync();

        var (key, number) = Grain("restarted");
        Assert.Equal(Uncounted(7), (await again.ReadDigestsAsync(number))?.Sum());
        await again.CountDigestsAsync(number);
        Assert.Equal(7, (await again.ReadDigestsAsync(number))!.Sum());
        Assert.Equal(7, (await again.ReadAsync(key)).Digest);
    }

    /// <summary>A silo that finds the scripts already loaded gets no error that reveals the restart.</summary>
    [Fact]
    public async Task Digests_AnotherSiloMetTheRestart_AreThoseOfTheServerThatRunsForBoth()
    {
        await using var one = await ConnectAsync();
        await using var two = await ConnectAsync();
        var (grain, partition) = Grain("restarted");
        await one.CountDigestsAsync(partition);
        await one.WriteAsync(partition, Write(one, grain, 0, "s", 1, null) with { Digest = 7 });
        await Server.KillAsync();
        await Server.StartAsync();
        await UntilConnectedAsync(() => one.ReserveLivesAsync(partition, 1));

        Assert.Equal(Uncounted(7), (await UntilConnectedAsync(() => two.ReadDigestsAsync(partition)))?.Sum());
        await one.CountDigestsAsync(partition);

        Assert.Equal(7, (await two.ReadDigestsAsync(partition))?.Sum());
        Assert.Equal(7, (await one.ReadDigestsAsync(partition))?.Sum());
    }

    [Fact]
    public async Task Digest_OfOneBucketThatIsWrong_IsCountedAnewAlone()
    {
        await using var store = await ConnectAsync();
        var (grain, partition) = Grain("drifted");
        await store.CountDigestsAsync(partition);
        // As left by a writer that assumed a different previous state.
        await store.WriteAsync(partition, Write(store, grain, 0, "s", 1, null) with { DigestBefore = 5, Digest = 7 });
        Assert.Equal(2, (await store.ReadDigestsAsync(partition))!.Sum());

        await store.CountDigestAsync(partition, ReplicatedKeys.BucketOf(grain));

        Assert.Equal(7, (await store.ReadDigestsAsync(partition))![ReplicatedKeys.BucketOf(grain)]);
    }

    /// <summary>Redis may die within a commit, so it has no digests until they are counted. Other stores have the right ones.</summary>
    private long? Uncounted(long sum) => Server.IsRedis ? null : sum;
}
