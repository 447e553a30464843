using ActiveActive.Drills.Histories;
using static ActiveActive.Drills.Histories.RecordedTransaction;

namespace ActiveActive.Drills.Checkers;

/// <summary>
/// Looks for proof that a history is not strictly serializable. Like Elle (Kingsbury and Alvaro 2020), it derives a precedence graph (Adya
/// 1999), in which a cycle is such a proof.
/// </summary>
/// <remarks>
/// <para>No false positives: every edge holds in every order that explains the history. No false negatives if every writer got a response
/// and read what it writes, since each register's version order is then known. It infers less about other writers.</para>
/// <para>A transaction of unknown outcome counts only when one of its values was read, and never returns. Equal timestamps count as
/// overlapping. Time is O(n log n) in the reads and writes.</para>
/// </remarks>
internal sealed class StrictSerializability
{
    private readonly RecordedTransaction[] _all;
    private readonly PrecedenceGraph _graph;
    private readonly Dictionary<(string Key, long? Value), Version> _versions = [];
    private readonly List<string> _violations = [];

    /// <summary>When each transaction has definitely taken effect; null if it may never have.</summary>
    private readonly long?[] _doneBy;

    private StrictSerializability(RecordedTransaction[] all) => (_all, _graph, _doneBy) = (
        all, new PrecedenceGraph(all.Select(t => t.InvokedAt)),
        [.. all.Select(t => t.Outcome == RecordedOutcome.Applied ? t.ReturnedAt : (long?)null)]);

    /// <summary>Checks.</summary>
    /// <param name="history">Transactions in any order.</param>
    /// <returns>One explanation per anomaly, and per knot of cycles; empty if the check passes.</returns>
    /// <exception cref="ArgumentException">Two transactions write the same value to one register.</exception>
    public static IReadOnlyList<string> Check(IEnumerable<RecordedTransaction> history)
    {
        var check = new StrictSerializability([.. history]);
        check.NoteWrites();
        check.NoteReads();
        foreach (var register in check._versions.Values.GroupBy(v => v.Key, StringComparer.Ordinal)) check.Order(register);
        check.OrderByTime();
        return [.. check._violations, .. check._graph.ShortCycles().Select(check.Explain)];
    }

    private void NoteWrites()
    {
        foreach (var (writer, transaction) in _all.Index())
            foreach (var (key, value) in transaction.Writes)
                if (!_versions.TryAdd((key, value), new Version(key, value, writer)))
                    throw new ArgumentException($"{Show(key, value)} is written twice, the second time by {transaction}.");
    }

    private void NoteReads()
    {
        foreach (var (reader, transaction) in _all.Index().Where(t => t.Item.Outcome == RecordedOutcome.Applied))
            foreach (var (key, value) in transaction.Reads)
            {
                if (value is null) _versions.TryAdd((key, null), new Version(key, null, null));
                if (!_versions.TryGetValue((key, value), out var version))
                    _violations.Add($"invented value: nobody wrote {Show(key, value)}, which {transaction} read.");
                else if (version.Writer == reader)
                    _violations.Add($"applied twice: {transaction} found {Show(key, value)}, which it writes itself.");
                else if (version.Writer is { } writer && _all[writer].Outcome == RecordedOutcome.NotApplied)
                    _violations.Add($"aborted read (G1a): {transaction} read {Show(key, value)} of {_all[writer]}.");
                else NoteRead(reader, version);
            }
    }

    private void NoteRead(int reader, Version version)
    {
        var overwrites = _all[reader].Writes.TryGetValue(version.Key, out var written);
        version.Readers.Add(reader);
        if (version.Writer is { } writer)
        {
            _doneBy[writer] = Math.Min(_doneBy[writer] ?? long.MaxValue, _all[reader].ReturnedAt);
            _graph.Add(writer, reader, overwrites ? new(Precedence.Overwritten, version) : new Reason(Precedence.Read, version));
        }

        if (!overwrites) return;
        var next = _versions[(version.Key, written)];
        next.Follows = true;
        if (version.Next is { } rival)
            _violations.Add($"lost update: {version} was read and overwritten by both {_all[rival.Writer!.Value]} and {_all[reader]}.");
        else version.Next = next;
    }

    /// <summary>
    /// If a writer read the value it replaced, the two values are adjacent. So a register's values form chains, each starting at its
    /// absence or at a write not known to have read the register, and chains do not interleave.
    /// </summary>
    private void Order(IEnumerable<Version> register)
    {
        var chains = register.Where(v => !v.Follows && (v.Writer is not { } writer || _doneBy[writer] is not null))
            .Select(Follow).ToList();
        var first = chains.Find(c => c.Head.Writer is null);
        var others = chains.Where(c => c != first).OrderBy(c => c.FirstDone).ToArray();
        if (first is not null)
            foreach (var chain in others) _graph.Add(first.End, chain.Head.Writer!.Value, null);

        // A chain precedes another if one of its transactions finished before one of the other's began. Of all such chains, the last used
        // is enough to yield a cycle where two precede each other, and keeps the edge count linear.
        var (next, latest, second) = (0, (Chain?)null, (Chain?)null);
        foreach (var chain in others.OrderBy(c => c.LastInvoked))
        {
            for (; next < others.Length && others[next].FirstDone < chain.LastInvoked; next++)
                if (latest is null || others[next].LastInvoked > latest.LastInvoked) (latest, second) = (others[next], latest);
                else if (second is null || others[next].LastInvoked > second.LastInvoked) second = others[next];
            if ((latest == chain ? second : latest) is { } before) _graph.Add(before.End, chain.Head.Writer!.Value, null);
        }
    }

    private Chain Follow(Version head)
    {
        var (firstDone, lastInvoked) = (long.MaxValue, long.MinValue);
        for (var version = head; ; version = version.Next)
        {
            foreach (var user in version.Writer is { } own ? version.Readers.Append(own) : version.Readers)
                (firstDone, lastInvoked) = (Math.Min(firstDone, _doneBy[user]!.Value), Math.Max(lastInvoked, _all[user].InvokedAt));
            var after = version.Next?.Writer ?? _graph.AddJunction(version.Writer is { } last ? _all[last].InvokedAt : long.MinValue);
            foreach (var reader in version.Readers.Where(r => r != after)) _graph.Add(reader, after, new(Precedence.Missed, version));
            if (version.Next is not null) continue;
            if (version.Writer is { } writer) _graph.Add(writer, after, new(Precedence.Overwritten, version));
            return new Chain(head, after, firstDone, lastInvoked);
        }
    }

    /// <summary>Uses a chain of junctions, one per response: an edge per pair would be quadratic.</summary>
    private void OrderByTime()
    {
        var answered = _all.Index().Where(t => t.Item.Outcome == RecordedOutcome.Applied).OrderBy(t => t.Item.ReturnedAt).ToArray();
        var (next, now) = (0, (int?)null);
        foreach (var (later, transaction) in _all.Index().Where(t => _doneBy[t.Index] is not null).OrderBy(t => t.Item.InvokedAt))
        {
            for (; next < answered.Length && answered[next].Item.ReturnedAt < transaction.InvokedAt; next++)
            {
                var junction = _graph.AddJunction(answered[next].Item.ReturnedAt);
                _graph.Add(answered[next].Index, junction, new(Precedence.Earlier, null));
                if (now is { } before) _graph.Add(before, junction, null);
                now = junction;
            }

            if (now is { } past) _graph.Add(past, later, null);
        }
    }

    private string Explain(IReadOnlyList<(int Node, Reason Why)> cycle)
    {
        var missed = cycle.Count(step => step.Why.Kind == Precedence.Missed);
        var name = missed > 1 ? "G2, such as write skew" : missed == 1 ? "G-single, such as a fractured or stale read"
            : cycle.Any(step => step.Why.Kind == Precedence.Read) ? "G1c" : "G0";
        var pairs = cycle.Select((step, i) => (A: $"T{i + 1}", B: $"T{((i + 1) % cycle.Count) + 1}", step.Why));
        var steps = pairs.Select(s => s.Why.Kind switch
        {
            Precedence.Read => $"{s.B} read {s.Why.About} of {s.A} (wr)",
            Precedence.Overwritten => $"{s.B} wrote after {s.Why.About} of {s.A} (ww)",
            Precedence.Missed => $"{s.A} read {s.Why.About}, which is older than what {s.B} wrote (rw)",
            _ => $"{s.A} was answered before {s.B} began (real time)",
        });
        return $"cycle of {cycle.Count} transactions ({name}), each of which must precede the next: {string.Join("; ", steps)}. "
            + $"{string.Join("; ", cycle.Select((step, i) => $"T{i + 1} is {_all[step.Node]}"))}.";
    }

    /// <summary>One value of one register; without a writer, its initial absence.</summary>
    private sealed class Version(string key, long? value, int? writer)
    {
        public string Key => key;

        public int? Writer => writer;

        public List<int> Readers { get; } = [];

        /// <summary>The value written by this one's reader.</summary>
        public Version? Next { get; set; }

        /// <summary>Whether its writer's read is known.</summary>
        public bool Follows { get; set; }

        public override string ToString() => Show(key, value);
    }

    /// <summary>Values of a register that follow each other directly.</summary>
    /// <param name="Head">The first.</param>
    /// <param name="End">A junction preceded by all their writers and readers.</param>
    /// <param name="FirstDone">When the first of those had definitely taken effect.</param>
    /// <param name="LastInvoked">When the last of them began.</param>
    private sealed record Chain(Version Head, int End, long FirstDone, long LastInvoked);
}
