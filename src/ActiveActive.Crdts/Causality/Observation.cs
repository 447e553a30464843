namespace ActiveActive.Crdts;

/// <summary>
/// The dots a state held when it was read. A later mutation can remove exactly those, in any site, regardless of writes in between and even
/// if that site has not seen them yet.
/// </summary>
/// <remarks>Immutable. Compact: consecutive dots form one interval. Removing a dot that is already gone does nothing; removing one that has
/// not arrived yet keeps it from appearing.</remarks>
public sealed class Observation
{
    /// <summary>First byte of every encoding.</summary>
    public const byte Format = 1;

    /// <summary>Most dots one observation may hold.</summary>
    public const int MaxDots = 65_536;

    private Observation(CausalContext dots) => Dots = dots;

    /// <summary>Nothing was seen.</summary>
    public static Observation Empty { get; } = new(CausalContext.Empty);

    /// <summary>True when nothing was seen.</summary>
    public bool IsEmpty => Dots.IsEmpty;

    /// <summary>The dots.</summary>
    internal CausalContext Dots { get; }

    /// <summary>Observes all that a store holds.</summary>
    /// <exception cref="InvalidOperationException">It holds more than <see cref="MaxDots"/>.</exception>
    public static Observation Of<T>(T store) where T : class, IDotStore<T>
    {
        ArgumentNullException.ThrowIfNull(store);
        var mutation = new MutationContext(default, 0, default);
        store.Replace(mutation);
        var dots = mutation.Context;
        return dots.Count <= MaxDots ? new Observation(dots) : throw new InvalidOperationException(
            $"{dots.Count} dots are held; an observation has at most {MaxDots} (Observation.MaxDots): observe a part of the value.");
    }

    /// <summary>The canonical encoding: equal observations give equal bytes.</summary>
    public byte[] Encode()
    {
        var writer = new CrdtWriter(Dots);
        writer.WriteByte(Format);
        Dots.Write(writer);
        return writer.Finish();
    }

    /// <summary>Reads an encoding.</summary>
    /// <param name="bytes">Exactly one encoding; may be untrusted.</param>
    /// <param name="limits">Caps; the defaults when null.</param>
    /// <exception cref="CrdtFormatException">The bytes are not a canonical encoding, or exceed a cap. Nothing else is thrown.</exception>
    public static Observation Decode(ReadOnlyMemory<byte> bytes, CrdtLimits? limits = null)
    {
        var reader = new CrdtReader(bytes, limits ?? CrdtLimits.Default);
        var format = reader.ReadByte();
        if (format != Format) throw new CrdtFormatException($"format {format} is not known; this version reads {Format}.");
        var dots = CausalContext.Read(reader);
        reader.End();
        // A long interval takes few bytes, but is enumerated dot by dot.
        return dots.HasMoreThan(MaxDots) ? throw new CrdtFormatException($"more than {MaxDots} dots.") : new Observation(dots);
    }
}
