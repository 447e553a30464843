using ActiveActive.Silo.Web.Core;

namespace ActiveActive.Tests.Web;

/// <summary>T8: when an entry of the cache ends.</summary>
public sealed class CacheShardTests
{
    private const long Sliding = 1000;

    private readonly CacheShard _shard = new();

    [Theory, InlineData(CacheEntry.Never), InlineData(30_000)]
    public void Entry_IsReadAtRandom_EndsOnTimeHereAndNeverEarlyAtTheNextOwner(long endsAt)
    {
        var (random, writes) = (new Random(1), 0);
        var entry = Entry("k", endsAt, Sliding).UsedAt(0);
        for (long now = 0; now < 29_900; now += random.Next(50))
        {
            var isStored = entry.MustStoreUseAt(now);
            writes += isStored ? 1 : 0;
            entry = isStored ? entry.UsedAt(now) : entry;

            var end = Math.Min(endsAt, now + Sliding);
            Assert.Equal((false, true), (entry.HasExpired(end - 1, now), entry.HasExpired(end, now)));
            Assert.Equal((false, true), (entry.HasExpired(end - 1, usedAt: null), entry.HasExpired(end + (Sliding / 4), usedAt: null)));
        }

        Assert.InRange(writes, 1, 4 * 30);
    }

    [Fact]
    public void Shard_IsTooFull_GivesUpWhatHasExpiredAndThenWhatWasUsedLongestAgo()
    {
        _shard.Note(0, new([Entry("read"), Entry("old"), Entry("newer") with { UsedBy = 5 }, Entry("over", 9) with { UsedBy = 8 }]));
        _shard.NoteUse("read", 7);

        Assert.Empty(_shard.Excess(_shard.Bytes, now: 10));
        Assert.Equal(["over", "old", "newer"], _shard.Excess(_shard.Bytes / 3, now: 10).Select(entry => entry.Key));
    }

    [Fact]
    public void Page_WouldOutgrowItsCell_MakesRoomForTheNewEntry()
    {
        var page = new CachePage([Entry("a") with { UsedBy = 2 }, Entry("b") with { UsedBy = 1 }]);

        var next = _shard.Change(page, now: 3, _ => false, Entry("c"), page.Bytes);

        Assert.Equal(["a", "c"], next.Entries.Select(entry => entry.Key));
    }

    private static CacheEntry Entry(string key, long endsAt = CacheEntry.Never, long sliding = 0) =>
        new(key, endsAt, sliding, UsedBy: 1, new byte[100]);
}
