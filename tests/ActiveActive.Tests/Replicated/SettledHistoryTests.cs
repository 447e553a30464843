using ActiveActive.Replication;
using CsCheck;

namespace ActiveActive.Tests.Replicated;

/// <summary>T3: the watermark never claims more than has replicated, whatever is queued or lagging.</summary>
public sealed class SettledHistoryTests
{
    private static readonly DateTimeOffset Begin = DateTimeOffset.UnixEpoch.AddYears(50);

    private readonly SettledHistory _history = new();

    [Fact]
    public void Until_NothingSeen_IsNotKnown() => Assert.Null(_history.Until([]));

    [Fact]
    public void Until_OneOfTheSitesLacksWhatWasShipped_IsNotKnown()
    {
        _history.Saw(Begin, [0, 0], [5, 7]);

        Assert.Null(_history.Until([[5, 7], [5, 6]]));
        Assert.Equal(Begin, _history.Until([[5, 7], [9, 7]]));
    }

    [Fact]
    public void Until_SomethingWaits_IsBeforeIt()
    {
        _history.Saw(Begin, [0, Begin.AddSeconds(-3).ToUnixTimeMilliseconds()], [0, 0]);

        Assert.Equal(Begin.AddSeconds(-3).AddMilliseconds(-1), _history.Until([[0, 0]]));
    }

    [Fact]
    public void Until_OtherSiteLagsByMoreLooksThanAreKept_StillAdvances()
    {
        for (var second = 1; second <= 1_000; second++)
        {
            _history.Saw(Begin.AddSeconds(second), [0], [second]);
            _history.Until([[second - 100]]);
        }

        Assert.InRange(_history.Until([[900]]) ?? Begin, Begin.AddSeconds(800), Begin.AddSeconds(900));
    }

    /// <summary>
    /// Two partitions take writes, ship and apply them at random: whenever an answer names a time, no write up to it is missing elsewhere.
    /// </summary>
    [Fact]
    public void Until_SiteGoesOnWriting_NeverNamesAWriteThatIsMissing() =>
        Gen.Select(Gen.Int[0, 3], Gen.Int[0, 1], Gen.Int[1, 50]).Array[1, 200].Seeded().Sample(steps =>
        {
            var (history, now) = (new SettledHistory(), Begin);
            var waiting = new[] { new List<long>(), new List<long>() };
            var shipped = new[] { new List<long>(), new List<long>() }; // the newest write in each event
            var applied = new long[2];
            var oldest = new[] { new List<long>(), new List<long>() };
            foreach (var (what, partition, pause) in steps)
            {
                now = now.AddMilliseconds(pause);
                if (what == 0) waiting[partition].Add(now.ToUnixTimeMilliseconds());
                else if (what == 1 && waiting[partition].Count > 0)
                {
                    shipped[partition].Add(waiting[partition][^1]);
                    oldest[partition].Add(waiting[partition][0]);
                    waiting[partition].Clear();
                }
                else if (what == 2) applied[partition] = Math.Min(applied[partition] + 1, shipped[partition].Count);
                else history.Saw(now, waiting.Select(w => w.FirstOrDefault()), [.. shipped.Select(s => (long)s.Count)]);

                if (history.Until([applied]) is not { } until) continue;
                for (var i = 0; i < 2; i++)
                {
                    var missing = oldest[i].Skip((int)applied[i]).Concat(waiting[i]).DefaultIfEmpty(long.MaxValue).Min();
                    Assert.True(until.ToUnixTimeMilliseconds() < missing);
                }
            }
        });
}
