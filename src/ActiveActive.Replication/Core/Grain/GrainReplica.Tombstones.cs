using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

public sealed partial class GrainReplica<T>
{
    private RetiredLives _retired = RetiredLives.None;
    private GrainLife? _spare;
    private GrainLife? _unsent;
    private bool _isLifeOver;

    /// <summary>
    /// A life that was reserved and that no write carries which may have happened: it may be given to another grain. Null when there is
    /// none. For the end of the activation.
    /// </summary>
    public GrainLife? UnusedLife => _unsent ?? _spare;

    /// <summary>
    /// A delta without its retired lives. A life that this grain does not hold is either new or retired. If it is retired, that part of
    /// the delta is out of date: it is from a late event, or from a site that was away. The rest of the delta counts.
    /// </summary>
    private Causal<T> Living(Batch batch, Causal<T> delta)
    {
        List<GrainLife>? dead = null;
        foreach (var life in delta.Context.Lives)
        {
            if (batch.State.Context.Highest(life) > 0) continue;
            if (_retired.Lives.Contains(life)) (dead ??= []).Add(life);
            else batch.BringsLife = true;
        }

        return dead is null ? delta : delta.Without(LifeSet.Of(dead));
    }

    private ChangeOutcome Bury(Batch batch, BurialChange<T> change)
    {
        Learn(change.Retired);
        // A grain with writes still to ship cannot be buried yet.
        change.Found = !State.Value.IsEmpty ? BurialOutcome.Alive : _pending.IsEmpty ? BurialOutcome.Buried : BurialOutcome.Busy;
        var lives = State.Context.Lives.ToArray();
        change.Lives = LifeSet.Of(change.Found == BurialOutcome.Buried ? lives : lives.Where(_retired.Lives.Contains));
        return change.Found == BurialOutcome.Buried && _life is not null ? Make(batch, Ending.Life) : ChangeOutcome.AlreadyApplied;
    }

    private ChangeOutcome Forget(Batch batch, ForgettingChange<T> change)
    {
        Learn(change.Retired);
        batch.State = State.Without(_retired.Lives);
        // A grain that does not exist may have left its name in an index.
        if (batch.State.Context.IsEmpty) return Make(batch, Ending.Grain);
        return ReferenceEquals(batch.State, State) ? ChangeOutcome.AlreadyApplied : Make(batch, Ending.None);
    }

    private static ChangeOutcome Make(Batch batch, Ending ends)
    {
        (batch.Ends, batch.HasMerge) = (ends, true);
        return ChangeOutcome.Applied;
    }

    private void Learn(RetiredLives retired)
    {
        if (retired.Version > _retired.Version) _retired = retired;
        SeeWhetherLifeIsOver();
    }

    /// <summary>A site that others went on without writes under lives that they have retired since; it has to begin new ones.</summary>
    private void SeeWhetherLifeIsOver() => _isLifeOver = _life is { } life && _retired.Lives.Contains(life);

    /// <summary>What is left in memory after a write that ended something.</summary>
    private void End(Ending ends)
    {
        if (ends == Ending.None) return;
        // A number that is never used would be missing for ever between those that are retired.
        (_spare, _unsent) = (UnusedLife, null);
        (_life, _lifeName, _storedLife, _pending, _shipment) = (null, "", "", PendingParts<T>.None, null);
        // Removed: the next change reads that there is none, and from which version it may begin.
        if (ends == Ending.Grain) Unload();
    }

    /// <summary>What ends with a write.</summary>
    private enum Ending
    {
        None = 0,
        Life,
        Grain,
    }
}
