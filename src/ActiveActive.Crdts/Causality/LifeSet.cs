namespace ActiveActive.Crdts;

/// <summary>
/// A set of grain lives, stored as number intervals per site and store incarnation, so consecutive lives cost no more than one.
/// </summary>
/// <remarks>Immutable; thread-safe.</remarks>
public sealed class LifeSet
{
    /// <summary>First byte of every encoding.</summary>
    public const byte Format = 1;

    private readonly GrainLife[] _eras; // of each site and incarnation the life of number 0, in order
    private readonly ulong[][][] _bounds; // of each era its ChunkedBounds

    private LifeSet(GrainLife[] eras, ulong[][][] bounds)
    {
        (_eras, _bounds) = (eras, bounds);
        foreach (var chunks in bounds)
            foreach (var chunk in chunks) Intervals += chunk.Length / 2;
    }

    /// <summary>The set without any life.</summary>
    public static LifeSet Empty { get; } = new([], []);

    /// <summary>True when no life is in it.</summary>
    public bool IsEmpty => _eras.Length == 0;

    /// <summary>Number of intervals: the set's storage cost.</summary>
    public int Intervals { get; }

    /// <summary>Creates a set.</summary>
    public static LifeSet Of(IEnumerable<GrainLife> lives)
    {
        ArgumentNullException.ThrowIfNull(lives);
        var eras = new List<GrainLife>();
        var bounds = new List<ulong[][]>();
        foreach (var era in lives.GroupBy(life => life.At(0)).OrderBy(e => e.Key))
        {
            var open = new List<ulong>();
            foreach (var life in era.Order()) Bounds.Append(open, life.Number, life.Number);
            eras.Add(era.Key);
            bounds.Add(ChunkedBounds.Of([.. open]));
        }

        return eras.Count == 0 ? Empty : new LifeSet([.. eras], [.. bounds]);
    }

    /// <summary>True when the life is in it.</summary>
    public bool Contains(GrainLife life) =>
        _eras.Length > 0 && IndexOf(life.At(0)) is >= 0 and var at && ChunkedBounds.Contains(_bounds[at], life.Number);

    /// <summary>True when every life of the other one is in it.</summary>
    public bool Covers(LifeSet other)
    {
        ArgumentNullException.ThrowIfNull(other);
        for (var i = 0; i < other._eras.Length; i++)
            if (IndexOf(other._eras[i]) is not (>= 0 and var at) || !ChunkedBounds.Covers(_bounds[at], other._bounds[i])) return false;
        return true;
    }

    /// <summary>The union of both sets.</summary>
    public LifeSet Union(LifeSet other)
    {
        ArgumentNullException.ThrowIfNull(other);
        if (Covers(other)) return this;
        if (IsEmpty) return other;
        GrainLife[] eras = [.. _eras.Union(other._eras).Order()];
        return new LifeSet(eras, Array.ConvertAll(eras, era => (IndexOf(era), other.IndexOf(era)) switch
        {
            ( >= 0 and var mine, >= 0 and var theirs) => ChunkedBounds.Union(_bounds[mine], ChunkedBounds.Flatten(other._bounds[theirs])),
            ( >= 0 and var mine, _) => _bounds[mine],
            var (_, theirs) => other._bounds[theirs],
        }));
    }

    /// <summary>The lives of one site.</summary>
    public LifeSet OfSite(SiteId site)
    {
        int[] own = [.. Enumerable.Range(0, _eras.Length).Where(i => _eras[i].Site == site)];
        return own.Length == _eras.Length
            ? this : own.Length == 0 ? Empty : new LifeSet([.. own.Select(i => _eras[i])], [.. own.Select(i => _bounds[i])]);
    }

    /// <summary>The canonical encoding: equal sets give equal bytes.</summary>
    public byte[] Encode()
    {
        var writer = new CrdtWriter(CausalContext.Empty);
        writer.WriteByte(Format);
        writer.WriteVarint((ulong)_eras.Length);
        for (var i = 0; i < _eras.Length; i++)
        {
            writer.WriteString(_eras[i].Site.Value);
            writer.WriteString(_eras[i].Incarnation);
            Bounds.Write(writer, ChunkedBounds.Flatten(_bounds[i]));
        }

        return writer.Finish();
    }

    /// <summary>Reads an encoding.</summary>
    /// <param name="bytes">Exactly one encoding; may be untrusted.</param>
    /// <param name="limits">Caps; the defaults when null.</param>
    /// <exception cref="CrdtFormatException">The bytes are not a canonical encoding, or exceed a cap. Nothing else is thrown.</exception>
    public static LifeSet Decode(ReadOnlyMemory<byte> bytes, CrdtLimits? limits = null)
    {
        var reader = new CrdtReader(bytes, limits ?? CrdtLimits.Default);
        var format = reader.ReadByte();
        if (format != Format) throw new CrdtFormatException($"format {format} is not known; this version reads {Format}.");
        var eras = new GrainLife[reader.ReadCount(GrainLife.LeastBytes)];
        var bounds = new ulong[eras.Length][][];
        for (var i = 0; i < eras.Length; i++)
        {
            eras[i] = GrainLife.ReadEra(reader);
            if (i > 0 && eras[i - 1].CompareTo(eras[i]) >= 0) throw new CrdtFormatException("sites and incarnations are not in order.");
            bounds[i] = ChunkedBounds.Of(Bounds.Read(reader, least: 0));
        }

        reader.End();
        return eras.Length == 0 ? Empty : new LifeSet(eras, bounds);
    }

    /// <summary>The highest life; null if there is none.</summary>
    internal GrainLife? Last => IsEmpty ? null : _eras[^1].At(_bounds[^1][^1][^1]);

    /// <summary>The first intervals that end above a life. A set that grows between pages loses none of what it had at first.</summary>
    /// <param name="after">The <see cref="Last"/> of the previous page; null for the first.</param>
    /// <param name="most">Most intervals.</param>
    internal LifeSet Page(GrainLife? after, int most)
    {
        var (eras, bounds) = (new List<GrainLife>(), new List<ulong[][]>());
        var at = after is { } life ? IndexOf(life.At(0)) : ~0;
        for (var i = at < 0 ? ~at : at; i < _eras.Length && most > 0; i++)
        {
            var found = ChunkedBounds.From(_bounds[i], i == at ? Math.Min(after!.Value.Number, Dot.MaxCounter) + 1 : 0, most);
            if (found.Length == 0) continue;
            eras.Add(_eras[i]);
            bounds.Add(ChunkedBounds.Of(found));
            most -= found.Length / 2;
        }

        return eras.Count == 0 ? Empty : new LifeSet([.. eras], [.. bounds]);
    }

    private int IndexOf(GrainLife era) => _eras.AsSpan().BinarySearch(era);
}
