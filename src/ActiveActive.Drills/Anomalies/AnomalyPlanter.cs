using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Drills.Anomalies;

/// <summary>Injects one anomaly into a recorded run, so the record looks as if it had happened.</summary>
public static class AnomalyPlanter
{
    /// <summary>Injects it.</summary>
    /// <returns>The run with the anomaly; null if too little happened in the run to place it.</returns>
    public static RecordedRun? Plant(RecordedRun run, Anomaly anomaly)
    {
        ArgumentNullException.ThrowIfNull(run);
        return anomaly switch
        {
            Anomaly.LostAdd => LoseAdd(run),
            Anomaly.Resurrected => Resurrect(run),
            Anomaly.CountedTwice => CountTwice(run),
            Anomaly.StaleRead => ReadStale(run),
            Anomaly.Diverged => Diverge(run),
            Anomaly.StaleAnswer => AnswerStale(run),
            Anomaly.OldMemory => AnswerFromOldMemory(run),
            Anomaly.WriteSkew => TransactionPlanter.SkewWrites(run),
            Anomaly.FracturedRead => TransactionPlanter.FractureRead(run),
            Anomaly.LostUpdate => TransactionPlanter.LoseUpdate(run),
            Anomaly.AbortedRead => TransactionPlanter.ReadAborted(run),
            Anomaly.HalfTransfer => TransactionPlanter.HalveTransfer(run),
            Anomaly.DoubledTransfer => TransactionPlanter.DoubleTransfer(run),
            _ => throw new ArgumentOutOfRangeException(nameof(anomaly), anomaly, "is no anomaly."),
        };
    }

    private static RecordedRun? LoseAdd(RecordedRun run)
    {
        var kept = new SetEvidence(run.Replicated).Elements.FirstOrDefault(e =>
            e.Adds.Any(add => add.IsAcknowledged && !SetEvidence.IsPossiblyRemoved(e, add))
            && run.States.All(s => s.Sets.TryGetValue(e.Key, out var items) && items.Contains(e.Item)));
        return kept is null ? null : WithSet(run, kept.Key, items => items.Remove(kept.Item));
    }

    private static RecordedRun? Resurrect(RecordedRun run)
    {
        var evidence = new SetEvidence(run.Replicated);
        var removed = evidence.Elements.FirstOrDefault(e =>
            e.Adds.Any(a => a.IsPossible) && e.Adds.Where(a => a.IsPossible).All(a => evidence.IsSurelyRemoved(e, a))
            && run.States.All(s => s.Sets.TryGetValue(e.Key, out var items) && !items.Contains(e.Item)));
        return removed is null ? null : WithSet(run, removed.Key, items => items.Add(removed.Item));
    }

    /// <summary>Picks a place where unknown operations cannot explain the second effect.</summary>
    private static RecordedRun? CountTwice(RecordedRun run)
    {
        foreach (var key in CountersExact.Keys(run.Replicated))
        {
            if (CountersExact.PossibleSums(key) is not { } sums || run.States.Any(s => !s.Counters.ContainsKey(key.Key))) continue;
            var value = run.States[0].Counters[key.Key];
            if (key.FirstOrDefault(e => e.IsAcknowledged && e.First.Delta != 0 && !sums.Contains(value + e.First.Delta)) is not { } twice)
                continue;
            return run with
            {
                States = [.. run.States.Select(s => s with
                {
                    Counters = new Dictionary<string, long>(s.Counters, StringComparer.Ordinal) { [key.Key] = value + twice.First.Delta },
                })],
            };
        }

        return null;
    }

    /// <summary>
    /// Needs a value with only one possible writer, and a write entirely between that one and the read: no order explains the read.
    /// </summary>
    private static RecordedRun? ReadStale(RecordedRun run)
    {
        foreach (var key in run.Strong.GroupBy(o => o.Key, StringComparer.Ordinal))
        {
            var writes = key.Where(o => o is { Kind: OperationKind.Write, Outcome: RecordedOutcome.Applied }).OrderBy(o => o.InvokedAt)
                .ToArray();
            var once = key.Where(o => o.Kind is OperationKind.Write or OperationKind.CompareAndSwap).GroupBy(o => o.Argument)
                .Where(g => g.Count() == 1).Select(g => g.Key).ToHashSet();
            foreach (var read in key.Where(o => o is { Kind: OperationKind.Read, Outcome: RecordedOutcome.Applied }))
            {
                var overwriting = writes.LastOrDefault(w => w.ReturnedAt < read.InvokedAt);
                var old = overwriting is null
                    ? null : writes.LastOrDefault(w => w.ReturnedAt < overwriting.InvokedAt && once.Contains(w.Argument));
                if (old is not null)
                    return run with
                    {
                        Strong =
                        [.. run.Strong.Select(o => ReferenceEquals(o, read) ? o with { Result = old.Argument } : o)]
                    };
            }
        }

        return null;
    }

    private static RecordedRun? Diverge(RecordedRun run)
    {
        if (run.States.Count < 2 || run.States[^1].Stored.Count == 0) return null;
        var last = run.States[^1];
        var name = last.Stored.Keys.Order(StringComparer.Ordinal).First();
        return run with
        {
            States = [.. run.States.SkipLast(1),
                last with { Stored = new Dictionary<string, string>(
                    last.Stored, StringComparer.Ordinal) { [name] = $"not {last.Stored[name]}" } }],
        };
    }

    private static RecordedRun? AnswerStale(RecordedRun run) =>
        run.Answers.FirstOrDefault(a => a is { Source: not SiteAnswer.Store, Items.Count: > 0 }) is not { } answer
            ? null
            : run with
            {
                Answers =
                [.. run.Answers.Select(
                    a => ReferenceEquals(a, answer) ? a with { Items = [.. a.Items!.SkipLast(1)], Version = a.Version - 1 } : a)]
            };

    private static RecordedRun? AnswerFromOldMemory(RecordedRun run)
    {
        var elements = new SetEvidence(run.Replicated).Elements.ToLookup(e => e.Key, StringComparer.Ordinal);
        foreach (var read in run.Replicated.Where(o => o is { Outcome: RecordedOutcome.Applied, Items: not null }))
            if (elements[read.Key].FirstOrDefault(
                e => read.Items!.Contains(e.Item)
                && e.Adds.Any(add => ReadsRecent.MustShow(read, e, add, run.Header.TrustedUnits))) is { } known)
                return run with
                {
                    Replicated =
                    [.. run.Replicated.Select(
                        o => ReferenceEquals(o, read) ? o with { Items = [.. o.Items!.Where(i => i != known.Item)] } : o)]
                };
        return null;
    }

    private static RecordedRun WithSet(RecordedRun run, string key, Action<HashSet<string>> change) => run with
    {
        States = [.. run.States.Select(state =>
        {
            var items = state.Sets[key].ToHashSet(StringComparer.Ordinal);
            change(items);
            return state with { Sets = new Dictionary<string, IReadOnlySet<string>>(state.Sets, StringComparer.Ordinal) { [key] = items } };
        })],
    };
}

/// <summary>A violation to inject into a recorded run, to show that a check detects it.</summary>
public enum Anomaly
{
    /// <summary>An acknowledged addition that nobody can have removed is missing at every site.</summary>
    LostAdd = 0,

    /// <summary>An element that was definitely removed is present at every site.</summary>
    Resurrected = 1,

    /// <summary>An acknowledged addition to a counter took effect twice at every site.</summary>
    CountedTwice = 2,

    /// <summary>A read of a register returned a value that had been overwritten before the read began.</summary>
    StaleRead = 3,

    /// <summary>The two sites hold different bytes.</summary>
    Diverged = 4,

    /// <summary>After healing one silo answers without an element that its site's store holds.</summary>
    StaleAnswer = 5,

    /// <summary>Under load, a silo answers without an element that its site acknowledged long before.</summary>
    OldMemory = 6,

    /// <summary>Two transactions each overwrite what the other one has read.</summary>
    WriteSkew = 7,

    /// <summary>A transaction sees one write of another, and not its other one.</summary>
    FracturedRead = 8,

    /// <summary>Two transactions read the same value, and both overwrite it.</summary>
    LostUpdate = 9,

    /// <summary>A read sees a write from a transaction reported as not applied.</summary>
    AbortedRead = 10,

    /// <summary>An acknowledged transfer debited one account but did not credit the other.</summary>
    HalfTransfer = 11,

    /// <summary>An acknowledged transfer took effect twice.</summary>
    DoubledTransfer = 12,
}
