namespace ActiveActive.Simulation.Transactions;

/// <summary>
/// One strong state with only the guarantees S1 to S4: an owner may lose it at any time without knowing, and a write of unknown outcome
/// may surface in a later takeover, unless another has committed since.
/// </summary>
/// <typeparam name="TStored">What the stores hold.</typeparam>
/// <typeparam name="TOwner">What an owner makes of it.</typeparam>
internal sealed class SimulatedGroup<TStored, TOwner> where TStored : class where TOwner : class
{
    private readonly TransactionSimulation _run;
    private readonly Func<Hold, TOwner> _activate;
    private (Hold Hold, TOwner Owner)? _now;
    private (Hold Hold, TOwner Owner)? _before;
    private TStored? _torn;

    public SimulatedGroup(TransactionSimulation run, string name, TStored first, Func<Hold, TOwner> activate)
    {
        (_run, Name, Stored, _activate) = (run, name, first, activate);
        Take();
    }

    public string Name { get; }

    public TStored Stored { get; private set; }

    public TOwner Owner => _now?.Owner ?? throw new OwnerUnreachableException($"{Name} has no owner.");

    private World World => _run.World;

    /// <summary>The owner's lease expires. It finds out later, and another takes over.</summary>
    public void Lose()
    {
        if (_now is not { } lost) return;
        World.Note("lost", 0, () => Name);
        (_now, _before, lost.Hold.HasLease) = (null, lost, false);
        World.At(World.Between(0, 3_000), lost.Hold.End);
        World.At(World.Chance(0.7) ? World.Between(1, 60) : World.Between(60, 6_000), Take);
    }

    /// <summary>A call to the current or a former owner, over a network that delays, drops and duplicates.</summary>
    public async Task<TResult> CallAsync<TResult>(Func<TOwner, Task<TResult>> call)
    {
        var isTwice = World.Mishap(0.02);
        if (isTwice) DeliverAsync(call).Ignore();
        var answer = DeliverAsync(call);
        if (World.Mishap(0.01))
        {
            answer.Ignore();
            await _run.Time.PassAsync(World.Between(1, 2_000));
            throw new TimeoutException();
        }

        try
        {
            return await answer;
        }
        catch (OwnerUnreachableException error) when (isTwice)
        {
            throw new OutcomeUnknownException("a copy of the call was refused.", error); // as the router judges it
        }
        finally
        {
            await _run.Time.PassAsync(Latency());
        }
    }

    private async Task<TResult> DeliverAsync<TResult>(Func<TOwner, Task<TResult>> call)
    {
        await _run.Time.PassAsync(Latency());
        if (World.Mishap(0.005)) throw new TimeoutException();
        World.Note("call", 0, () => Name);
        return await call(_before is { Hold.Lost.IsCancellationRequested: false } before && World.Mishap(0.3) ? before.Owner : Owner);
    }

    private long Latency() => World.Mishap(0.02) ? World.Between(20, 1_500) : World.Between(0.1, 3);

    private void Take()
    {
        if (_torn is { } torn && World.Chance(0.5)) (Stored, _torn) = (torn, null);
        var hold = new Hold(this);
        _now = (hold, _activate(hold));
    }

    /// <summary>One owner's term.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "Its source of cancellation has no timer.")]
    public sealed class Hold(SimulatedGroup<TStored, TOwner> group)
    {
        private readonly CancellationTokenSource _lost = new();

        public bool HasLease { get; set; } = true;

        public CancellationToken Lost => _lost.Token;

        public TStored Found { get; } = group.Stored;

        public void End() => _lost.Cancel();

        /// <exception cref="ActiveActiveException">It was refused, or its outcome is unknown.</exception>
        public async Task WriteAsync(TStored value)
        {
            if (!HasLease) throw new OwnerUnreachableException($"{group.Name} is not served here.");
            var world = group.World;
            if (world.Mishap(0.005)) throw new OverloadedException("too much is under way.", TimeSpan.Zero);
            await group._run.Time.PassAsync(world.Mishap(0.02) ? world.Between(20, 1_200) : world.Between(0.5, 5));
            if (HasLease && world.Mishap(0.03))
            {
                // The owner is lost with this very write: it is in no store, in one, or in all.
                var fate = world.Random.Next(3);
                if (fate == 1)
                {
                    group._torn = value;
                    world.At(world.Between(50, 600), group.Lose);
                }

                if (fate == 2) (group.Stored, group._torn) = (value, null);
                group.Lose();
            }

            if (!HasLease) throw new OutcomeUnknownException($"{group.Name} was lost while it was written.");
            (group.Stored, group._torn) = (value, null);
            world.Note("stored", 0, () => group.Name);
        }
    }
}
