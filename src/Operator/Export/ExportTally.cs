namespace ActiveActive.Operator.Export;

/// <summary>What one walk over all data has found in each site. Thread-safe.</summary>
internal sealed class ExportTally
{
    /// <summary>Libraries make up any number of grain types.</summary>
    private const int MostLines = 2_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Site, string Fate, string Subject), ExportLine> _lines = [];
    private long _written;

    /// <summary>Rows that were written or removed.</summary>
    public long Written => Interlocked.Read(ref _written);

    public IReadOnlyList<ExportLine> Lines
    {
        get
        {
            lock (_gate)
                return [.. _lines.Values.OrderBy(l => l.Site, StringComparer.Ordinal).ThenBy(l => l.Subject, StringComparer.Ordinal)];
        }
    }

    internal IEnumerable<ExportLine> Trouble => Lines.Where(line => !line.IsCarried && line.Fate != ExportLine.Noted);

    internal bool HasFailed => Trouble.Any(line => line.Fate == ExportLine.Failed);

    /// <param name="isPartial">Whether the operator does without what cannot be carried. That never covers a failure.</param>
    /// <param name="mayResolve">Whether the application has yet to finish its work.</param>
    public bool Blocks(bool isPartial, bool mayResolve = false) =>
        HasFailed || (!isPartial && Trouble.Any(line => !(mayResolve && line.Fate == ExportLine.Pending)));

    public void AddWritten(int rows) => Interlocked.Add(ref _written, rows);

    public void Add(string site, ExportLine line)
    {
        lock (_gate)
        {
            var hasRoom = _lines.Count < MostLines || _lines.ContainsKey((site, line.Fate, line.Subject));
            line = line with { Site = site, Subject = hasRoom ? line.Subject : "others" };
            var key = (site, line.Fate, line.Subject);
            _lines[key] = _lines.TryGetValue(key, out var known) ? known with { Count = known.Count + line.Count } : line;
        }
    }

    /// <summary>Adds what another walk over the same data could not carry, unless it is here already.</summary>
    public void AddTroubleOf(ExportTally other)
    {
        foreach (var line in other.Trouble)
            lock (_gate) _lines.TryAdd((line.Site, line.Fate, line.Subject), line);
    }
}

/// <summary>Records of one kind and fate.</summary>
/// <param name="Fate"><c>carried</c>, <c>pending</c>, <c>left</c>, <c>failed</c> or <c>noted</c>.</param>
/// <param name="Subject">The kind.</param>
/// <param name="Count">How many.</param>
/// <param name="Example">The first.</param>
/// <param name="Detail">Where that goes, or why not.</param>
internal sealed record ExportLine(string Fate, string Subject, long Count, string Example, string Detail)
{
    public const string Pending = "pending";
    public const string Left = "left";
    public const string Failed = "failed";
    public const string Noted = "noted";

    public string Site { get; init; } = "";

    internal bool IsCarried => Fate == "carried";
}
