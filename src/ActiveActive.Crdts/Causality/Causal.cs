namespace ActiveActive.Crdts;

/// <summary>
/// A replicated state, or a delta of one (they are the same thing): values under dots, and the dots seen. <see cref="Merge"/> is
/// commutative, associative and idempotent, so that states and deltas may arrive in any order, any number of times, merged with each other
/// before or not.
/// </summary>
/// <typeparam name="T">What is held.</typeparam>
/// <remarks>Immutable; may be used concurrently. Merging is linear in the size of both. Dots must never be reused: two different values
/// under one dot do not converge.</remarks>
public sealed class Causal<T> where T : class, IDotStore<T>
{
    /// <summary>First byte of every encoding.</summary>
    public const byte Format = 1;

    private Causal(T value, CausalContext context) => (Value, Context) = (value, context);

    /// <summary>The state before any write, and the delta that changes nothing.</summary>
    public static Causal<T> Empty { get; } = new(T.Empty, CausalContext.Empty);

    /// <summary>What is held.</summary>
    public T Value { get; }

    /// <summary>The dots seen.</summary>
    public CausalContext Context { get; }

    /// <summary>True for the state before any write.</summary>
    public bool IsEmpty => Context.IsEmpty;

    /// <summary>The least state that reflects both.</summary>
    /// <exception cref="CausalGapException">Too many dots would be missing between those seen.</exception>
    public Causal<T> Merge(Causal<T> other)
    {
        if (other.IsEmpty || ReferenceEquals(this, other)) return this;
        if (IsEmpty) return other;
        var context = Context.Union(other.Context);
        return new Causal<T>(Value.Join(other.Value, Context, other.Context), context);
    }

    /// <summary>
    /// Looks for writes that did not see each other, of which the merge that made this state discarded one or combined both.
    /// </summary>
    /// <param name="before">The state before the merge.</param>
    /// <param name="arrived">What was merged into it.</param>
    /// <param name="findings">Gets them.</param>
    /// <remarks>Costs a look at each part of <paramref name="arrived"/>, and no more unless something is found. What the other side had
    /// merged already is news here and is told, too: it may send its state and not its writes.</remarks>
    public void Compare(Causal<T> before, Causal<T> arrived, MergeFindings findings)
    {
        if (!ReferenceEquals(Value, before.Value)) Value.Compare(before.Value, arrived.Value, findings);
    }

    /// <summary>Makes one write.</summary>
    /// <param name="life">The life that writes. This state must have seen every dot it minted before.</param>
    /// <param name="mutate">Gets the current value, and returns the value of the delta alone, as the mutators of the types in this library
    /// do.</param>
    /// <param name="stamp">When, from a clock that has observed this state; only assignments of which the latest wins need it.</param>
    /// <remarks>Every write that changes something is named by at least one dot, a removal too, so that what was shipped and applied can be
    /// told by dots.</remarks>
    /// <exception cref="OverflowException">The life has used up its counters, or a counter its range.</exception>
    public Mutation<T> Mutate(GrainLife life, Func<T, MutationContext, T> mutate, HlcTimestamp stamp = default)
    {
        if (life == default) throw new ArgumentException("a write needs a life.", nameof(life));
        var mutation = new MutationContext(life, Context.Highest(life), stamp);
        var value = mutate(Value, mutation);
        if (mutation.IsEmpty) return new Mutation<T>(this, Empty);
        if (!mutation.HasMinted) mutation.Mint();
        var delta = new Causal<T>(value, mutation.Context);
        return new Mutation<T>(Merge(delta), delta);
    }

    /// <summary>What is left when some lives are over: nothing that was written under them is held or remembered.</summary>
    /// <param name="lives">Lives of which every dot is known to have been removed.</param>
    public Causal<T> Without(LifeSet lives)
    {
        var rest = Context.Without(lives);
        // Like merging what has seen every dot of these lives and holds nothing.
        return ReferenceEquals(rest, Context) ? this : new Causal<T>(Value.Join(T.Empty, Context, Context.Where(lives.Contains)), rest);
    }

    /// <summary>The canonical encoding: equal states give equal bytes, on every site.</summary>
    public byte[] Encode()
    {
        var writer = new CrdtWriter(Context);
        writer.WriteByte(Format);
        Context.Write(writer);
        Value.Write(writer);
        return writer.Finish();
    }

    /// <summary>Reads an encoding.</summary>
    /// <param name="bytes">Exactly one encoding; may come from anywhere.</param>
    /// <param name="limits">Caps; the defaults when null.</param>
    /// <param name="isOlder">Whether it was written under an earlier schema, and may lack the fields that were added behind the others
    /// since.</param>
    /// <exception cref="CrdtFormatException">The bytes are not a canonical encoding of this type, or exceed a cap. Nothing else is
    /// thrown.</exception>
    public static Causal<T> Decode(ReadOnlyMemory<byte> bytes, CrdtLimits? limits = null, bool isOlder = false)
    {
        var reader = new CrdtReader(bytes, limits ?? CrdtLimits.Default, isOlder);
        var format = reader.ReadByte();
        if (format != Format) throw new CrdtFormatException($"format {format} is not known; this version reads {Format}.");
        reader.Context = CausalContext.Read(reader);
        var value = T.Read(reader);
        reader.End();
        return new Causal<T>(value, reader.Context);
    }
}

/// <summary>Outcome of a mutation.</summary>
/// <typeparam name="T">The store.</typeparam>
/// <param name="State">The state after it.</param>
/// <param name="Delta">What to merge elsewhere for the same effect; an empty delta when the mutation changed nothing.</param>
public sealed record Mutation<T>(Causal<T> State, Causal<T> Delta) where T : class, IDotStore<T>
{
    /// <summary>A further mutation on top; the delta covers both.</summary>
    /// <inheritdoc cref="Causal{T}.Mutate"/>
    public Mutation<T> Then(GrainLife life, Func<T, MutationContext, T> mutate)
    {
        var next = State.Mutate(life, mutate);
        return new Mutation<T>(next.State, Delta.Merge(next.Delta));
    }
}

/// <summary>What one mutation names and replaces. Not for concurrent use; lives for one call of <see cref="Causal{T}.Mutate"/>.</summary>
public sealed class MutationContext
{
    private readonly List<Dot> _touched = [];
    private ulong _last;

    internal MutationContext(GrainLife life, ulong last, HlcTimestamp stamp) => (Life, _last, Stamp) = (life, last, stamp);

    /// <summary>The life that writes.</summary>
    public GrainLife Life { get; }

    /// <summary>
    /// When it is made, for assignments of which the latest wins: later than every stamp of the state. The default value when none was
    /// given.
    /// </summary>
    public HlcTimestamp Stamp { get; }

    /// <summary>True while nothing was named, replaced or removed: a mutation that ends so is no write.</summary>
    public bool IsEmpty => _touched.Count == 0;

    internal bool HasMinted { get; private set; }
    internal CausalContext Context => CausalContext.Of(_touched);

    /// <summary>Names a new value.</summary>
    /// <exception cref="OverflowException">The life has used up its counters.</exception>
    public Dot Mint()
    {
        if (_last == Dot.MaxCounter) throw new OverflowException($"life {Life} has used up its counters.");
        var dot = new Dot(Life, ++_last);
        _touched.Add(dot);
        HasMinted = true;
        return dot;
    }

    /// <summary>Says that a value held under this dot is replaced or removed.</summary>
    public void Replace(Dot dot) => _touched.Add(dot);

    /// <summary>Removes what somebody saw. The mutation's delta holds nothing of it; what was written since stays.</summary>
    public void Replace(Observation observed)
    {
        ArgumentNullException.ThrowIfNull(observed);
        var minted = _last;
        observed.Dots.ForEach(dot =>
        {
            // Nobody can have seen dots that this life has not written yet. Accepting them would use up its next dots.
            if (dot.Life != Life || dot.Counter <= minted) _touched.Add(dot);
        });
    }
}
