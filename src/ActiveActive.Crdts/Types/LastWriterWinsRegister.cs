namespace ActiveActive.Crdts;

/// <summary>
/// A last-writer-wins register. An assignment replaces what it saw; among concurrent ones the later stamp wins, then the higher dot. Losers
/// are kept until the next assignment, so that conflicts can be reported.
/// </summary>
/// <typeparam name="TValue">The values.</typeparam>
/// <typeparam name="TCodec">How they are written.</typeparam>
/// <remarks>Immutable. Shapiro et al. (INRIA RR-7506), 3.2.1, over the causal register of Almeida et al. (2018), so that it may be nested
/// in a map and removed with its key.</remarks>
public sealed class LastWriterWinsRegister<TValue, TCodec>
    : IDotStore<LastWriterWinsRegister<TValue, TCodec>> where TCodec : IValueCodec<TValue>
{
    private readonly DotValues<Stamped<TValue>, StampedCodec<TValue, TCodec>> _values;

    private LastWriterWinsRegister(DotValues<Stamped<TValue>, StampedCodec<TValue, TCodec>> values) => _values = values;

    /// <inheritdoc/>
    public static LastWriterWinsRegister<TValue, TCodec> Empty { get; } = new(default);

    /// <inheritdoc/>
    public bool IsEmpty => _values.IsEmpty;

    /// <summary>How many concurrent assignments lost to the visible one.</summary>
    public int Losers => Math.Max(0, _values.Entries.Length - 1);

    /// <summary>Index of the visible value; -1 if there is none.</summary>
    private int Shown => _values.Latest(static value => value.Stamp);

    /// <inheritdoc/>
    public HlcTimestamp LatestStamp => TryGet(out var latest) ? latest.Stamp : default;

    /// <summary>The winning value; false if never assigned, or cleared.</summary>
    public bool TryGet(out Stamped<TValue> latest)
    {
        var shown = Shown;
        latest = shown < 0 ? default : _values.Entries[shown].Value;
        return shown >= 0;
    }

    /// <summary>The delta of an assignment.</summary>
    /// <param name="mutation">Names the write.</param>
    /// <param name="stamp">From a clock that has observed this state.</param>
    /// <param name="value">The value.</param>
    public LastWriterWinsRegister<TValue, TCodec> Assign(MutationContext mutation, HlcTimestamp stamp, TValue value)
    {
        _values.Replace(mutation);
        return new(DotValues<Stamped<TValue>, StampedCodec<TValue, TCodec>>.Of(mutation.Mint(), new Stamped<TValue>(stamp, value)));
    }

    /// <summary>The delta of a removal; a concurrent assignment stays.</summary>
    public LastWriterWinsRegister<TValue, TCodec> Clear(MutationContext mutation)
    {
        _values.Replace(mutation);
        return Empty;
    }

    /// <inheritdoc/>
    public LastWriterWinsRegister<TValue, TCodec> Join(
        LastWriterWinsRegister<TValue, TCodec> other, CausalContext seen, CausalContext otherSeen)
    {
        var values = _values.Join(other._values, seen, otherSeen);
        return values.IsSame(_values) ? this : values.IsSame(other._values) ? other : new LastWriterWinsRegister<TValue, TCodec>(values);
    }

    /// <inheritdoc/>
    public void Compare(
        LastWriterWinsRegister<TValue, TCodec> before, LastWriterWinsRegister<TValue, TCodec> arrived, MergeFindings findings)
    {
        if (_values.Entries.Length > 1 && !ReferenceEquals(this, before))
            _values.Compare(
                before._values, MergeRule.LatestWins, Shown, before.Shown, static value => value.Stamp, static (
                    x, y) => TCodec.Compare(x.Value, y.Value) == 0, findings);
    }

    /// <inheritdoc/>
    public LastWriterWinsRegister<TValue, TCodec> Restore(MutationContext mutation, CrdtReader place)
    {
        ArgumentNullException.ThrowIfNull(mutation);
        var value = StampedCodec<TValue, TCodec>.Read(place).Value;
        return TryGet(out var now) && TCodec.Compare(now.Value, value) == 0 ? Empty : Assign(mutation, mutation.Stamp, value);
    }

    /// <inheritdoc/>
    public void Replace(MutationContext mutation) => _values.Replace(mutation);

    /// <inheritdoc/>
    public void Write(CrdtWriter writer) => _values.Write(writer);

    /// <inheritdoc/>
    public static LastWriterWinsRegister<TValue, TCodec> Read(CrdtReader reader) =>
        new(DotValues<Stamped<TValue>, StampedCodec<TValue, TCodec>>.Read(reader));
}

/// <summary>A value and when it was assigned.</summary>
/// <typeparam name="TValue">The value.</typeparam>
/// <param name="Stamp">Moment of the hybrid logical clock.</param>
/// <param name="Value">The value.</param>
public readonly record struct Stamped<TValue>(HlcTimestamp Stamp, TValue Value);

/// <summary>A stamp and then the value.</summary>
internal readonly struct StampedCodec<TValue, TCodec> : IValueCodec<Stamped<TValue>> where TCodec : IValueCodec<TValue>
{
    public static int Compare(Stamped<TValue> left, Stamped<TValue> right)
    {
        var order = left.Stamp.CompareTo(right.Stamp);
        return order != 0 ? order : TCodec.Compare(left.Value, right.Value);
    }

    public static string? Describe(Stamped<TValue> value) => MergeFindings.Text<TValue, TCodec>(value.Value);

    public static void Write(CrdtWriter writer, Stamped<TValue> value)
    {
        value.Stamp.Write(writer);
        TCodec.Write(writer, value.Value);
    }

    public static Stamped<TValue> Read(CrdtReader reader) => new(HlcTimestamp.Read(reader), TCodec.Read(reader));
}
