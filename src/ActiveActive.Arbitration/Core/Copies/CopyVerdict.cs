namespace ActiveActive.Protocol.Ownership;

/// <summary>Which of the copies of a record is good, all read at one position of the log (S28).</summary>
/// <remarks>A store may lose a write or damage it, but invents none. So the latest copy counts, unless it is unreadable.</remarks>
/// <param name="Good">The sites that have the right one; none if that is unclear.</param>
/// <param name="How">What is wrong, for operators.</param>
internal sealed record CopyVerdict(IReadOnlyList<SiteId> Good, string How)
{
    /// <param name="copies">That of each store.</param>
    /// <param name="keep">The operator's choice for what is unclear, or none.</param>
    public static CopyVerdict Of(IReadOnlyList<RecordCopy> copies, SiteId keep)
    {
        var newest = copies.Max(copy => copy.Place);
        RecordCopy[] latest = [.. copies.Where(copy => copy.Place == newest && copy.Form != CopyForm.Unreadable)];
        RecordCopy[] best = [.. latest.Where(copy => copy.Form == latest.Max(other => other.Form))];
        var clear = Array.Find(best, copy => 2 * best.Count(copy.IsSameAs) > best.Length);
        var good = clear ?? copies.FirstOrDefault(copy => copy.Site == keep && copy.Form != CopyForm.Unreadable);
        if (good is null)
            return new([], "it is unclear which copy is good: 'activeactive repair' shows them, and with --keep SITE you choose");
        string[] faults = [.. copies.Where(copy => !copy.IsSameAs(good) || copy.Place != good.Place).Select(copy => $"site {copy.Site} " + (
            copy.Form == CopyForm.Absent ? "lacks it" : copy.Place < good.Place ? "has an older version"
                : clear is null ? "has another value" : "has damaged it"))];
        return new(
            [.. copies.Where(good.IsSameAs).Select(copy => copy.Site)], faults is [] ? "an index lacks it" : string.Join(", ", faults));
    }
}

/// <summary>A record as one store has it.</summary>
/// <param name="Site">Whose store it is.</param>
/// <param name="Place">Of its last change; 0 if the store knows none.</param>
/// <param name="Bytes">With its patches applied.</param>
/// <param name="Form">What they look like.</param>
internal sealed record RecordCopy(SiteId Site, long Place, ReadOnlyMemory<byte> Bytes, CopyForm Form)
{
    private const int Around = 40;

    public bool IsSameAs(RecordCopy other) => Form == other.Form && Bytes.Span.SequenceEqual(other.Bytes.Span);

    /// <summary>Its bytes around the first that differs from another copy, in printable ASCII.</summary>
    public string Beside(IEnumerable<RecordCopy> all)
    {
        var start = Math.Max(0, all.Min(other => Bytes.Span.CommonPrefixLength(other.Bytes.Span)) - Around);
        var shown = Bytes.Slice(start, Math.Min(2 * Around, Bytes.Length - start)).ToArray();
        return $"site {Site}: {string.Concat(shown.Select(one => one is >= 0x20 and < 0x7f ? (char)one : '.'))}";
    }
}

/// <summary>From worst to best.</summary>
internal enum CopyForm
{
    /// <summary>Its patches do not fit.</summary>
    Unreadable,
    Absent,

    /// <summary>Damaged, or written by a codec of the application.</summary>
    Unknown,
    WellFormed,
}
