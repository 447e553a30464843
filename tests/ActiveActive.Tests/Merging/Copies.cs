using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Merging;

/// <summary>Two sites' copies of one state, without silos. Each change is later than all before it.</summary>
internal sealed class Copies<T> where T : class
{
    private static readonly SiteId[] Names = [SiteId.Parse("a"), SiteId.Parse("b")];

    private readonly MergedClass _classes = new(new StateCodec(() => throw new NotSupportedException()));
    private readonly Causal<MergedValue>[] _states = [Causal<MergedValue>.Empty, Causal<MergedValue>.Empty];
    private readonly MergeFindings _findings = new();
    private ulong _time = 1;

    /// <summary>The newest that is written from now on.</summary>
    public ClassFormat Format { get; set; } = ClassFormat.Two;

    public IReadOnlyList<MergeConflict> Conflicts => _findings.Conflicts;

    public Causal<MergedValue> this[int site] => _states[site];

    public T Read(int site) => _classes.Read<T>(_states[site].Value);

    public TOther ReadAs<TOther>(int site) where TOther : class => _classes.Read<TOther>(_states[site].Value);

    /// <summary>Changes it in one site, and returns what is to be sent.</summary>
    public Causal<MergedValue> Change(int site, Action<T> change) => Change<T>(site, value =>
    {
        change(value);
        return value;
    });

    public Causal<MergedValue> Change(int site, Func<T, T> change) => Change<T>(site, change);

    /// <summary>Changes it through another version of the class.</summary>
    public Causal<MergedValue> Change<TOther>(int site, Func<TOther, TOther> change) where TOther : class =>
        Write(site, (now, m) => _classes.Of<TOther>().Change(now, change, m, Format));

    public void Edit<TOther>(int site, Action<TOther> change) where TOther : class => Change<TOther>(site, value =>
    {
        change(value);
        return value;
    });

    /// <summary>Changes it, and sets the sums that it changes.</summary>
    public void Reset(int site, Action<T> change) => Write(site, (now, m) => _classes.Of<T>().Change(
        now,
        value =>
        {
            change(value);
            return value;
        },
        m, Format, resets: true));

    public void Import(int site, T former) =>
        Write(site, (now, m) => _classes.Of<T>().Import(now, [(Names[0], former), (Names[1], former)], m, Format));

    /// <summary>Writes what a conflict has discarded.</summary>
    public void Restore(int site, MergeConflict conflict) => Write(site, (now, m) => ConflictReplay.Restore(now, m, conflict.Replay));

    private Causal<MergedValue> Write(int site, Func<MergedValue, MutationContext, MergedValue> change)
    {
        var mutation = _states[site].Mutate(new GrainLife(Names[site], "i1", 1), change, new HlcTimestamp(_time++, 0));
        _states[site] = mutation.State;
        foreach (var conflict in mutation.Findings?.Conflicts ?? []) _findings.Add(conflict);
        return mutation.Delta;
    }

    /// <summary>Leaves a new state in one site.</summary>
    public void Clear(int site) => Write(site, (now, m) => MergedClass.Clear(now, m, Format));

    /// <summary>Reads an object that is to be written later.</summary>
    public ClassBasis Open(int site) => _classes.Of<T>().Open(_states[site].Value).Basis;

    /// <summary>Writes the difference between an object read earlier and its changed version.</summary>
    public void Write(int site, ClassBasis read, T written) =>
        Write(site, (now, m) => _classes.Of<T>().Write(now, read, _classes.Of<T>().Encode(written), m, Format).Delta);

    /// <summary>Brings to a site what the other one has.</summary>
    public void Deliver(int to, Causal<MergedValue>? what = null)
    {
        var (before, arrived) = (_states[to], Causal<MergedValue>.Decode((what ?? _states[1 - to]).Encode()));
        _states[to] = before.Merge(arrived);
        _states[to].Compare(before, arrived, _findings);
    }

    /// <summary>Both sites exchange their changes and converge.</summary>
    public T Meet()
    {
        var (a, b) = (_states[0], _states[1]);
        Deliver(0, b);
        Deliver(1, a);
        Assert.Equal(_states[0].Encode(), _states[1].Encode());
        return Read(0);
    }
}
