using System.Globalization;

namespace ActiveActive.Crdts;

/// <summary>
/// One life of a grain's replicated state at one site: the scope in which dots are numbered. Never reused, so a rolled-back store cannot
/// give two writes the same dot.
/// </summary>
public readonly record struct GrainLife : IComparable<GrainLife>
{
    /// <summary>Longest legal store incarnation, in characters.</summary>
    public const int MaxIncarnationLength = 64;

    /// <summary>Minimum encoded size of a site, an incarnation and one interval.</summary>
    internal const int LeastBytes = 7;

    private readonly string? _incarnation;

    /// <summary>Creates a life.</summary>
    /// <param name="site">Site that writes under it; not the default value.</param>
    /// <param name="incarnation">Incarnation of that site's store: 1 to <see cref="MaxIncarnationLength"/> printable ASCII
    /// characters.</param>
    /// <param name="number">The partition's counter when the life began.</param>
    /// <exception cref="ArgumentException">The site is unset or the incarnation is invalid.</exception>
    public GrainLife(SiteId site, string incarnation, ulong number)
    {
        if (site.IsNone) throw new ArgumentException("a life belongs to a site.", nameof(site));
        if (!IsLegalIncarnation(incarnation))
            throw new ArgumentException($"an incarnation is 1 to {MaxIncarnationLength} printable ASCII characters.", nameof(incarnation));
        (Site, _incarnation, Number) = (site, incarnation, number);
    }

    /// <summary>Site that writes under this life.</summary>
    public SiteId Site { get; }

    /// <summary>Incarnation of the site's store; empty for the default value.</summary>
    public string Incarnation => _incarnation ?? string.Empty;

    /// <summary>The partition's counter when the life began.</summary>
    public ulong Number { get; private init; }

    /// <summary>By site, incarnation (both ordinal), number: the order of the encoding.</summary>
    public int CompareTo(GrainLife other)
    {
        var order = ReferenceEquals(Site.Value, other.Site.Value) ? 0 : Site.CompareTo(other.Site);
        if (order == 0 && !ReferenceEquals(_incarnation, other._incarnation)) order = string.CompareOrdinal(Incarnation, other.Incarnation);
        return order != 0 ? order : Number.CompareTo(other.Number);
    }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Site}/{Incarnation}/{Number}");

    /// <summary>Reads what <see cref="ToString"/> wrote.</summary>
    /// <exception cref="CrdtFormatException">The text is not a valid life.</exception>
    public static GrainLife Parse(string text) =>
        TryParse(text, out var life) ? life : throw new CrdtFormatException($"'{text}' is not a grain life.");

    /// <summary>Reads what <see cref="ToString"/> wrote; false, and the default value, for any other text.</summary>
    public static bool TryParse(string text, out GrainLife life)
    {
        ArgumentNullException.ThrowIfNull(text);
        life = default;
        var (first, last) = (text.IndexOf('/'), text.LastIndexOf('/'));
        if (first <= 0 || last <= first || !SiteId.TryParse(text[..first], out var site) || !IsLegalIncarnation(text[(first + 1)..last])
            || !ulong.TryParse(text[(last + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return false;
        life = new GrainLife(site, text[(first + 1)..last], number);
        return true;
    }

    /// <summary>Another life of the same site and incarnation.</summary>
    internal GrainLife At(ulong number) => this with { Number = number };

    /// <summary>Reads site and incarnation: the life of number 0.</summary>
    internal static GrainLife ReadEra(CrdtReader reader)
    {
        if (!SiteId.TryParse(reader.ReadString(), out var site)) throw new CrdtFormatException("not a site id.");
        var incarnation = reader.ReadString();
        return IsLegalIncarnation(incarnation)
            ? new GrainLife(site, incarnation, 0) : throw new CrdtFormatException("not a store incarnation.");
    }

    internal static bool IsLegalIncarnation(string? text)
    {
        if (string.IsNullOrEmpty(text) || text.Length > MaxIncarnationLength) return false;
        foreach (var c in text)
            if (c is < '!' or > '~') return false;
        return true;
    }
}

/// <summary>Unique id of one write: the <paramref name="Counter"/>th of its life.</summary>
/// <param name="Life">Who wrote.</param>
/// <param name="Counter">Counts the life's writes from 1, without gaps; at most <see cref="MaxCounter"/>.</param>
public readonly record struct Dot(GrainLife Life, ulong Counter) : IComparable<Dot>
{
    /// <summary>Highest legal counter.</summary>
    public const ulong MaxCounter = long.MaxValue;

    /// <summary>By life, then counter.</summary>
    public int CompareTo(Dot other)
    {
        var order = Life.CompareTo(other.Life);
        return order != 0 ? order : Counter.CompareTo(other.Counter);
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Life}#{Counter}";
}
