using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>What must hold after every step.</summary>
internal sealed class ReplicatedInvariants
{
    /// <summary>Maximum age of an activation's cached state, in microseconds.</summary>
    public const long MostAge = 5_000_000;

    private readonly Dictionary<(string Grain, string Life, long Dot), string> _minted = [];
    private readonly Dictionary<string, string> _owners = new(StringComparer.Ordinal);
    private readonly HashSet<(string Incarnation, long Number)> _numbers = [];
    private readonly Dictionary<(string Incarnation, string Grain), long> _versions = [];

    /// <summary>G5: a dot identifies one write forever, even a write that a store lost. A state never forgets a dot it has seen.</summary>
    public void Accepted(SiteId site, string incarnation, GrainRecord before, GrainWrite write, LifeSet retired)
    {
        if (write.Removes) return;
        // A reader from before the removal must not mistake a new grain for the old one.
        if (write.Version <= _versions.GetValueOrDefault((incarnation, write.Key)))
            throw new InvariantBrokenException($"version {write.Version} of {write.Key} at {site} names two writes");
        _versions[(incarnation, write.Key)] = write.Version;
        if (write.Pending is not null)
        {
            var key = (write.Key, write.Life, write.LastDot);
            var payload = Convert.ToHexString(write.State.Span);
            if (_minted.TryGetValue(key, out var other) && other != payload)
                throw new InvariantBrokenException($"G5: dot {write.Life}#{write.LastDot} of {write.Key} was used twice at {site}");
            _minted[key] = payload;
            // Retiring one grain's life would remove the other grain's data.
            if (!_owners.TryAdd(write.Life, write.Key) && _owners[write.Life] != write.Key)
                throw new InvariantBrokenException(
                    $"G3: life {write.Life} of {_owners[write.Life]} was given to {write.Key} as well, at {site}");
        }

        if (before.Version == 0) return;
        var (was, now) = (Causal<Basket>.Decode(before.State).Context.Without(retired), Causal<Basket>.Decode(write.State).Context);
        if (!now.Covers(was)) throw new InvariantBrokenException($"G3: a write of {write.Key} at {site} forgot dots its store had seen");
    }

    /// <summary>G6: every value that a state hides is in the same store's conflict ledger, against the value shown.</summary>
    public static void Recorded(SiteId site, string key, GrainRecord record)
    {
        var (value, findings) = (Causal<Basket>.Decode(record.State).Value, new MergeFindings());
        value.Compare(Basket.Empty, value, findings);
        foreach (var conflict in findings.Conflicts.Where(c => c.Rule == MergeRule.LatestWins))
        {
            var told = record.Conflicts.Select(c => ConflictRecord.Decode(c.Content.Span)).FirstOrDefault(c => c?.Id == conflict.IdIn(key));
            if (told?.Kept.Write != conflict.Kept.Dot.ToString())
                throw new InvariantBrokenException(
                    $"G6: {key} at {site} discarded {conflict.Other} for {conflict.Kept}, and the ledger says "
                    + $"{told?.Kept.ToString() ?? "nothing"}");
        }
    }

    /// <summary>G8: a call returns the store's current state, or one it had at most 5 s before the call began.</summary>
    public static void Shown(SimulatedStore store, string grain, Causal<Basket> state, long began, string by)
    {
        if (!store.Had(grain, state.Context.IsEmpty ? default : state.Encode(), began - MostAge))
            throw new InvariantBrokenException(
                $"G8: {by} showed a state of {grain} that its store had lost or replaced more than 5 s before the call");
    }

    /// <summary>G8: a change is a no-op only by the store's state, never by the activation's cache alone.</summary>
    public static void NothingToRemove(SimulatedStore store, RecordedChange change, long asked)
    {
        if (!store.HadNoWords(change.Grain, asked))
            throw new InvariantBrokenException(
                $"G8: {change.Id} was told that {change.Grain} holds nothing, and its store had words all the time");
    }

    /// <summary>Ship numbers are given out once per incarnation.</summary>
    public void Numbered(string incarnation, ShipNumber number)
    {
        if (number.After >= number.Number) throw new InvariantBrokenException($"ship number {number.Number} comes after {number.After}");
        if (!_numbers.Add((incarnation, number.Number)))
            throw new InvariantBrokenException($"ship number {number.Number} of {incarnation} was used twice");
    }
}
