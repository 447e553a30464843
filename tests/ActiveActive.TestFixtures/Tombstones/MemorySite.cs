using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Tombstones;

/// <summary>
/// One site's grains on the replication engine alone, with a store and hub that answer at once. Unlike with <c>TwoSites</c>, the test
/// orders every step, and a million writes are cheap.
/// </summary>
internal sealed class MemorySite(SiteId site)
{
    private const string Incarnation = "i1";
    private readonly Dictionary<string, GrainReplica<Words>> _replicas = new(StringComparer.Ordinal);
    private readonly Queue<GrainLife> _unused = new();
    private ulong _lives;
    private ulong _activations;

    public SiteId Site => site;

    public RetiredLives Retired { get; private set; } = RetiredLives.None;

    public Dictionary<string, GrainRecord> Grains { get; } = new(StringComparer.Ordinal);

    /// <summary>What another site has of every grain, asked for whenever one is read; null when nothing is missing here.</summary>
    public Causal<Words>? Missing { get; set; }

    /// <summary>Names in the index of tombstones.</summary>
    public HashSet<string> Graves { get; } = new(StringComparer.Ordinal);

    public Causal<Words> Read(string grain) =>
        Grains.TryGetValue(grain, out var record) ? Causal<Words>.Decode(record.State) : Causal<Words>.Empty;

    public ChangeOutcome Write(string grain, Func<Words, MutationContext, Words> mutate) => Run(grain, new Local(mutate)).Outcome;

    public ChangeOutcome Merge(string grain, Causal<Words> delta) => Run(grain, new Remote(delta)).Outcome;

    public Burial Bury(string grain)
    {
        var burial = Run(grain, new Burying(Retired));
        return new Burial(burial.Found, burial.Lives, Grains.GetValueOrDefault(grain)?.Version ?? 0);
    }

    public void Retire(LifeSet lives) =>
        Retired = Retired.Lives.Covers(lives) ? Retired : new RetiredLives(Retired.Version + 1, Retired.Lives.Union(lives));

    public void Forget(string grain) => Run(grain, new Forgetting(Retired));

    /// <summary>A write and what another site wrote, in one write of the store.</summary>
    public void WriteWith(string grain, Func<Words, MutationContext, Words> mutate, Causal<Words> delta)
    {
        Assert.True(_replicas[grain].TryEnqueue(new Local(mutate)));
        Run(grain, new Remote(delta));
    }

    /// <summary>Deactivates the grain: the next call reads the store, and an unused life goes to the next grain.</summary>
    public void Deactivate(string grain)
    {
        if (_replicas.Remove(grain, out var replica) && replica is { IsIdle: true, UnusedLife: { } life }) _unused.Enqueue(life);
    }

    /// <summary>Another activation of the grain, which does not know of the first.</summary>
    public GrainReplica<Words> Activate(string grain) => new(grain, 1, ReplicaLimits.Default, ++_activations);

    public TChange Run<TChange>(string grain, TChange change, GrainReplica<Words>? replica = null) where TChange : ReplicaChange<Words>
    {
        if (replica is null && !_replicas.TryGetValue(grain, out replica)) _replicas[grain] = replica = Activate(grain);
        Assert.True(replica.TryEnqueue(change));
        while (replica.Next(DateTimeOffset.UnixEpoch) is { Kind: not ReplicaStepKind.None } step)
        {
            switch (step.Kind)
            {
                case ReplicaStepKind.Read:
                    replica.OnRead(Grains.GetValueOrDefault(grain) ?? GrainRecord.None, Incarnation, Retired);
                    if (Missing is { } missing) replica.Precede(new Remote(missing));
                    break;
                case ReplicaStepKind.ReserveLife:
                    replica.OnLife(_unused.TryDequeue(out var unused) ? unused : new GrainLife(site, Incarnation, ++_lives));
                    break;
                default:
                    var commit = Commit(step.Write!);
                    replica.OnWritten(commit);
                    if (commit.Status == GrainCommitStatus.Committed && step.Write!.Pending is { } pending)
                        replica.OnShipped(step.Write.Life, pending.To);
                    break;
            }
        }

        return change;
    }

    public GrainCommit Commit(GrainWrite write)
    {
        var found = Grains.GetValueOrDefault(write.Key) ?? GrainRecord.None;
        if (found.Version != write.ExpectedVersion) return new GrainCommit(GrainCommitStatus.Conflict, found.Version, 0);
        if (write.Retired is { } seen && seen != Retired.Version) return new GrainCommit(GrainCommitStatus.LivesRetired, found.Version, 0);
        if (write.IsTombstone) Graves.Add(write.Key);
        if (write.Removes)
        {
            Grains.Remove(write.Key);
            Graves.Remove(write.Key);
            Retired = Retired with { Version = Math.Max(Retired.Version, found.Version) };
            return new GrainCommit(GrainCommitStatus.Committed, 0, 0);
        }

        var life = write.EndsLife ? "" : write.Pending is null ? found.Life : write.Life;
        var shipped = write.EndsLife ? 0 : write.Pending?.To ?? found.Shipped;
        Grains[write.Key] =
            new GrainRecord
            {
                Version = write.Version, WriteName = write.Name, State = write.State, Life = life, From = shipped,
                To = shipped, Shipped = shipped
            };
        return new GrainCommit(GrainCommitStatus.Committed, write.Version, shipped);
    }

    private sealed class Local(Func<Words, MutationContext, Words> mutate) : LocalChange<Words>(mutate)
    {
        public ChangeOutcome Outcome { get; private set; }

        protected internal override void Complete(ChangeOutcome outcome, Exception? error) =>
            Outcome = error is null ? outcome : throw error;
    }

    private sealed class Remote(Causal<Words> delta) : MergeChange<Words>(delta)
    {
        public ChangeOutcome Outcome { get; private set; }

        protected internal override void Complete(ChangeOutcome outcome, Exception? error) =>
            Outcome = error is null ? outcome : throw error;
    }

    private sealed class Burying(RetiredLives retired) : BurialChange<Words>(retired)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => Assert.Null(error);
    }

    private sealed class Forgetting(RetiredLives retired) : ForgettingChange<Words>(retired)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => Assert.Null(error);
    }
}
