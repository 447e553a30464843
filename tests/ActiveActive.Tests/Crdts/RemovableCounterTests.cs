using ActiveActive.Crdts;
using CsCheck;
using Lines = ActiveActive.Crdts.ObservedRemoveMap<string, ActiveActive.Crdts.RemovableCounter, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Crdts;

/// <summary>
/// G2, G3: a map of removable counters, and an observation of it, is a join, is exact under concurrent removals, and stays bounded.
/// </summary>
public sealed class RemovableCounterTests
{
    /// <summary>Captured from format 1: <see cref="Sample"/> and what is observed of it, encoded and printed in hexadecimal.</summary>
    private const string Format1 = "010201610269310701010301620269390701010202026B3002000106000402026B310101030C";

    private const string Observed1 = "01020161026931070201000300016202693907010300";

    private static readonly GrainLife A = Step.Lives[0];
    private static readonly GrainLife B = Step.Lives[1];

    private static readonly Gen<Move[]> Moves = Gen.Select(Gen.Int[0, 2], Gen.Int[0, 4], Gen.Int[0, 1], Gen.Int[1, 9], Gen.Bool,
        (site, kind, name, number, deliver) => new Move(site, kind, "k" + name, number, deliver)).Array[1, 24];

    [Fact]
    public void Merge_AnyStates_IsCommutativeAssociativeIdempotent() => Gen.Select(Moves, Gen.Int[1, 60]).Seeded().Sample((moves, burst) =>
    {
        var sites = Run(moves, burst, []);
        var (x, y, z) = (sites[0], sites[1], sites[2]);

        Assert.Equal(Bytes(x.Merge(y)), Bytes(y.Merge(x)));
        Assert.Equal(Bytes(x.Merge(y).Merge(z)), Bytes(x.Merge(y.Merge(z))));
        Assert.Equal(Bytes(x.Merge(y)), Bytes(x.Merge(y).Merge(y).Merge(x)));
        Assert.Equal(Bytes(x), Bytes(Causal<Lines>.Decode(x.Encode())));
    }, iter: 300);

    [Fact]
    public void Deltas_AnyOrderGroupingAndDuplicates_ConvergeToTheMergedStates() =>
        Gen.Select(Moves, Gen.Int[1, 40], Gen.Int).Seeded().Sample((moves, burst, seed) =>
        {
            var deltas = new List<Causal<Lines>>();
            var sites = Run(moves, burst, deltas);
            var full = sites[0].Merge(sites[1]).Merge(sites[2]);
            var random = new Random(seed);
            var arriving = deltas.Concat(deltas.Where(_ => random.Next(4) == 0)).ToArray();
            random.Shuffle(arriving);

            var (state, batch) = (Causal<Lines>.Empty, Causal<Lines>.Empty);
            foreach (var delta in arriving)
            {
                batch = batch.Merge(Causal<Lines>.Decode(delta.Encode()));
                if (random.Next(3) == 0) (state, batch) = (state.Merge(batch), Causal<Lines>.Empty);
            }

            Assert.Equal(Bytes(full), Bytes(state.Merge(batch)));
        }, iter: 200);

    /// <summary>
    /// Against a model of additions and the removals that saw them: nothing added unseen by a removal is lost, and nothing removed comes
    /// back.
    /// </summary>
    [Fact]
    public void Count_AnyExecutionWithoutFolding_IsWhatNoRemovalSaw() => Moves.Seeded().Sample(moves =>
    {
        var sites = Enumerable.Range(0, 3).Select(_ => Causal<Lines>.Empty).ToArray();
        var models = Enumerable.Range(0, 3).Select(_ => new Model()).ToArray();
        var seen = new List<(Observation Observed, HashSet<int> Additions)>();
        for (var i = 0; i < moves.Length; i++)
        {
            var move = moves[i];
            var (from, to) = ((move.Site + 1) % 3, move.Site);
            if (move.Deliver)
            {
                sites[to] = sites[to].Merge(sites[from]);
                models[to].Merge(models[from]);
            }

            if (move.Kind == 3) seen.Add((Observation.Of(sites[to].Value), models[to].Held()));
            if (move.Kind == 4 && seen.Count > 0)
            {
                var (observed, additions) = seen[move.Number % seen.Count];
                sites[to] = sites[to].Mutate(Step.Lives[to], (_, m) => Take(m, observed)).State;
                models[to].Removed.UnionWith(additions);
            }
            else if (move.Kind < 3)
            {
                sites[to] = move.On(sites[to], 1).State;
                if (move.Kind == 2) models[to].Remove(move.Name);
                else models[to].Added[i] = (move.Name, move.Number);
            }

            Assert.Equal(models[to].Counts(), Counts(sites[to].Value));
        }

        var whole = sites.Aggregate((x, y) => x.Merge(y));
        foreach (var other in models[1..]) models[0].Merge(other);
        Assert.Equal(models[0].Counts(), Counts(whole.Value));
    });

    [Fact]
    public void Removal_ConcurrentWithAnAddition_LeavesThatAdditionAlone()
    {
        var start = Add(Add(Causal<Lines>.Empty, A, 5), A, 3);
        var removed = start.Mutate(B, (lines, m) => lines.Remove(m, "k")).State;
        var added = Add(start, A, 2);

        Assert.Equal(2, Count(removed.Merge(added)));
    }

    [Fact]
    public void Additions_ManyOfOneLife_StayBoundedAndKeepTheSum()
    {
        var state = Enumerable.Range(1, 10_000).Aggregate(Causal<Lines>.Empty, (s, _) => Add(s, A, 2));

        Assert.True(state.Value.TryGet("k", out var line));
        Assert.InRange(line.Additions, RemovableCounter.MaxPerLife / 2, RemovableCounter.MaxPerLife);
        Assert.Equal(20_000, line.Count);
        Assert.InRange(state.Encode().Length, 1, 8 * RemovableCounter.MaxPerLife);
        Assert.Equal(1, state.Context.Intervals);
    }

    [Fact]
    public void Removal_ConcurrentWithFolding_LeavesTheFoldedHalfAndLosesNothing()
    {
        var start = Enumerable.Range(0, RemovableCounter.MaxPerLife).Aggregate(Causal<Lines>.Empty, (s, _) => Add(s, A, 1));
        var removed = start.Mutate(B, (lines, m) => lines.Remove(m, "k")).State;
        var folded = Add(start, A, 10);

        Assert.Equal(RemovableCounter.MaxPerLife + 10, Count(folded));
        Assert.Equal((RemovableCounter.MaxPerLife / 2) + 10, Count(removed.Merge(folded)));
    }

    [Fact]
    public void Observation_RemovedWhereItHasNotArrived_NeverAppearsThere()
    {
        var at = Causal<Lines>.Empty.Mutate(A, (lines, m) => lines.Update(m, "k", (line, n) => line.Add(n, 5)));
        var observed = Observation.Decode(Observation.Of(at.State.Value).Encode());
        var later = at.State.Mutate(A, (lines, m) => lines.Update(m, "k", (line, n) => line.Add(n, 2)));

        var elsewhere = Causal<Lines>.Empty.Mutate(B, (_, m) => Take(m, observed));

        Assert.False(elsewhere.Delta.IsEmpty);
        Assert.Empty(elsewhere.State.Merge(at.Delta).Value.Keys);
        Assert.Equal(2, Count(elsewhere.State.Merge(at.Delta).Merge(later.Delta)));
        Assert.Equal(2, Count(later.State.Merge(elsewhere.Delta)));
    }

    [Fact]
    public void Observation_OfDotsTheLifeHasNotWritten_TakesNoneOfThem()
    {
        var ahead = Observation.Of(Enumerable.Range(0, 9).Aggregate(Causal<Lines>.Empty, (s, _) => Add(s, A, 1)).Value);

        var taken = Causal<Lines>.Empty.Mutate(A, (_, m) => Take(m, ahead));

        Assert.True(taken.Delta.IsEmpty);
    }

    [Fact]
    public void Bytes_OfFormat1_AreReadAndWrittenUnchanged()
    {
        var (state, observed) = (Convert.ToHexString(Sample().Encode()), Convert.ToHexString(Observation.Of(Sample().Value).Encode()));
        Assert.True(state == Format1 && observed == Observed1, $"written today: {state} and {observed}");

        var read = Causal<Lines>.Decode(Convert.FromHexString(Format1));
        Assert.Equal([("k0", 4), ("k1", 6)], Counts(read.Value));
        Assert.Equal(Format1, Convert.ToHexString(read.Encode()));
        Assert.Equal(Observed1, Convert.ToHexString(Observation.Decode(Convert.FromHexString(Observed1)).Encode()));
    }

    [Theory]
    [InlineData("02", "format 2")]
    [InlineData("01010161016901", "too many")]
    [InlineData("01010161016901018001", "end early")]
    [InlineData("010101610169010101" + "FFFF04", "more than 65536 dots")]
    [InlineData("0101016101690101010000", "bytes too many")]
    public void Observation_ThatIsNone_IsRefused(string bytes, string reason) =>
        Assert.Contains(
            reason, Assert.Throws<CrdtFormatException>(() => Observation.Decode(Convert.FromHexString(bytes))).Message,
            StringComparison.Ordinal);

    [Fact]
    public void Decoder_AdditionBelowOne_IsRefused()
    {
        var bytes = Add(Causal<Lines>.Empty, A, 1).Encode();
        bytes[^1] = 0;

        Assert.Throws<CrdtFormatException>(() => Causal<Lines>.Decode(bytes));
    }

    [Fact]
    public void Decoder_ArbitraryBytes_RefusesOrReadsACanonicalEncoding() => Gen.Byte.Array[0, 60].Seeded().Sample(bytes =>
    {
        try
        {
            Assert.Equal(bytes, Observation.Decode(bytes).Encode());
        }
        catch (CrdtFormatException)
        {
            // Refused, as it should be.
        }
    });

    private static Causal<Lines> Sample()
    {
        var a = Add(Add(Causal<Lines>.Empty, A, 3, "k0"), A, 5, "k1");
        var b = Add(Add(Causal<Lines>.Empty, B, 9, "k1"), B, 1, "k1");
        var both = a.Merge(b).Mutate(A, (lines, m) => lines.Remove(m, "k1")).State;
        return Add(Add(both, B, 6, "k1"), A, 1, "k0");
    }

    private static Lines Take(MutationContext mutation, Observation observed)
    {
        mutation.Replace(observed);
        return Lines.Empty;
    }

    private static Causal<Lines> Add(Causal<Lines> state, GrainLife life, long amount, string key = "k") =>
        state.Mutate(life, (lines, m) => lines.Update(m, key, (line, n) => line.Add(n, amount))).State;

    private static Int128 Count(Causal<Lines> state) => state.Value.TryGet("k", out var line) ? line.Count : 0;

    private static (string, int)[] Counts(Lines lines) =>
        [.. lines.Keys.Select(k => (k, lines.TryGet(k, out var line) ? (int)line.Count : 0))];

    private static byte[] Bytes(Causal<Lines> state) => state.Encode();

    private static Causal<Lines>[] Run(Move[] moves, int burst, List<Causal<Lines>> deltas)
    {
        Causal<Lines>[] sites = [Causal<Lines>.Empty, Causal<Lines>.Empty, Causal<Lines>.Empty];
        foreach (var move in moves)
        {
            if (move.Deliver) sites[move.Site] = sites[move.Site].Merge(sites[(move.Site + 1) % 3]);
            for (var i = move.Kind == 2 ? burst : 1; i <= burst; i++)
            {
                var mutation = move.On(sites[move.Site], i);
                Assert.Equal(Bytes(mutation.State), Bytes(sites[move.Site].Merge(mutation.Delta)));
                sites[move.Site] = mutation.State;
                if (!mutation.Delta.IsEmpty) deltas.Add(mutation.Delta);
            }
        }

        return sites;
    }

    private sealed record Move(int Site, int Kind, string Name, int Number, bool Deliver)
    {
        /// <summary>Kind 2 removes; the others add.</summary>
        public Mutation<Lines> On(Causal<Lines> state, int times) => state.Mutate(Step.Lives[Site], (lines, m) =>
            Kind == 2 ? lines.Remove(m, Name) : lines.Update(m, Name, (line, n) => line.Add(n, Number * times)));
    }

    private sealed class Model
    {
        public Dictionary<int, (string Name, int Number)> Added { get; } = [];

        public HashSet<int> Removed { get; } = [];

        public void Remove(string name) => Removed.UnionWith(Added.Where(a => a.Value.Name == name).Select(a => a.Key));

        public HashSet<int> Held() => [.. Added.Keys.Except(Removed)];

        public void Merge(Model other)
        {
            foreach (var (id, addition) in other.Added) Added[id] = addition;
            Removed.UnionWith(other.Removed);
        }

        public (string, int)[] Counts() =>
            [.. Added.Where(a => !Removed.Contains(a.Key)).GroupBy(a => a.Value.Name).OrderBy(g => g.Key, StringComparer.Ordinal)
            .Select(g => (g.Key, g.Sum(a => a.Value.Number)))];
    }
}
