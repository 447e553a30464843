using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using Basket = ActiveActive.Crdts.Fields<
    ActiveActive.Crdts.GrowOnlyCounter, ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>>;

namespace ActiveActive.Conformance;

/// <summary>An activation without a silo, with a counter and words: the product's replica on the product's store, step by step.</summary>
internal sealed class StoredGrain(ReplicatedStore store, string name, ulong activation = 1, bool archives = true)
{
    public string Key { get; } = store.Keys.Grain(name, "state").ToString();

    public int Partition { get; } = ReplicatedKeys.PartitionOf(name);

    public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddDays(20_000);

    public GrainReplica<Basket> Replica { get; } =
        new(store.Keys.Grain(name, "state").ToString(), 3, new ReplicaLimits { ArchivesOperations = archives }, activation)
        { WritesPatches = true };

    public long Count => (long)Replica.State.Value.First.Count;

    public int LookUps { get; private set; }

    public GrainWrite? LastWrite { get; private set; }

    /// <summary>Runs once, between the next write being made and being sent.</summary>
    public Func<GrainWrite, Task>? BeforeWrite { get; set; }

    /// <summary>Counts one for each operation of a range.</summary>
    /// <returns>How many of them were new.</returns>
    public Task<int> CountAsync(int first, int count, ulong fingerprint = 7) =>
        CountAsync([.. Enumerable.Range(first, count)], fingerprint);

    public async Task<int> CountAsync(int[] ids, ulong fingerprint = 7)
    {
        Change[] changes = [.. ids.Select(id => new Change(
            (basket, m) => Basket.OfFirst(basket.First.Increment(m)), OperationMemory.DigestOf(OperationId.Parse($"o{id}")), fingerprint))];
        await RunAsync(changes);
        return changes.Count(change => change.Outcome == ChangeOutcome.Applied);
    }

    /// <summary>Adds a word, and takes it as shipped.</summary>
    public async Task AddAsync(string word, bool isShipped = true)
    {
        await RunAsync([new Change((basket, m) => Basket.OfSecond(basket.Second.Add(m, word)), null, 0)]);
        if (isShipped) Replica.OnShipped(LastWrite!.Life, LastWrite.LastDot);
    }

    private async Task RunAsync(Change[] changes)
    {
        foreach (var change in changes) Assert.True(Replica.TryEnqueue(change));
        while (Replica.Next(Now) is { Kind: not ReplicaStepKind.None } step) await PerformAsync(step);
        if (changes.Select(change => change.Error).FirstOrDefault(error => error is not null) is { } failure) throw failure;
    }

    private async Task PerformAsync(ReplicaStep step)
    {
        switch (step.Kind)
        {
            case ReplicaStepKind.Read:
                Replica.OnRead(await store.ReadAsync(Key), store.Incarnation.Value);
                break;
            case ReplicaStepKind.ReserveLife:
                var numbers = (await store.ReserveLivesAsync(Partition, 1))!.Value;
                Replica.OnLife(new GrainLife(SiteId.Parse("a"), numbers.Incarnation, (ulong)numbers.First));
                break;
            case ReplicaStepKind.LookUp:
                LookUps++;
                Replica.OnLookedUp(await store.Operations.FindAsync(Partition, Key, step.Operations!), Now);
                break;
            default:
                (var before, BeforeWrite, LastWrite) = (BeforeWrite, null, step.Write);
                if (before is not null) await before(step.Write!);
                Replica.OnWritten(await store.WriteAsync(Partition, step.Write!));
                break;
        }
    }

    private sealed class Change(Func<Basket, MutationContext, Basket> mutate, UInt128? operation, ulong fingerprint)
        : LocalChange<Basket>(mutate, operation, fingerprint)
    {
        public ChangeOutcome? Outcome { get; private set; }

        public Exception? Error { get; private set; }

        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => (Outcome, Error) = (outcome, error);
    }
}
