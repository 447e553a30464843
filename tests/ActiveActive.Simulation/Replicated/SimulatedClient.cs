using System.Globalization;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// One client at one site: adds unique words, removes words it sees, counts and assigns. It retries unknown outcomes at its own site with
/// the same operation id.
/// </summary>
internal sealed class SimulatedClient(ReplicatedSimulation simulation, SiteId site, int number)
{
    private int _operations;

    public void Start() => Next();

    private void Next()
    {
        if (simulation.World.IsCalm) return;
        simulation.World.At(simulation.World.Between(5, 120), Step);
    }

    private void Step()
    {
        if (simulation.World.IsCalm) return;
        var world = simulation.World;
        var grain = $"g{world.Random.Next(simulation.Options.Grains)}";
        var id = string.Create(CultureInfo.InvariantCulture, $"{site}{number}.{_operations++}");
        // Long words make states that are patched.
        if (simulation.Options.Busy) id = id.PadRight(100, '-');
        var kind = world.Random.Next(10);
        var operation = new RecordedChange(site, grain, id, kind switch
        {
            < 4 => ChangeKind.Add,
            < 6 => ChangeKind.Remove,
            < 8 => ChangeKind.Count,
            _ => ChangeKind.Assign,
        })
        { Amount = world.Random.Next(1, 9) * (world.Chance(0.4) ? -1 : 1) };
        if (simulation.Options.Tombstones && world.Chance(0.7)) operation = Passing(operation);
        // A no-op without an operation id leaves no trace.
        var isNamed = !simulation.Options.Memory || world.Chance(0.8);
        if (!isNamed) operation = new(site, grain, id, ChangeKind.Clear) { IsNamed = false };
        simulation.History.Add(operation);
        Try(operation, isNamed && world.Chance(0.7) ? 3 : 0);
    }

    /// <summary>The same on a grain that holds words only, and is emptied again and again.</summary>
    private RecordedChange Passing(
        RecordedChange change) => new(site, $"t{simulation.World.Random.Next(8)}", change.Id, simulation.World.Random.Next(10) switch
        {
            < 4 => ChangeKind.Add,
            4 => ChangeKind.Remove,
            _ => ChangeKind.Clear,
        })
        { Amount = change.Amount };

    private void Try(RecordedChange change, int retries)
    {
        var world = simulation.World;
        if (simulation.RouteTo(site, change.Grain) is not { } silo)
        {
            Again(change, retries, applied: false);
            return;
        }

        var open = true;
        var asked = world.Now;
        var activation = silo.Activate(change.Grain);
        var deduplicated = change.IsNamed && simulation.Options.Mutant != ReplicatedMutant.NoDeduplication;
        silo.Do(() => activation.Enqueue(new Call(change, deduplicated ? change.Digest : null, (outcome, error) =>
        {
            change.Writes.AddRange(activation.Writing is { } write ? [write] : []);
            if (!open) return;
            open = false;
            if (!change.IsNamed && outcome == ChangeOutcome.Applied && activation.Writing is null)
                ReplicatedInvariants.NothingToRemove(silo.Store, change, asked);
            world.Note("outcome", (long)outcome,
                () => $"{change.Id} {change.Kind} {change.Grain} {change.Amount} at {silo}: {outcome} {error?.Message}");
            switch (outcome)
            {
                // The store's loss may not be known here yet, so "applied" tells us no more than it did before.
                case ChangeOutcome.AlreadyApplied when change.TimesLost > 0 && activation.Incarnation != silo.Store.Incarnation:
                    Next();
                    break;
                // The answer itself may get lost.
                case ChangeOutcome.Applied or ChangeOutcome.AlreadyApplied when !world.Mishap(0.05):
                    change.IsAcknowledged = true;
                    Next();
                    break;
                case ChangeOutcome.NotApplied:
                    Again(change, retries, applied: false);
                    break;
                default:
                    change.MayBeApplied = true;
                    Again(change, Left(change, retries), applied: true);
                    break;
            }
        })));
        world.At(world.Between(1500, 2500), () =>
        {
            if (!open) return;
            open = false;
            change.MayBeApplied = true;
            Again(change, Left(change, retries), applied: true);
        });
    }

    /// <summary>
    /// A removed grain has forgotten its operation ids, so an operation that may have been applied is not retried there.
    /// </summary>
    private static int Left(RecordedChange change, int retries) => change.Grain[0] == 't' ? 0 : retries;

    private void Again(RecordedChange change, int retries, bool applied)
    {
        change.MayBeApplied |= applied;
        if (retries == 0)
        {
            Next();
            return;
        }

        simulation.World.At(simulation.World.Between(20, 200), () => Try(change, retries - 1));
    }

    private sealed class Call(
        RecordedChange change, UInt128? operation, Action<ChangeOutcome, Exception?> done) : LocalChange<Basket>(change.Mutate, operation)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => done(outcome, error);
    }
}

/// <summary>A client's request and its outcome.</summary>
internal sealed class RecordedChange(SiteId site, string grain, string id, ChangeKind kind)
{
    public SiteId Site => site;
    public string Grain => grain;
    public string Id => id;
    public ChangeKind Kind => kind;
    public int Amount { get; init; }

    /// <summary>Whether it has an operation id.</summary>
    public bool IsNamed { get; init; } = true;

    public UInt128 Digest { get; } = OperationMemory.DigestOf(OperationId.Parse(id));
    public bool IsAcknowledged { get; set; }

    /// <summary>True when an attempt ended without an answer, or what it wrote was lost by a store that may lose its tail.</summary>
    public bool MayBeApplied { get; set; }

    /// <summary>
    /// How often a store lost a write of this change, and its operation id with it. Each loss allows one more application, besides copies
    /// that return from the other site.
    /// </summary>
    public int TimesLost { get; set; }

    /// <summary>How many applications are possible beyond the acknowledged one.</summary>
    public int Open => TimesLost + (!IsAcknowledged && MayBeApplied ? 1 : 0);

    /// <summary>The known writes that carried it.</summary>
    public List<GrainWrite> Writes { get; } = [];

    /// <summary>Words removed by its last attempt.</summary>
    public IReadOnlyList<string> LastRemoved { get; private set; } = [];

    /// <summary>Words a removal meant to take away, over all its attempts.</summary>
    public HashSet<string> Removed { get; } = new(StringComparer.Ordinal);

    public Basket Mutate(Basket basket, MutationContext m)
    {
        LastRemoved = [];
        switch (kind)
        {
            case ChangeKind.Add:
                return Basket.OfFirst(basket.First.Add(m, id));
            case ChangeKind.Remove when basket.First.Items.Count > 0:
                var word = basket.First.Items[Math.Abs(Amount) % basket.First.Items.Count];
                Removed.Add(word);
                LastRemoved = [word];
                return Basket.OfFirst(basket.First.Remove(m, word));
            case ChangeKind.Clear:
                LastRemoved = basket.First.Items;
                Removed.UnionWith(LastRemoved);
                return Basket.OfFirst(basket.First.Clear(m));
            case ChangeKind.Count:
                return Basket.OfSecond(
                    Fields<TwoWayCounter, LastWriterWinsRegister<string, TextCodec>>.OfFirst(basket.Second.First.Add(m, Amount)));
            case ChangeKind.Assign:
                return Basket.OfSecond(
                    Fields<TwoWayCounter, LastWriterWinsRegister<string, TextCodec>>.OfSecond(basket.Second.Second.Assign(m, m.Stamp, id)));
            default:
                return Basket.Empty;
        }
    }
}

/// <summary>Kinds of <see cref="RecordedChange"/>.</summary>
internal enum ChangeKind
{
    /// <summary>Adds a word that is added only once.</summary>
    Add,

    /// <summary>Removes a word that is there.</summary>
    Remove,

    /// <summary>Removes all words that are there.</summary>
    Clear,

    /// <summary>Adds to the counter.</summary>
    Count,

    /// <summary>Assigns the register.</summary>
    Assign,
}
