using ActiveActive.Crdts;
using CsCheck;
using Product = ActiveActive.Crdts.Fields<
    ActiveActive.Crdts.LastWriterWinsRegister<string, ActiveActive.Crdts.TextCodec>,
    ActiveActive.Crdts.LastWriterWinsRegister<long, ActiveActive.Crdts.Int64Codec>>;

namespace ActiveActive.Tests.Crdts;

/// <summary>G6: both sites report the same conflicts, however deltas were batched, and discarded values can be replayed.</summary>
public sealed class ConflictTests
{
    /// <summary>Step kinds that assign: their values can be discarded, and are never retracted by their own site.</summary>
    private static readonly int[] Assignments = [2, 4, 12];

    private static readonly GrainLife[] Lives = Step.Lives[..2];

    private static readonly Gen<Step[]> Writes =
        Gen.Select(Gen.Int[0, 1], Gen.Int[0, Assignments.Length - 1], Gen.Int[0, 1], (
            site, kind, name) => (site, Assignments[kind], name)).Array[1, 16]
            // Stamps rise and values differ, as those of two sites with clocks do.
            .Select(all => all.Select((w, i) => new Step(w.site, w.Item2, w.name, i + 1, false)).ToArray());

    [Fact]
    public void Cut_AnyWritesAndGroupingOfDeltas_BothSitesKnowTheSameConflicts() => Gen.Select(Writes, Gen.Int)
        .Seeded().Sample((writes, seed) =>
    {
        var random = new Random(seed);
        var (states, deltas) = Apart(writes);
        var at = new Ledger[] { Deliver(states[0], deltas[1], random), Deliver(states[1], deltas[0], random) };

        Assert.Equal(at[0].State.Encode(), at[1].State.Encode());
        Assert.Equal(at[0].Told, at[1].Told);
        Assert.Equal(Deliver(states[0], [states[1]], random).Told, at[0].Told);
        Assert.Equal(Deliver(states[0], [at[1].State], random).Told, at[0].Told);
    });

    [Fact]
    public void Replay_AnyDiscardedValue_IsShownInBothSites() => Gen.Select(Writes, Gen.Int[0, 1]).Seeded().Sample((writes, site) =>
    {
        var (states, deltas) = Apart(writes);
        var merged = Deliver(states[site], deltas[1 - site], new Random(0));
        foreach (var conflict in merged.Conflicts.Values)
        {
            var replay = merged.State.Mutate(
                Lives[site], (d, m) => ConflictReplay.Restore(d, m, conflict.Replay), new HlcTimestamp(100, 0));
            var there = states[1 - site].Merge(states[site]).Merge(replay.Delta);

            Assert.Equal(replay.State.Encode(), there.Encode());
            Assert.True(replay.State.Mutate(
                Lives[site], (d, m) => ConflictReplay.Restore(d, m, conflict.Replay), new HlcTimestamp(101, 0)).Delta.IsEmpty,
                "it is shown already");
        }
    });

    [Fact]
    public void Merge_OfWritesThatSawEverything_TellsNothing() => Step.Execution.Seeded().Sample(steps =>
    {
        var (here, there) = (Causal<Document>.Empty, Causal<Document>.Empty);
        foreach (var step in steps)
        {
            var mutation = (step with { Site = 0 }).On(here);
            var next = there.Merge(mutation.Delta);
            var findings = new MergeFindings(Step.Lives[1], 0);
            next.Compare(there, mutation.Delta, findings);
            Assert.Empty(findings.Conflicts);
            (here, there) = (mutation.State, next);
        }
    });

    [Fact]
    public void Compare_NameChangedInBothSites_NamesFieldValuesAndSites()
    {
        var old = Causal<Product>.Empty.Mutate(
            Lives[0], (p, m) => Product.OfFirst(p.First.Assign(m, m.Stamp, "tea")), new HlcTimestamp(1, 0)).State;
        var a = old.Mutate(Lives[0], (p, m) => Product.OfFirst(p.First.Assign(m, m.Stamp, "green tea")), new HlcTimestamp(2, 0));
        var b = old.Mutate(
            Lives[1], (p, m) => new Product(p.First.Assign(m, m.Stamp, "black tea"), p.Second.Assign(m, m.Stamp, 5)),
            new HlcTimestamp(3, 0));
        var findings = new MergeFindings();
        a.State.Merge(b.Delta).Compare(a.State, b.Delta, findings);

        var conflict = Assert.Single(findings.Conflicts);
        Assert.Equal((MergeRule.LatestWins, 0, "black tea", "green tea"),
            (conflict.Rule, conflict.Field, conflict.Kept.Value, conflict.Other.Value));
        Assert.Equal(("b", "a", 2UL),
            (conflict.Kept.Dot.Life.Site.Value, conflict.Other.Dot.Life.Site.Value, conflict.Other.Stamp.Milliseconds));
    }

    [Fact]
    public void Compare_ConflictDeepWithin_NamesFieldAndKeys()
    {
        var a = new Step(0, 12, 1, 1, false).On(Causal<Document>.Empty);
        var b = new Step(1, 12, 1, 2, false).On(Causal<Document>.Empty);
        var findings = new MergeFindings();
        a.State.Merge(b.Delta).Compare(a.State, b.Delta, findings);

        var conflict = Assert.Single(findings.Conflicts);
        Assert.Equal((7, "k1", "v1"), (conflict.Field, Assert.Single(conflict.Keys), conflict.Other.Value));
    }

    [Fact]
    public void Compare_CountsOfBothSites_AreCombinedOnlyWhereTheOtherCannotHaveSeenThem()
    {
        var here = new Step(0, 0, 0, 3, false).On(Causal<Document>.Empty);
        var there = new Step(1, 0, 0, 4, false).On(Causal<Document>.Empty);
        var merged = here.State.Merge(there.Delta);
        MergeFindings sent = new(Lives[0], 1), kept = new(Lives[0], 0);
        merged.Compare(here.State, there.Delta, sent);
        merged.Compare(here.State, there.Delta, kept);

        Assert.Empty(sent.Conflicts);
        var combined = Assert.Single(kept.Conflicts);
        Assert.Equal((MergeRule.AddsUp, "3", "+4", true),
            (combined.Rule, combined.Kept.Value, combined.Other.Value, combined.Replay.IsEmpty));
    }

    [Fact]
    public void Restore_ArbitraryBytes_AreReadOrRefused() => Gen.Byte.Array[0, 40].Seeded().Sample(bytes =>
    {
        try
        {
            Causal<Document>.Empty.Mutate(Lives[0], (d, m) => ConflictReplay.Restore(d, m, bytes));
        }
        catch (CrdtFormatException)
        {
            // The only way to refuse.
        }
    });

    /// <summary>Both sites write concurrently.</summary>
    private static (Causal<Document>[] States, List<Causal<Document>>[] Deltas) Apart(Step[] writes)
    {
        Causal<Document>[] states = [Causal<Document>.Empty, Causal<Document>.Empty];
        List<Causal<Document>>[] deltas = [[], []];
        foreach (var write in writes)
        {
            var mutation = write.On(states[write.Site]);
            states[write.Site] = mutation.State;
            deltas[write.Site].Add(mutation.Delta);
        }

        return (states, deltas);
    }

    /// <summary>Delivers the other site's deltas, some of them merged beforehand.</summary>
    private static Ledger Deliver(Causal<Document> state, List<Causal<Document>> deltas, Random random)
    {
        var conflicts = new Dictionary<string, MergeConflict>(StringComparer.Ordinal);
        var batch = Causal<Document>.Empty;
        for (var i = 0; i < deltas.Count; i++)
        {
            batch = batch.Merge(deltas[i]);
            if (i + 1 < deltas.Count && random.Next(2) == 0) continue;
            var (merged, findings) = (state.Merge(batch), new MergeFindings());
            merged.Compare(state, batch, findings);
            foreach (var conflict in findings.Conflicts)
            {
                if (conflict.ReplacedIdIn("") is { } replaced) conflicts.Remove(replaced);
                conflicts[conflict.IdIn("")] = conflict;
            }

            (state, batch) = (merged, Causal<Document>.Empty);
        }

        return new Ledger(state, conflicts);
    }

    private sealed record Ledger(Causal<Document> State, Dictionary<string, MergeConflict> Conflicts)
    {
        public IReadOnlyList<string> Told =>
            [.. Conflicts.Values.Select(c => $"{c.IdIn("")} {c.Field} {string.Join('/', c.Keys)}: {c.Kept} over {c.Other}")
                .Order(StringComparer.Ordinal)];
    }
}
