using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Tests.Tombstones;

/// <summary>G3: large sets of lives, judged by a plain set of them.</summary>
public sealed class LifePagesTests
{
    private const int Numbers = 6000;

    [Theory]
    [InlineData(1), InlineData(3)]
    public void Set_FilledAtRandomUntilNoGapIsLeft_HoldsExactlyItsLives(int seed)
    {
        var random = new Random(seed);
        GrainLife[] all = [.. from era in "ab" from number in Enumerable.Range(0, Numbers) select Life(era, number)];
        random.Shuffle(all);
        var (set, model) = (LifeSet.Empty, new HashSet<GrainLife>());
        foreach (var (step, batch) in all.Chunk(seed == 1 ? 1000 : seed).Index())
        {
            Assert.False(set.Covers(LifeSet.Of(batch)));
            set = set.Union(LifeSet.Of(batch));
            model.UnionWith(batch);
            Assert.True(set.Covers(LifeSet.Of(batch)));
            if (seed > 1 && step % 400 > 0) continue;

            Assert.Equal(LifeSet.Of(model).Encode(), set.Encode());
            Assert.DoesNotContain(all, life => set.Contains(life) != model.Contains(life));
            LifeSet[] pages = [.. LifePages.Of(set, 100)];
            Assert.Equal((set.Intervals + 99) / 100, pages.Length);
            Assert.Equal(set.Encode(), LifePages.Join(pages).Encode());
        }

        Assert.Equal(2, set.Intervals);
    }

    [Fact]
    public void Union_OfOneLifeWithALargeSet_CopiesLittle()
    {
        var set = LifeSet.Of(Enumerable.Range(0, 100_000).Select(number => Life('a', 4 * number)));
        var one = LifeSet.Of([Life('a', 200_002)]);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var union = set.Union(one);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.Equal(100_001, union.Intervals);
    }

    private static GrainLife Life(char site, int number) => new(SiteId.Parse($"{site}"), "i1", (ulong)number);
}
