using System.Buffers.Binary;
using System.Security.Cryptography;

namespace ActiveActive.Crdts;

/// <summary>
/// The dots a state or delta has seen, including those since overwritten. Stored per life as sorted closed intervals. A state that missed
/// nothing has one interval starting at 1, i.e. a version vector; higher intervals are dots that arrived early.
/// </summary>
/// <remarks>Immutable; thread-safe. Almeida, Shoker, Baquero, "Delta state replicated data types" (JPDC 2018), section 7.2, with intervals
/// in place of the dot cloud.</remarks>
public sealed class CausalContext
{
    /// <summary>
    /// Maximum intervals per context. A merge that would exceed it is rejected: the receiver should request the full state.
    /// </summary>
    public const int MaxIntervals = 65_536;

    private readonly GrainLife[] _lives;
    /// <summary>Per life: first, last, first, last, ...; sorted, with at least one missing dot between two intervals.</summary>
    private readonly ulong[][] _bounds;

    private CausalContext(GrainLife[] lives, ulong[][] bounds)
    {
        (_lives, _bounds) = (lives, bounds);
        foreach (var bound in bounds) Intervals += bound.Length / 2;
    }

    /// <summary>The context that has seen nothing.</summary>
    public static CausalContext Empty { get; } = new([], []);

    /// <summary>True when nothing was seen.</summary>
    public bool IsEmpty => _lives.Length == 0;

    /// <summary>Lives seen, in order.</summary>
    public ReadOnlySpan<GrainLife> Lives => _lives;

    /// <summary>Number of intervals; equals the number of lives when no dot is missing.</summary>
    public int Intervals { get; }

    /// <summary>True when the dot was seen.</summary>
    public bool Contains(Dot dot)
    {
        var at = IndexOf(dot.Life);
        return at >= 0 && Bounds.Contains(_bounds[at], dot.Counter);
    }

    /// <summary>Highest counter seen of a life; 0 when none was.</summary>
    public ulong Highest(GrainLife life) => IndexOf(life) is >= 0 and var at ? _bounds[at][^1] : 0;

    /// <summary>Highest counter up to which the life has no gaps: its version vector entry; 0 if dot 1 is missing.</summary>
    public ulong Contiguous(GrainLife life) => IndexOf(life) is >= 0 and var at && _bounds[at][0] == 1 ? _bounds[at][1] : 0;

    /// <summary>
    /// Number of dots seen across all lives. Grows with every write or merge that adds dots; equal where the same dots were seen.
    /// </summary>
    public ulong Count
    {
        get
        {
            ulong count = 0;
            foreach (var bounds in _bounds)
                for (var i = 0; i < bounds.Length; i += 2) count += bounds[i + 1] - bounds[i] + 1;
            return count;
        }
    }

    /// <summary>True when every dot of the other one was seen.</summary>
    public bool Covers(CausalContext other)
    {
        ArgumentNullException.ThrowIfNull(other);
        for (var i = 0; i < other._lives.Length; i++)
        {
            var at = IndexOf(other._lives[i]);
            if (at < 0 || !Bounds.Covers(_bounds[at], other._bounds[i])) return false;
        }

        return true;
    }

    /// <summary>The union of both contexts.</summary>
    /// <exception cref="CausalGapException">The result would exceed <see cref="MaxIntervals"/>.</exception>
    public CausalContext Union(CausalContext other)
    {
        if (other.IsEmpty || ReferenceEquals(this, other)) return this;
        if (IsEmpty) return other;
        var lives = new List<GrainLife>(_lives.Length + other._lives.Length);
        var bounds = new List<ulong[]>(lives.Capacity);
        for (int i = 0, j = 0; i < _lives.Length || j < other._lives.Length;)
        {
            var order = i == _lives.Length ? 1 : j == other._lives.Length ? -1 : _lives[i].CompareTo(other._lives[j]);
            lives.Add(order <= 0 ? _lives[i] : other._lives[j]);
            bounds.Add(order < 0 ? _bounds[i] : order > 0 ? other._bounds[j] : Bounds.Union(_bounds[i], other._bounds[j]));
            if (order <= 0) i++;
            if (order >= 0) j++;
        }

        return new CausalContext([.. lives], [.. bounds]).Bounded();
    }

    /// <summary>This context, if it may be stored and sent.</summary>
    /// <exception cref="CausalGapException">It exceeds <see cref="MaxIntervals"/>.</exception>
    internal CausalContext Bounded() => Intervals <= MaxIntervals ? this : throw new CausalGapException(
        $"{Intervals} intervals of dots exceed the {MaxIntervals} a context may hold: ask the origin for its whole state.");

    /// <summary>This context without the given lives.</summary>
    public CausalContext Without(LifeSet lives)
    {
        ArgumentNullException.ThrowIfNull(lives);
        return lives.IsEmpty || !Array.Exists(_lives, lives.Contains) ? this : Where(life => !lives.Contains(life));
    }

    /// <summary>This context, filtered by life.</summary>
    internal CausalContext Where(Predicate<GrainLife> isWanted)
    {
        int[] kept = [.. Enumerable.Range(0, _lives.Length).Where(i => isWanted(_lives[i]))];
        return kept.Length == 0 ? Empty : new CausalContext([.. kept.Select(i => _lives[i])], [.. kept.Select(i => _bounds[i])]);
    }

    /// <summary>The given dots, which need not be <see cref="Bounded"/>.</summary>
    internal static CausalContext Of(List<Dot> dots)
    {
        dots.Sort();
        var lives = new List<GrainLife>();
        var bounds = new List<ulong[]>();
        var open = new List<ulong>();
        for (var i = 0; i < dots.Count; i++)
        {
            Bounds.Append(open, dots[i].Counter, dots[i].Counter);
            if (i + 1 < dots.Count && dots[i + 1].Life == dots[i].Life) continue;
            lives.Add(dots[i].Life);
            bounds.Add([.. open]);
            open.Clear();
        }

        return lives.Count == 0 ? Empty : new CausalContext([.. lives], [.. bounds]);
    }

    /// <summary>Whether the dot count exceeds the given number; never overflows.</summary>
    internal bool HasMoreThan(int most)
    {
        var left = (ulong)most;
        foreach (var bounds in _bounds)
            for (var i = 0; i < bounds.Length; i += 2)
            {
                if (bounds[i + 1] - bounds[i] >= left) return true;
                left -= bounds[i + 1] - bounds[i] + 1;
            }

        return false;
    }

    internal void ForEach(Action<Dot> visit)
    {
        for (var i = 0; i < _lives.Length; i++)
            for (var j = 0; j < _bounds[i].Length; j += 2)
                for (var counter = _bounds[i][j]; counter <= _bounds[i][j + 1]; counter++) visit(new Dot(_lives[i], counter));
    }

    internal int IndexOf(GrainLife life) => _lives.AsSpan().BinarySearch(life);

    /// <summary>A number that is the same wherever the same dots were seen.</summary>
    internal ulong Digest()
    {
        var writer = new CrdtWriter(this);
        Write(writer);
        return BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(writer.Finish()));
    }

    internal void Write(CrdtWriter writer)
    {
        writer.WriteVarint((ulong)_lives.Length);
        for (var i = 0; i < _lives.Length; i++)
        {
            writer.WriteString(_lives[i].Site.Value);
            writer.WriteString(_lives[i].Incarnation);
            writer.WriteVarint(_lives[i].Number);
            Bounds.Write(writer, _bounds[i]);
        }
    }

    /// <summary>Decodes only the context of an encoded state of any type.</summary>
    /// <exception cref="CrdtFormatException">The bytes do not begin with a context.</exception>
    public static CausalContext Peek(ReadOnlyMemory<byte> state)
    {
        // Only the context is read, however large the state is.
        var reader = new CrdtReader(
            state, state.Length <= CrdtLimits.Default.MaxBytes ? CrdtLimits.Default : new() { MaxBytes = state.Length });
        var format = reader.ReadByte();
        return format is Causal<GrowOnlyCounter>.Format or MergedEncoding.Format
            ? Read(reader) : throw new CrdtFormatException($"format {format} is not known.");
    }

    internal static CausalContext Read(CrdtReader reader)
    {
        var lives = new GrainLife[reader.ReadCount(GrainLife.LeastBytes)];
        var bounds = new ulong[lives.Length][];
        var intervals = 0;
        for (var i = 0; i < lives.Length; i++)
        {
            lives[i] = GrainLife.ReadEra(reader).At(reader.ReadVarint());
            if (i > 0 && lives[i - 1].CompareTo(lives[i]) >= 0) throw new CrdtFormatException("lives are not in order.");
            bounds[i] = Bounds.Read(reader, least: 1);
            if ((intervals += bounds[i].Length / 2) > MaxIntervals) throw new CrdtFormatException($"more than {MaxIntervals} intervals.");
        }

        return lives.Length == 0 ? Empty : new CausalContext(lives, bounds);
    }
}

/// <summary>The dots seen have too many gaps. Nothing was merged; merging the origin's full state closes the gaps.</summary>
/// <param name="message">How many, and the limit.</param>
public sealed class CausalGapException(string message) : Exception(message);
