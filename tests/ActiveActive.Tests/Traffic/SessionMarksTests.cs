using ActiveActive.Traffic;
using CsCheck;

namespace ActiveActive.Tests.Traffic;

/// <summary>T3: what a session remembers of where it wrote, in a few dozen bytes.</summary>
public sealed class SessionMarksTests
{
    private static readonly SiteId[] Sites = [SiteId.Parse("a"), SiteId.Parse("b"), SiteId.Parse("a-long-site-name")];
    private static readonly DateTimeOffset Begin = DateTimeOffset.UnixEpoch.AddYears(50);

    /// <summary>However the clocks of gateways differ: the newest write at each site is remembered.</summary>
    [Fact]
    public void Marks_AnyWrites_AreTheNewestOfEachSite() => Gen.Select(Gen.Int[0, 2], Gen.Int[-300, 5000]).Array[1, 50]
        .Seeded().Sample(writes =>
    {
        var (marks, now, newest) = (SessionMarks.None, Begin, new Dictionary<SiteId, long>());
        foreach (var (site, pause) in writes)
        {
            now = now.AddMilliseconds(pause);
            marks = SessionMarks.TryRead(marks.With(Sites[site], now).ToBytes())!;
            newest[Sites[site]] = Math.Max(newest.GetValueOrDefault(Sites[site]), now.ToUnixTimeMilliseconds());
        }

        Assert.Equal(newest.Select(n => new SiteMark(n.Key, n.Value)).ToHashSet(), marks.Writes.ToHashSet());
        Assert.Equal(Sites[writes[^1].Item1], marks.Writes[0].Site);
        Assert.InRange(marks.ToBytes().Length, 10, 60);
    });

    [Fact]
    public void Marks_OfMoreSitesThanThereAre_KeepTheNewest()
    {
        var marks = SessionMarks.None;
        for (var i = 0; i < SessionMarks.MaxSites + 1; i++) marks = marks.With(SiteId.Parse($"s{i}"), Begin.AddSeconds(i));

        Assert.Equal(["s8", "s7", "s6", "s5", "s4", "s3", "s2", "s1"], marks.Writes.Select(w => w.Site.Value));
        Assert.NotNull(SessionMarks.TryRead(marks.ToBytes()));
    }

    [Fact]
    public void Bytes_OfAnythingElse_AreNoMarks() => Gen.Byte.Array[0, 60].Seeded().Sample(bytes =>
    {
        if (SessionMarks.TryRead(bytes) is { } read) Assert.Equal(bytes, read.ToBytes());
    });
}
