using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.FarSites;

/// <summary>S22: a cut of real holders has the causes of all that it has, however its messages are delayed.</summary>
public sealed class CutTests
{
    private static readonly SiteId Site = SiteId.Parse("a");
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(250);

    [Fact]
    public async Task Cut_CallerWritesToEachGroupInTurn_IsAPrefixOfItsWrites()
    {
        var (taken, given) = (0, 0);
        for (var seed = 1; seed <= 200; seed++)
        {
            var city = new City(new Random(seed));
            for (var cut = 1; cut <= 10; cut++)
            {
                try
                {
                    var request = new FeedRequest(FeedKind.Cut, [.. city.Holders.Select(holder => new GroupWant(holder.Group, 0))]);
                    long[] ends =
                        [.. (await CityCut.TakeAsync(city, request, cut)).Slices.OrderBy(s => s.Group.Value).Select(s => s.Place)];
                    Assert.True(
                        ends.SequenceEqual(ends.OrderDescending()) && ends[0] - ends[^1] <= 1, $"seed {seed}: {string.Join(' ', ends)}");
                    taken++;
                }
                catch (OwnerUnreachableException)
                {
                    given++;
                }
            }
        }

        Assert.True(taken > 1000 && given > 20, $"{taken} cuts were taken, and {given} given up");
    }

    [Fact]
    public void Pause_NobodyEndsIt_EndsByItself()
    {
        var city = new City(new Random(1));
        city.Holders[0].PauseCommits(1, city.Now + LongestPause);

        city.Pass(TimeSpan.FromMilliseconds(200));
        var during = city.Holders[0].Committed;
        city.Pass(TimeSpan.FromMilliseconds(100));

        Assert.Equal((0, 1), (during, city.Holders[0].Committed));
        Assert.Null(city.Holders[0].ResumeCommits(1, city.Now));
    }

    [Fact]
    public void Entries_FarSiteIsSilentOrTooFarBehind_AreNoLongerKept()
    {
        var (far, now) = (new FarProgress(), new MonotonicTime(TimeSpan.Zero));

        Assert.Equal(5, Wanted().Trimmable(100, 0, now + TimeSpan.FromSeconds(29)));
        Assert.Equal(long.MaxValue, Wanted().Trimmable(100, 0, now + FarProgress.Patience));
        Assert.Equal(long.MaxValue, Wanted().Trimmable(6 + TrimLag.MostEntries, 0, now));
        Assert.Equal(long.MaxValue, Wanted().Trimmable(100, TrimLag.MostBytes + 1, now));

        FarProgress Wanted()
        {
            far.OnWanted(5, now);
            return far;
        }
    }

    [Fact]
    public void Answer_OfSeveralSilos_StaysWithinItsSizeAndAlwaysHasAnEntry()
    {
        var large = new LogEntry(new(1), 1, default, new byte[FeedAnswer.MostBytes + 1]);

        var answer = FeedAnswer.Of(
            [.. Enumerable.Range(0, 3).Select(group => new FeedAnswer([new(new(group), new(1), 1) { Entries = [large] }]))]);

        Assert.Equal([1, 0, 0], answer.Slices.Select(slice => slice.Entries.Count));
    }

    /// <summary>Three holders, and one caller that writes to the next as soon as its last write is acknowledged.</summary>
    private sealed class City : ICityFeed
    {
        private readonly Random _random;
        private readonly GroupLog[] _logs = [new("s"), new("s"), new("s")];
        private int _writes;

        public City(Random random)
        {
            _random = random;
            Holders = [.. _logs.Select((_, group) => new GroupHolder(new(group), new(1), "n", Site, [Site], [new(Site, "s")], new(), Now))];
            Deliver();
        }

        public GroupHolder[] Holders { get; }

        public MonotonicTime Now { get; private set; }

        public Task<FeedAnswer> AskAsync(FeedRequest request)
        {
            var slices = new List<GroupSlice>();
            foreach (var holder in Holders.OrderBy(_ => _random.Next()))
            {
                for (var steps = _random.Next(4); steps > 0; steps--) Pass(TimeSpan.FromMilliseconds(_random.Next(60) == 0 ? 300 : 1));
                if (request.Kind == FeedKind.Pause) holder.PauseCommits(request.Cut, Now + LongestPause);
                if ((request.Kind == FeedKind.Resume ? holder.ResumeCommits(request.Cut, Now)
                    : request.Wants.ElementAtOrDefault(holder.Group.Value)?.UpTo ?? 0) is { } place)
                    slices.Add(new(holder.Group, holder.Epoch, place));
            }

            return Task.FromResult(new FeedAnswer(slices));
        }

        public void Pass(TimeSpan time)
        {
            Now += time;
            foreach (var holder in Holders) holder.Tick(Now);
            if (Holders.Sum(holder => holder.Committed) == _writes) Holders[_writes++ % Holders.Length].Submit(default, default, Now);
            Deliver();
        }

        private void Deliver()
        {
            foreach (var (holder, log) in Holders.Zip(_logs))
                while (holder.TakeOutput() is [_, ..] outputs)
                    foreach (var send in outputs.OfType<SendToStore>()) holder.OnReply(Site, send.Request, send.Request.ApplyTo(log), Now);
        }
    }
}
