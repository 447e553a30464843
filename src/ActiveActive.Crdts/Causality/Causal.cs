namespace ActiveActive.Crdts;

/// <summary>
/// A replicated state or a delta (they are the same thing): values keyed by dot, plus the dots seen. <see cref="Merge"/> is commutative,
/// associative and idempotent, so states and deltas may arrive in any order, any number of times, and already merged with each other.
/// </summary>
/// <typeparam name="T">The value's type.</typeparam>
/// <remarks>Immutable; thread-safe. Merging is linear in the size of both. Dots must never be reused: two different values under one dot do
/// not converge.</remarks>
public sealed class Causal<T> where T : class, IDotStore<T>
{
    /// <summary>First byte of an encoding. That of a state class may be 2.</summary>
    public const byte Format = 1;

    private Causal(T value, CausalContext context) => (Value, Context) = (value, context);

    /// <summary>The state before any write, and the delta that changes nothing.</summary>
    public static Causal<T> Empty { get; } = new(T.Empty, CausalContext.Empty);

    /// <summary>The value.</summary>
    public T Value { get; }

    /// <summary>The dots seen.</summary>
    public CausalContext Context { get; }

    /// <summary>True for the state before any write.</summary>
    public bool IsEmpty => Context.IsEmpty;

    /// <summary>The join: the least state that includes both.</summary>
    /// <exception cref="CausalGapException">The dots seen would have too many gaps.</exception>
    public Causal<T> Merge(Causal<T> other)
    {
        if (other.IsEmpty || ReferenceEquals(this, other)) return this;
        if (IsEmpty) return other;
        var context = Context.Union(other.Context);
        return new Causal<T>(Value.Join(other.Value, Context, other.Context), context);
    }

    /// <summary>Finds concurrent writes that the merge producing this state discarded or combined.</summary>
    /// <param name="before">The state before the merge.</param>
    /// <param name="arrived">What was merged into it.</param>
    /// <param name="findings">Receives them.</param>
    /// <remarks>One pass over <paramref name="arrived"/>, and no more unless a conflict is found. Conflicts that the other side already
    /// merged are new here and are reported too: it may send its state rather than its writes.</remarks>
    public void Compare(Causal<T> before, Causal<T> arrived, MergeFindings findings)
    {
        if (!ReferenceEquals(Value, before.Value)) Value.Compare(before.Value, arrived.Value, findings);
    }

    /// <summary>Makes one write.</summary>
    /// <param name="life">The life that writes. This state must have seen every dot it minted before.</param>
    /// <param name="mutate">Gets the current value, and returns the value of the delta alone, as the mutators of the types in this library
    /// do.</param>
    /// <param name="stamp">Timestamp from a clock that has observed this state; needed only for last-writer-wins assignments.</param>
    /// <remarks>Every write that changes something, even a removal, gets at least one dot, so dots can track what was shipped and
    /// applied.</remarks>
    /// <exception cref="OverflowException">The life has run out of counters, or a counter overflowed.</exception>
    /// <exception cref="CausalGapException">The state itself would have too many gaps.</exception>
    public Mutation<T> Mutate(GrainLife life, Func<T, MutationContext, T> mutate, HlcTimestamp stamp = default)
    {
        if (life == default) throw new ArgumentException("a write needs a life.", nameof(life));
        var mutation = new MutationContext(life, Context.Highest(life), stamp);
        var value = mutate(Value, mutation);
        if (mutation.IsEmpty) return new Mutation<T>(this, Empty);
        if (!mutation.HasMinted) mutation.Mint();
        var delta = new Causal<T>(value, mutation.Context);
        if (IsEmpty) _ = delta.Context.Bounded();
        var state = Merge(delta);
        // A state is a delta too, and has also seen the dots between those that were removed.
        return new Mutation<T>(state, delta.Context.Intervals > CausalContext.MaxIntervals ? state : delta)
        {
            Findings = mutation.Findings,
        };
    }

    /// <summary>A delta that covers this one and the next mutation: the whole state, if they have too many gaps together.</summary>
    internal Causal<T> FollowedBy(Mutation<T> next)
    {
        try
        {
            return Merge(next.Delta);
        }
        catch (CausalGapException)
        {
            return next.State;
        }
    }

    /// <summary>The state without the given ended lives: their values and their dots are dropped.</summary>
    /// <param name="lives">Lives whose dots are all known to have been removed.</param>
    public Causal<T> Without(LifeSet lives)
    {
        var rest = Context.Without(lives);
        // Equivalent to merging an empty state that has seen every dot of these lives.
        return ReferenceEquals(rest, Context) ? this : new Causal<T>(Value.Join(T.Empty, Context, Context.Where(lives.Contains)), rest);
    }

    /// <summary>The canonical encoding: equal states give equal bytes, on every site.</summary>
    public byte[] Encode()
    {
        var writer = new CrdtWriter(Context);
        writer.WriteByte(FormatOf(Value));
        Context.Write(writer);
        Value.Write(writer);
        return writer.Finish();
    }

    /// <summary>Reads an encoding.</summary>
    /// <param name="bytes">Exactly one encoding; may be untrusted.</param>
    /// <param name="limits">Caps; the defaults when null.</param>
    /// <param name="isOlder">Whether it was written under an earlier schema and may lack fields appended since.</param>
    /// <exception cref="CrdtFormatException">The bytes are not a canonical encoding of this type, or exceed a cap. Nothing else is
    /// thrown.</exception>
    public static Causal<T> Decode(ReadOnlyMemory<byte> bytes, CrdtLimits? limits = null, bool isOlder = false)
    {
        var reader = new CrdtReader(bytes, limits ?? CrdtLimits.Default, isOlder);
        var format = reader.ReadByte();
        var newest = typeof(T) == typeof(MergedValue) ? MergedEncoding.Format : Format;
        if (format < Format || format > newest)
            throw new CrdtFormatException($"format {format} is not known; this version reads {newest}.");
        reader.Context = CausalContext.Read(reader);
        var value = format == Format ? T.Read(reader) : (T)(object)MergedEncoding.Read(reader);
        reader.End();
        return format == FormatOf(value)
            ? new Causal<T>(value, reader.Context) : throw new CrdtFormatException($"this value is not written in format {format}.");
    }

    private static byte FormatOf(T value) => value is MergedValue { HasNew: true } ? MergedEncoding.Format : Format;
}

/// <summary>Outcome of a mutation.</summary>
/// <typeparam name="T">The store.</typeparam>
/// <param name="State">The state after it.</param>
/// <param name="Delta">What to merge elsewhere for the same effect; an empty delta when the mutation changed nothing.</param>
public sealed record Mutation<T>(Causal<T> State, Causal<T> Delta) where T : class, IDotStore<T>
{
    /// <inheritdoc cref="MutationContext.Findings"/>
    internal MergeFindings? Findings { get; init; }

    /// <summary>Applies another mutation; the delta covers both.</summary>
    /// <inheritdoc cref="Causal{T}.Mutate"/>
    public Mutation<T> Then(GrainLife life, Func<T, MutationContext, T> mutate)
    {
        var next = State.Mutate(life, mutate);
        return new Mutation<T>(next.State, Delta.FollowedBy(next));
    }
}

/// <summary>
/// Tracks the dots one mutation mints and replaces. Not thread-safe; valid for one call of <see cref="Causal{T}.Mutate"/>.
/// </summary>
public sealed class MutationContext
{
    private readonly List<Dot> _touched = [];
    private ulong _last;

    internal MutationContext(GrainLife life, ulong last, HlcTimestamp stamp) => (Life, _last, Stamp) = (life, last, stamp);

    /// <summary>The life that writes.</summary>
    public GrainLife Life { get; }

    /// <summary>
    /// Timestamp for last-writer-wins assignments: later than every stamp in the state. The default value if none was given.
    /// </summary>
    public HlcTimestamp Stamp { get; }

    /// <summary>True while nothing was minted, replaced or removed; such a mutation is not a write.</summary>
    public bool IsEmpty => _touched.Count == 0;

    /// <summary>What the write itself has found to be discarded; null if nothing.</summary>
    internal MergeFindings? Findings { get; set; }

    /// <summary>The counter of the life's latest dot.</summary>
    internal ulong Last => _last;

    internal bool HasMinted { get; private set; }
    internal CausalContext Context => CausalContext.Of(_touched);

    /// <summary>Mints the dot for a new value.</summary>
    /// <exception cref="OverflowException">The life has used up its counters.</exception>
    public Dot Mint()
    {
        if (_last == Dot.MaxCounter) throw new OverflowException($"life {Life} has used up its counters.");
        var dot = new Dot(Life, ++_last);
        _touched.Add(dot);
        HasMinted = true;
        return dot;
    }

    /// <summary>Marks the value under this dot as replaced or removed.</summary>
    public void Replace(Dot dot) => _touched.Add(dot);

    /// <summary>Removes what was observed. The delta holds none of it; later writes stay.</summary>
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
