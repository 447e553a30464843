namespace ActiveActive.Crdts;

/// <summary>
/// A counter for maps whose keys get removed. Every addition has its own dot, so a removal takes exactly the additions it saw, and a
/// concurrent addition survives with only its own amount.
/// </summary>
/// <remarks>
/// <para>Immutable. The problem it solves: Baquero, Almeida, Lerche, "The problem with embedded CRDT counters and a solution" (PaPoC 2016).
/// <see cref="GrowOnlyCounter"/> and <see cref="TwoWayCounter"/> keep one sum per life, which an increment concurrent with the removal of
/// its key brings back whole.</para>
/// <para>Bounded: when a life has <see cref="MaxPerLife"/> additions, the older half is folded into one under a new dot. A removal that saw
/// part of that half but not the new dot leaves the whole half; folding never loses anything.</para>
/// </remarks>
public sealed class RemovableCounter : IDotStore<RemovableCounter>
{
    /// <summary>Maximum separate additions per life.</summary>
    public const int MaxPerLife = 128;

    private readonly DotValues<long, Int64Codec> _additions;

    private RemovableCounter(DotValues<long, Int64Codec> additions) => _additions = additions;

    /// <inheritdoc/>
    public static RemovableCounter Empty { get; } = new(default);

    /// <summary>The count: at least 1, or 0 when nothing was added or all of it removed.</summary>
    public Int128 Count => CounterSums.Total(_additions);

    /// <summary>Number of separate additions.</summary>
    public int Additions => _additions.Entries.Length;

    /// <inheritdoc/>
    public bool IsEmpty => _additions.IsEmpty;

    /// <inheritdoc/>
    public HlcTimestamp LatestStamp => default;

    /// <summary>The delta of an addition.</summary>
    /// <param name="mutation">Names the write.</param>
    /// <param name="amount">At least 1.</param>
    /// <exception cref="OverflowException">Folded additions would exceed 64 bits; nothing changed.</exception>
    public RemovableCounter Add(MutationContext mutation, long amount)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(amount, 1);
        ArgumentNullException.ThrowIfNull(mutation);
        var own = 0;
        foreach (var (dot, _) in _additions.Entries)
            if (dot.Life == mutation.Life) own++;
        if (own < MaxPerLife) return new RemovableCounter(DotValues<long, Int64Codec>.Of(mutation.Mint(), amount));
        var folded = Fold(mutation);
        return new RemovableCounter(DotValues<long, Int64Codec>.Of([folded, KeyValuePair.Create(mutation.Mint(), amount)]));
    }

    /// <inheritdoc/>
    public RemovableCounter Join(RemovableCounter other, CausalContext seen, CausalContext otherSeen)
    {
        var additions = _additions.Join(other._additions, seen, otherSeen);
        return additions.IsSame(_additions) ? this : new RemovableCounter(additions);
    }

    /// <inheritdoc/>
    public void Compare(RemovableCounter before, RemovableCounter arrived, MergeFindings findings)
    {
        if (!ReferenceEquals(this, before)) CounterSums.Compare(_additions, before._additions, arrived._additions, findings);
    }

    /// <inheritdoc/>
    public RemovableCounter Restore(MutationContext mutation, CrdtReader place) => throw CounterSums.NothingToRestore;

    /// <inheritdoc/>
    public void Replace(MutationContext mutation) => _additions.Replace(mutation);

    /// <inheritdoc/>
    public void Write(CrdtWriter writer) => _additions.Write(writer);

    /// <inheritdoc/>
    public static RemovableCounter Read(CrdtReader reader)
    {
        var additions = DotValues<long, Int64Codec>.Read(reader);
        foreach (var (_, amount) in additions.Entries)
            if (amount < 1) throw new CrdtFormatException("a removable counter holds an addition below 1.");
        return new RemovableCounter(additions);
    }

    /// <summary>Folds the older half of the life's additions into one.</summary>
    private KeyValuePair<Dot, long> Fold(MutationContext mutation)
    {
        var older = new List<Dot>(MaxPerLife / 2);
        long sum = 0;
        foreach (var (dot, amount) in _additions.Entries) // by dot, so a life's oldest come first
        {
            if (dot.Life != mutation.Life || older.Count == MaxPerLife / 2) continue;
            sum = checked(sum + amount);
            older.Add(dot);
        }

        foreach (var dot in older) mutation.Replace(dot);
        return KeyValuePair.Create(mutation.Mint(), sum);
    }
}
