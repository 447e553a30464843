using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

public sealed partial class GrainReplica<T>
{
    private RetiredLives _retired = RetiredLives.None;
    private GrainLife? _spare;
    private GrainLife? _unsent;
    private bool _isLifeOver;

    /// <summary>
    /// A reserved life not used by any write that may have been applied, so another grain can have it; null if none. For deactivation.
    /// </summary>
    public GrainLife? UnusedLife => _unsent ?? _spare;

    /// <summary>
    /// A delta without its retired lives. A life this grain does not hold is either new or retired. If retired, that part of the delta is
    /// stale: it comes from a late event or a site that was away. The rest applies.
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

    private ChangeOutcome Bury(Batch batch, BurialChange<T> change, DateTimeOffset now)
    {
        Learn(change.Retired);
        // Writes that are still to ship would go with the grain, and so would its conflicts.
        var isBusy = !_pending.IsEmpty || (_rules.DelaysBurial && _conflicts?.HasRecent(_rules, now) == true);
        change.Found = !State.Value.IsEmpty ? BurialOutcome.Alive : isBusy ? BurialOutcome.Busy : BurialOutcome.Buried;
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

    /// <summary>A site that the others left behind writes under lives they have since retired; it must begin new ones.</summary>
    private void SeeWhetherLifeIsOver() => _isLifeOver |= _life is { } life && _retired.Lives.Contains(life);

    /// <summary>Updates memory after a write that ended a life or the grain.</summary>
    private void End(Ending ends)
    {
        if (ends == Ending.None) return;
        // An unused number would leave a permanent gap among the retired ones.
        (_spare, _unsent) = (UnusedLife, null);
        (_life, _lifeName, _storedLife, _pending, _shipment) = (null, "", "", PendingParts<T>.None, null);
        // Removed: the next change reads that the grain is absent, and which version to start from.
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
