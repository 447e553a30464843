using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Merging;

/// <summary>G8 and G9 for <c>IPersistentState</c>: merges reach the object that the grain holds, and cost it nothing.</summary>
public sealed class RefreshTests
{
    private static readonly MergedClass<Board> Boards = new MergedClass(new StateCodec()).Of<Board>();

    private readonly Site[] _sites = [new("a"), new("b")];

    /// <summary>Each site changes only tasks of its own, and remembers them by their objects, so every change has to hold.</summary>
    [Fact]
    public void Objects_HeldThroughWritesAndMerges_StayInTheStateAndLoseNoChange()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var (random, hits) = (new Random(seed), 0);
            Site[] sites = [new("a"), new("b")];
            var (roots, lists) = (Array.ConvertAll(sites, site => site.Held), Array.ConvertAll(sites, site => site.Held.Tasks));
            var own = new List<(int Site, Chore Task, int Steps)>();
            for (var step = 0; step < 40; step++)
            {
                var at = random.Next(2);
                var (site, mine) = (sites[at], own.FindLastIndex(task => task.Site == at));
                switch (random.Next(8))
                {
                    case 0: site.Write(); break;
                    case 1: site.Receive(sites[1 - at]); break;
                    case 2: site.Refresh(); break;
                    case 3: (hits, roots[at].Hits) = (hits + 1, roots[at].Hits + 1); break;
                    case 4 when mine >= 0: own[mine] = own[mine] with { Steps = ++own[mine].Task.Steps }; break;
                    case 5 when mine >= 0:
                        Assert.True(lists[at].Remove(own[mine].Task) && roots[at].ByName.Remove(own[mine].Task.Name), $"seed {seed}");
                        own.RemoveAt(mine);
                        break;
                    default:
                        own.Add((at, new() { Name = $"{step}" }, 0));
                        lists[at].Insert(random.Next(lists[at].Count + 1), own[^1].Task);
                        roots[at].ByName[$"{step}"] = new() { Name = $"{step}" };
                        break;
                }
            }

            Meet(sites);
            Assert.Equal(JsonSerializer.Serialize(roots[0]), JsonSerializer.Serialize(roots[1]));
            Assert.Equal(JsonSerializer.Serialize(Boards.Read(sites[0].State.Value)), JsonSerializer.Serialize(roots[0]));
            Assert.Equal((seed, hits, own.Count), (seed, roots[0].Hits, roots[0].ByName.Count));
            Assert.Equal(own.Select(task => $"{task.Task.Name}:{task.Steps}").Order(), lists[0].Select(t => $"{t.Name}:{t.Steps}").Order());
        }
    }

    [Fact]
    public void Entry_WithAnUnwrittenChangeWhenTheOtherSitesArrives_HasBothOnce()
    {
        var (a, b) = (_sites[0], _sites[1]);
        a.Held.Tasks.Add(new() { Name = "tea" });
        Meet(_sites);
        var held = a.Held.Tasks[0];

        held.Steps = 1;
        b.Held.Tasks[0].Name = "green tea";
        b.Write();
        a.Receive(b);
        a.Refresh();
        b.Held.Tasks[0].Name = "black tea";
        Meet(_sites);

        Assert.Same(held, Assert.Single(a.Held.Tasks));
        Assert.Equal(("black tea", 1), (held.Name, Assert.Single(b.Held.Tasks).Steps));
    }

    [Fact]
    public void Object_ThatIsImmutableOrInTwoPlaces_IsNotChangedForOthers()
    {
        var (a, b, shared, twice) = (_sites[0], _sites[1], new Stop("Rome", 1), new Chore());
        (a.Held.Next, a.Held.ByName["x"], a.Held.ByName["y"]) = (shared, twice, twice);
        Meet(_sites);

        (b.Held.Next, b.Held.ByName["x"].Steps) = (new("Rome", 2), 7);
        Meet(_sites);
        Meet(_sites);

        Assert.Equal((1, 2), (shared.Nights, a.Held.Next!.Nights));
        Assert.All(_sites, site => Assert.Equal((7, 0), (site.Held.ByName["x"].Steps, site.Held.ByName["y"].Steps)));
    }

    private static void Meet(Site[] sites)
    {
        foreach (var site in sites) site.Write();
        sites[0].Receive(sites[1]);
        sites[1].Receive(sites[0]);
        foreach (var site in sites) site.Refresh();
    }

    private sealed class Site
    {
        private static long _time;
        private readonly GrainLife _life;
        private ClassBasis _basis;

        public Site(string name) => (_life, (Held, _basis)) = (new(SiteId.Parse(name), "i1", 1), Boards.Open(MergedValue.Empty));

        public Causal<MergedValue> State { get; private set; } = Causal<MergedValue>.Empty;

        public Board Held { get; private set; }

        public void Receive(Site other) => State = State.Merge(Causal<MergedValue>.Decode(other.State.Encode()));

        public void Refresh() => (Held, _basis) = Boards.Refresh(Held, _basis, State.Value);

        public void Write() => State = State.Mutate(
            _life,
            (now, m) =>
            {
                (var delta, _basis) = Boards.Write(now, _basis, Boards.Encode(Held), m, ClassFormat.Two);
                return delta;
            },
            new((ulong)Interlocked.Increment(ref _time), 0)).State;
    }

    private sealed class Board
    {
        [AddsUp]
        public int Hits { get; set; }

        public List<Chore> Tasks { get; } = [];

        public Dictionary<string, Chore> ByName { get; set; } = [];

        public Stop? Next { get; set; }
    }

    private sealed class Chore
    {
        public string Name { get; set; } = "";

        public int Steps { get; set; }
    }
}
