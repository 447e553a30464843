using System.Collections.Immutable;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// One site's store: the replicated state scripts, with lost replies, and loss of the latest writes unless it is power-safe.
/// </summary>
internal sealed partial class SimulatedStore(World world, ReplicatedSimulation simulation, SiteId site)
{
    private readonly Queue<(StoreContent Before, GrainWrite? Write)> _unflushed = new();
    private int _incarnations;
    private readonly Dictionary<(string Grain, string State), (long Until, bool HasWords)> _past = [];
    private StoreContent _content = new() { Incarnation = $"{site}0" };
    private int _starts;
    private bool _isTorn;

    public StoreContent Content
    {
        get => _content;
        private set
        {
            if (simulation.Options.Memory && !ReferenceEquals(value.Grains, _content.Grains)) Supersede(value);
            _content = value;
        }
    }

    public string Incarnation => Content.Incarnation;

    public bool IsAway { get; set; }

    /// <summary>Whether nothing needs to be requested from any other site.</summary>
    public bool IsWhole => simulation.PeersOf(site).All(Content.HasAllOf);

    /// <summary>Whether acknowledged writes survive the death of the store.</summary>
    public bool IsPowerSafe { get; init; }

    /// <summary>Runs one script. The reply comes later or never, or is a failure after which the script may have run.</summary>
    /// <param name="script">What it does; null answer when the incarnation is another one.</param>
    /// <param name="answer">Gets the answer.</param>
    /// <param name="failed">Gets whether it may have run.</param>
    /// <param name="torn">What is left of it when the store dies in its midst.</param>
    public void Run<TAnswer>(Func<TAnswer> script, Action<TAnswer> answer, Action<bool> failed, Action? torn = null)
    {
        var there = world.Between(0.1, 1);
        if (IsAway || world.Mishap(0.02))
        {
            world.At(there, () => failed(false));
            return;
        }

        if (world.Mishap(0.03))
        {
            // Sent, and no answer: it runs now, late, or not at all.
            var late = world.Chance(0.5) ? world.Between(0, 400) : 0;
            if (world.Chance(0.7))
            {
                world.At(there + late, () =>
                {
                    if (!IsAway) _ = script();
                });
            }

            world.At(there + world.Between(20, 100), () => failed(true));
            return;
        }

        world.At(there, () =>
        {
            if (IsAway)
            {
                if (!_isTorn) torn?.Invoke();
                world.At(world.Between(1, 20), () => failed(true));
                return;
            }

            var result = script();
            world.At(world.Between(0.1, 1), () => answer(result));
        });
    }

    /// <summary>grains-commit for one grain.</summary>
    public GrainCommit Commit(GrainWrite write)
    {
        if (write.Incarnation != Incarnation && simulation.Options.Mutant != ReplicatedMutant.StaleIncarnationAccepted)
            return new GrainCommit(GrainCommitStatus.NewIncarnation, write.ExpectedVersion, 0);
        var record = Content.Grains.GetValueOrDefault(write.Key) ?? GrainRecord.None;
        if (record.Version != write.ExpectedVersion && simulation.Options.Mutant != ReplicatedMutant.NoVersionCheck)
            return new GrainCommit(GrainCommitStatus.Conflict, record.Version, 0);
        if (write.Retired is { } seen && seen != Content.Retired.Version
            && simulation.Options.Mutant != ReplicatedMutant.RetirementsNotChecked)
            return new GrainCommit(GrainCommitStatus.LivesRetired, record.Version, 0);
        simulation.Invariants.Accepted(site, Incarnation, record, write, Content.Retired.Lives);
        if (write.Removes) return Remove(record, write);
        var (content, next) = Keep(record, write);
        next = next with { Version = write.Version, WriteName = write.Name, Schema = write.Schema, Digest = write.Digest };
        var isNewLife = false;
        if (write.Conflicts is { Slots.Count: > 0 } conflicts && simulation.Options.Mutant != ReplicatedMutant.ConflictsNotRecorded)
            next = next with
            {
                Conflicts =
                [.. record.Conflicts.ExceptBy(conflicts.Slots.Select(s => s.Slot), c => c.Slot), .. conflicts.Slots],
                ConflictCount = conflicts.Count
            };
        ReplicatedInvariants.Recorded(site, write.Key, next);
        if (write.Pending is { } pending)
        {
            isNewLife = record.Life != write.Life;
            next = next with
            {
                Life = write.Life,
                Delta = pending.Delta,
                From = pending.From,
                To = pending.To,
                Since = pending.Since,
                Shipped = isNewLife ? 0 : record.Shipped,
            };
            if (simulation.Options.Mutant == ReplicatedMutant.OutboxAfterState)
                next = next with { Delta = record.Delta, From = record.From, To = record.To };
        }

        if (write.EndsLife) next = next with { Life = "", Shipped = 0, From = 0, To = 0, Delta = default };
        Change(content with
        {
            Grains = Content.Grains.SetItem(write.Key, next),
            Digests = Changed(write),
            Graves = Causal<Basket>.Decode(write.State).Value.IsEmpty ? Content.Graves.SetItem(write.Key, world.Now) : Content.Graves,
            Dirty = write.Pending is null || simulation.Options.Mutant == ReplicatedMutant.OutboxAfterState
            ? Content.Dirty : Content.Dirty.Add(write.Key),
        }, write);
        return new GrainCommit(GrainCommitStatus.Committed, next.Version, next.Shipped);
    }

    /// <summary>A torn commit: the digest changed, but the grain did not.</summary>
    public void Tear(GrainWrite write)
    {
        if (write.Incarnation != Incarnation || write.ExpectedVersion != (Content.Grains.GetValueOrDefault(write.Key)?.Version ?? 0))
            return;
        _isTorn = true;
        Content = Content with { Digests = Changed(write) };
    }

    /// <summary>Bucket digests, recomputed if the server has restarted since.</summary>
    public IReadOnlyList<long> ReadDigests()
    {
        if (Content.CountedSince != _starts) Recount();
        return Content.Digests;
    }

    public bool Recount()
    {
        Content = Content with
        {
            Digests = [.. Content.Digests.Select((_, bucket) => List(bucket).Sum(g => g.Digest))],
            CountedSince = _starts
        };
        return true;
    }

    /// <summary>The grains of a bucket that count.</summary>
    public IReadOnlyList<ListedGrain> List(int bucket) =>
        [.. Content.Grains.Where(g => BucketOf(g.Key) == bucket && g.Value.Digest != 0).OrderBy(g => g.Key, StringComparer.Ordinal)
            .Select(g => new ListedGrain(g.Key, g.Value.Digest))];

    /// <summary>What <see cref="ReplicatedMutant.RepairReplaces"/> does in place of merging.</summary>
    public bool Replace(string grain, GrainRecord theirs)
    {
        var record = Content.Grains.GetValueOrDefault(grain) ?? GrainRecord.None;
        return Update(Incarnation,
            c => c with
            {
                Grains = c.Grains.SetItem(
                grain, record with
                {
                    Version = record.Version + 1,
                    WriteName = "replaced",
                    State = theirs.State,
                    Digest = theirs.Digest
                })
            });
    }

    private GrainCommit Remove(GrainRecord record, GrainWrite write)
    {
        if (record.Version > 0) simulation.Removed++;
        Change(Content with
        {
            Grains = Content.Grains.Remove(write.Key),
            Graves = Content.Graves.Remove(write.Key),
            Dirty = Content.Dirty.Remove(write.Key),
            Digests = Changed(write),
            Retired = Content.Retired with { Version = Math.Max(Content.Retired.Version, record.Version) },
        }, write);
        return new GrainCommit(GrainCommitStatus.Committed, 0, 0);
    }

    /// <summary>lives-retire; null when the incarnation is another one.</summary>
    /// <param name="incarnation">The incarnation.</param>
    /// <param name="lives">The lives.</param>
    /// <param name="learned">Whether another site said so at once, and not grain by grain.</param>
    public RetiredLives? Retire(string incarnation, LifeSet lives, bool learned = false)
    {
        if (incarnation != Incarnation) return null;
        if (Content.Retired.Lives.Covers(lives)) return Content.Retired;
        var all = simulation.Options.Mutant == ReplicatedMutant.RetiredLivesForgotten ? LifeSet.Empty : Content.Retired.Lives.Union(lives);
        Change(Content with
        {
            Retired = new RetiredLives(Content.Retired.Version + 1, all),
            IsUnswept = Content.IsUnswept || learned,
            Learned = Content.Learned + (learned ? 1 : 0)
        }, null);
        return Content.Retired;
    }

    /// <summary>The second step of <see cref="ReplicatedMutant.OutboxAfterState"/>.</summary>
    public void WriteOutbox(GrainWrite write)
    {
        if (IsAway || Content.Grains.GetValueOrDefault(write.Key) is not { } record || write.Pending is not { } pending) return;
        Change(Content with
        {
            Grains = Content.Grains.SetItem(
                write.Key, record with { Delta = pending.Delta, From = pending.From, To = pending.To, Since = pending.Since }),
            Dirty = Content.Dirty.Add(write.Key),
        }, null);
    }

    /// <summary>grains-shipped; false when the incarnation is another one.</summary>
    public bool MarkShipped(string incarnation, long confirmed, IReadOnlyList<(string Grain, string Life, long Dot)> marks)
    {
        if (incarnation != Incarnation) return false;
        var content = Content with { Confirmed = Math.Max(Content.Confirmed, confirmed) };
        foreach (var (grain, life, dot) in marks)
        {
            var record = content.Grains.GetValueOrDefault(grain) ?? GrainRecord.None;
            if (record.Life.Length == 0)
            {
                content = content with { Dirty = content.Dirty.Remove(grain) };
                continue;
            }

            if (record.Life != life && simulation.Options.Mutant != ReplicatedMutant.ShippedMarkIgnoresLife) continue;
            var shipped = Math.Max(dot, record.Shipped);
            if (record.To <= shipped || simulation.Options.Mutant == ReplicatedMutant.ShippedMarkClearsAll)
            {
                content = content with
                {
                    Grains = content.Grains.SetItem(grain, record with { Shipped = shipped, Delta = default, From = shipped }),
                    Dirty = content.Dirty.Remove(grain),
                };
            }
            else
            {
                content = content with { Grains = content.Grains.SetItem(grain, record with { Shipped = shipped }) };
            }
        }

        Change(content, null);
        return true;
    }

    public (long First, long Last, long Confirmed)? ReserveShipNumbers(string incarnation, int count)
    {
        if (incarnation != Incarnation) return null;
        var first = Content.ShipNumbers + 1;
        Change(Content with { ShipNumbers = Content.ShipNumbers + count }, null);
        return (first, Content.ShipNumbers, Content.Confirmed);
    }

    public GrainLife? ReserveLife(string incarnation)
    {
        if (incarnation != Incarnation) return null;
        Change(Content with { Lives = Content.Lives + 1 }, null);
        return new GrainLife(site, incarnation, (ulong)Content.Lives);
    }

    public bool Update(string incarnation, Func<StoreContent, StoreContent> change)
    {
        if (incarnation != Incarnation) return false;
        Change(change(Content), null);
        return true;
    }

    public bool Update(string incarnation, SiteId peer, Func<InboxContent, InboxContent> change) =>
        Update(incarnation, content => content.Change(peer, change));

    /// <summary>Dies and comes back: with everything, or without its last writes and as another incarnation.</summary>
    public void Restart()
    {
        _starts++;
        _isTorn = false;
        if (IsPowerSafe || _unflushed.Count == 0 || world.Chance(0.3)) return;
        var keep = world.Random.Next(_unflushed.Count);
        var all = _unflushed.ToArray();
        Content = all[keep].Before;
        simulation.Lost(site, [.. all.Skip(keep).Select(e => e.Write).OfType<GrainWrite>()]);
        _unflushed.Clear();
        if (simulation.Options.Mutant == ReplicatedMutant.SameIncarnationAfterLoss) return;
        BeginIncarnation(Content);
        world.Note("incarnation", _incarnations, () => $"{site}: {all.Length - keep} changes lost, now {Incarnation}");
    }

    /// <summary>Restarts empty.</summary>
    public void Empty()
    {
        simulation.Lost(site, null);
        _unflushed.Clear();
        BeginIncarnation(new StoreContent());
        world.Note("emptied", _incarnations, () => $"{site} {Incarnation}");
    }

    /// <summary>Whether the store has held this state at any time since the given instant.</summary>
    public bool Had(string grain, ReadOnlyMemory<byte> state, long since) =>
        NameOf(StateOf(Content, grain)) == NameOf(state)
        || (_past.TryGetValue((grain, NameOf(state)), out var past) && past.Until >= since);

    /// <summary>Whether the grain holds no words now, or held none at some time since an instant.</summary>
    public bool HadNoWords(string grain, long since) =>
        !HasWords(StateOf(Content, grain)) || _past.Any(p => p.Key.Grain == grain && p.Value.Until >= since && !p.Value.HasWords);

    private static ReadOnlyMemory<byte> StateOf(StoreContent content, string grain) =>
        content.Grains.GetValueOrDefault(grain)?.State ?? default;

    private static string NameOf(ReadOnlyMemory<byte> state) => Convert.ToHexString(state.Span);

    private static bool HasWords(ReadOnlyMemory<byte> state) => !state.IsEmpty && Causal<Basket>.Decode(state).Value.First.Items.Count > 0;

    private void Supersede(StoreContent next)
    {
        foreach (var grain in _content.Grains.Keys.Union(next.Grains.Keys))
        {
            var (before, now) = (StateOf(_content, grain), StateOf(next, grain));
            if (!before.Span.SequenceEqual(now.Span)) _past[(grain, NameOf(before))] = (world.Now, HasWords(before));
        }
    }

    private static int BucketOf(string grain) => grain[^1] % 2;

    private System.Collections.Immutable.ImmutableArray<long> Changed(GrainWrite write)
    {
        var bucket = BucketOf(write.Key);
        return Content.Digests.SetItem(bucket, Content.Digests[bucket] + write.Digest - write.DigestBefore);
    }

    private void BeginIncarnation(StoreContent content)
    {
        _incarnations++;
        simulation.Incarnations++;
        Content = content with { Incarnation = $"{site}{_incarnations}", Lives = 0, ShipNumbers = 0, Confirmed = 0 };
    }

    private void Change(StoreContent content, GrainWrite? write)
    {
        _unflushed.Enqueue((Content, write));
        if (_unflushed.Count > 15) _unflushed.Dequeue();
        Content = content;
    }
}
