using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>Runs <see cref="PartitionComparison"/> from one silo, like the product's agent: on known gaps, and periodically.</summary>
internal sealed class SimulatedRepair(SimulatedSilo silo, SiteId peer)
{
    /// <summary>Deadline of the running comparison; one that gets no reply by then is abandoned.</summary>
    private long _busyUntil;

    private SimulatedSilo Silo => silo;

    private ReplicatedSimulation Simulation => silo.Simulation;

    private bool IsCut => silo.IsCutFrom(peer);

    private SimulatedStore There => Simulation.StoreOf(peer);

    /// <summary>Fetches missing state, if a gap is known.</summary>
    public void Receive()
    {
        var content = silo.Store.Content;
        if (content.HasAllOf(peer)) return;
        var (incarnation, asked) = (content.Incarnation, content.From(peer).Asked);
        Begin(ComparisonScope.Everything, comparison =>
        {
            if (!comparison.IsWhole) return;
            silo.Store.Run(() => silo.Store.Update(
                incarnation, peer, i => i with { Answered = Math.Max(i.Answered, asked), Whole = incarnation }), _ => { }, _ => { });
        });
    }

    /// <summary>A periodic comparison, with no known gap.</summary>
    public void Look() => Begin(ComparisonScope.Lasting, comparison =>
    {
        if (comparison.Differences == 0 || !Simulation.Options.Tombstones || IsCut || There.IsAway
            || Simulation.Options.Mutant == ReplicatedMutant.RetiredLivesNotCompared) return;
        There.Retire(There.Incarnation, silo.Store.Content.Retired.Lives, learned: true);
        var (incarnation, lives) = (silo.Store.Incarnation, There.Content.Retired.Lives);
        silo.Store.Run(() => silo.Store.Retire(incarnation, lives, learned: true), _ => { }, _ => { });
    });

    private void Begin(ComparisonScope scope, Action<PartitionComparison> done)
    {
        if (silo.World.Now < _busyUntil || !silo.IsAlive || silo.Store.IsAway || !Simulation.ShipsFrom(silo) || IsCut) return;
        _busyUntil = silo.World.Now + 10_000_000;
        // Small limits, to reach every path of the state machine.
        var limits = new ComparisonLimits { BucketsAtOnce = 1, GrainsAtOnce = 2, MaxDifferences = 2 };
        var comparison = new PartitionComparison(scope, limits, (ulong)silo.World.Random.NextInt64());
        silo.World.Note("compare", (long)scope, () => $"{silo} {scope} {silo.Store.Incarnation}");
        var turn = new Turn(this, comparison, silo.Store.Incarnation, scope, done);
        if (scope == ComparisonScope.Everything && Simulation.Options.Tombstones)
            Tell(turn, new Queue<LifeSet>(LifePages.Of(silo.Store.Content.Retired.Lives, intervals: 2)));
        else Go(turn);
    }

    /// <summary>
    /// Exchange retired lives first, so that none of their data returns during the repair. The peer learns ours too, because the reminder
    /// to tell it is cleared now.
    /// </summary>
    private void Tell(Turn turn, Queue<LifeSet> pages) => turn.Reach(() =>
    {
        // The peer acts on each page at once, and the rest may never come.
        if (pages.TryDequeue(out var page)) There.Retire(There.Incarnation, page, learned: true);
        if (pages.Count > 0) Tell(turn, pages);
        else Learn(turn);
    });

    private void Learn(Turn turn) => turn.Reach(() =>
    {
        var lives = There.Content.Retired.Lives;
        if (Simulation.Options.Mutant == ReplicatedMutant.OnlyFirstPageOfLivesLearned)
            lives = LifePages.Of(lives, intervals: 2).FirstOrDefault(LifeSet.Empty);
        silo.Store.Run(() => (Lives: silo.Store.Retire(turn.Incarnation, lives, learned: true), 0), answer =>
        {
            if (answer.Lives is not { } retired)
            {
                turn.BreakOff();
                return;
            }

            silo.KeepRetired(turn.Incarnation, retired);
            turn.Next(() => { });
        }, _ => turn.BreakOff());
    });

    /// <summary>Digests ignore tombstones, so fetch them separately: otherwise an older event could bring removed data back.</summary>
    private void ReceiveTombstones(Turn turn, Action done) => turn.Call(
        () => There.Content.Graves.Keys.Order(StringComparer.Ordinal)
            .Select(key => (key, There.Content.Grains.GetValueOrDefault(key))).ToArray(),
        graves =>
        {
            Merge(0);

            void Merge(int at)
            {
                if (at == graves.Length) done();
                else if (graves[at].Item2 is not { } state) Merge(at + 1);
                else Simulation.Merge(silo, graves[at].key, Causal<Basket>.Decode(state.State), (outcome, farFuture) =>
                {
                    if (farFuture || outcome is ChangeOutcome.Applied or ChangeOutcome.AlreadyApplied) Merge(at + 1);
                    else turn.BreakOff();
                }, turn.Incarnation);
            }
        }, goOn: false);

    private void Go(Turn turn)
    {
        var (comparison, step) = (turn.Comparison, turn.Comparison.Next());
        switch (step.Kind)
        {
            case ComparisonStepKind.Done
            when turn.Scope == ComparisonScope.Everything && Simulation.Options.Tombstones && comparison.IsWhole:
                ReceiveTombstones(turn, () => End(turn));
                break;
            case ComparisonStepKind.Done:
                End(turn);
                break;
            case ComparisonStepKind.ReadDigests:
                silo.Store.Run(() => silo.Store.ReadDigests(), digests => turn.Next(() => comparison.OnDigests(digests)),
                    _ => turn.BreakOff());
                break;
            case ComparisonStepKind.CompareBuckets:
                turn.Call(() =>
                {
                    // Record the requester before reading: whatever is applied there later is then owed to this site.
                    if (turn.Scope == ComparisonScope.Everything && Simulation.Options.Mutant != ReplicatedMutant.LateEventsNotOwed)
                        There.Update(There.Incarnation, silo.Site, i => i with { PeerIncarnation = turn.Incarnation });
                    return ComparisonReply.Differing(step.Marks, There.ReadDigests(), comparison.Salt);
                }, comparison.OnBuckets);
                break;
            case ComparisonStepKind.List:
                silo.Store.Run(() => List(silo.Store, new AskedBucket(step.Buckets[0], []) { After = step.After }),
                    page => turn.Next(() => comparison.OnListed([page.Grains], page.Until)), _ => turn.BreakOff());
                break;
            case ComparisonStepKind.CompareGrains:
                turn.Call<IReadOnlyList<AnsweredBucket>>(() => [Answer(step.Asked[0], comparison.Salt)], comparison.OnGrains);
                break;
            case ComparisonStepKind.Push:
                Push(turn, step.Grains);
                break;
            case ComparisonStepKind.Pull:
                Pull(turn, step.Grains);
                break;
            case ComparisonStepKind.Recount:
                silo.Store.Run(() => silo.Store.Recount(), _ => turn.Next(comparison.OnRecounted), _ => turn.BreakOff());
                break;
            default:
                silo.Later(1000, () => turn.Next(comparison.OnWaited));
                break;
        }
    }

    /// <summary>Schedules with tombstones have more grains, and list them in ranges; the others list whole buckets.</summary>
    private (ListedGrain[] Grains, string? Until) List(SimulatedStore store, AskedBucket range)
    {
        var most = Simulation.Options.Tombstones ? 2 : int.MaxValue;
        ListedGrain[] page = [.. store.List(range.Bucket).Where(grain => BucketPages.Compare(grain.Key, range.After ?? "") > 0
            && (range.Until is null || BucketPages.Compare(grain.Key, range.Until) <= 0)).Take(most)];
        return (page, page.Length == most ? page[^1].Key : null);
    }

    private AnsweredBucket Answer(AskedBucket asked, ulong salt)
    {
        var (own, until) = List(There, asked);
        var room = Simulation.Options.Tombstones ? 1 : long.MaxValue;
        var answer = BucketPages.Answer(asked, own, until, salt, _ => 1, ref room);
        return Simulation.Options.Mutant == ReplicatedMutant.ShortAnswerEndsRange ? answer with { Reached = null } : answer;
    }

    private void End(Turn turn)
    {
        _busyUntil = 0;
        turn.Done(turn.Comparison);
    }

    private void Push(Turn turn, IReadOnlyList<string> grains)
    {
        var (key, state) = (grains[0], silo.Store.Content.Grains.GetValueOrDefault(grains[0]));
        if (state is null || !Simulation.Options.Gives || Simulation.Options.Mutant == ReplicatedMutant.RepairReplaces)
        {
            turn.Next(() => turn.Comparison.OnPushed([PushOutcome.Nothing]));
            return;
        }

        turn.Reach(() =>
        {
            if (Simulation.ShipperOf(peer) is not { } merging)
            {
                turn.BreakOff();
                return;
            }

            Simulation.Merge(merging, key, Causal<Basket>.Decode(state.State), (outcome, farFuture) =>
            {
                There.Update(There.Incarnation, silo.Site,
                    i => i.PeerIncarnation.Length > 0 && i.PeerIncarnation != turn.Incarnation ? i with { Owed = i.Owed + 1 } : i);
                var now = There.Content.Grains.GetValueOrDefault(key)?.Digest ?? 0;
                if (farFuture) turn.Next(() => turn.Comparison.OnPushed([PushOutcome.Refused]));
                else if (outcome is ChangeOutcome.Applied or ChangeOutcome.AlreadyApplied)
                    turn.Next(() => turn.Comparison.OnPushed([now == state.Digest ? PushOutcome.Same : PushOutcome.More]));
                else turn.BreakOff();
            });
        });
    }

    private void Pull(Turn turn, IReadOnlyList<string> grains) => turn.Call(
        () => grains.Select(g => There.Content.Grains.GetValueOrDefault(g)).ToArray(), states =>
        {
            var merged = new PullOutcome[states.Length];
            var open = states.Length;
            for (var i = 0; i < states.Length; i++)
            {
                var at = i;
                if (states[i] is not { } state) Finish(at, true);
                else if (Simulation.Options.Mutant == ReplicatedMutant.RepairReplaces) Finish(at, silo.Store.Replace(grains[at], state));
                else Simulation.Merge(
                    silo, grains[at], Causal<Basket>.Decode(state.State), (
                        outcome, farFuture) => Finish(at, !farFuture && outcome is ChangeOutcome.Applied or ChangeOutcome.AlreadyApplied),
                        turn.Incarnation);
            }

            void Finish(int at, bool isMerged)
            {
                merged[at] = isMerged ? PullOutcome.Merged : PullOutcome.NotYet;
                if (--open == 0) turn.Next(() => turn.Comparison.OnPulled(merged));
            }
        }, goOn: false);

    /// <summary>One comparison under way.</summary>
    private sealed class Turn(
        SimulatedRepair repair, PartitionComparison comparison, string incarnation, ComparisonScope scope, Action<PartitionComparison> done)
    {
        public PartitionComparison Comparison => comparison;
        public string Incarnation => incarnation;
        public ComparisonScope Scope => scope;
        public Action<PartitionComparison> Done => done;

        public void Next(Action answer)
        {
            if (!repair.Silo.IsAlive) return;
            answer();
            repair.Go(this);
        }

        public void BreakOff() => repair._busyUntil = 0;

        /// <summary>Reaches the other site, if it is reachable by then.</summary>
        public void Reach(Action there) => repair.Silo.Later(repair.Silo.World.Between(2, 10) / 1000.0, () =>
        {
            if (repair.IsCut || repair.There.IsAway) BreakOff();
            else there();
        });

        /// <summary>Calls the other site; the reply is stale by its transit time.</summary>
        public void Call<T>(Func<T> there, Action<T> answer, bool goOn = true) => Reach(() =>
        {
            var result = there();
            repair.Silo.Later(repair.Silo.World.Between(2, 10) / 1000.0, () =>
            {
                if (repair.IsCut) BreakOff();
                else if (goOn) Next(() => answer(result));
                else answer(result);
            });
        });
    }
}
