using ActiveActive.Operations;

namespace ActiveActive.Gateway.Admin.History;

/// <summary><c>GET /admin/history?last=1h</c>: what the console's charts show.</summary>
internal static class HistoryEndpoint
{
    public static void MapHistory(this IEndpointRouteBuilder admin) => admin.MapGet("/history", (string? last, HistoryRecorder history) =>
        Duration.TryParse(last ?? "1h", out var span) && span >= TimeSpan.FromMinutes(1) && span <= Sample.Kept
            ? Results.Json(history.Read(span), HistoryJson.Default.HistoryDocument)
            : throw new InvalidRequestException("last", "last must be a duration from 1m to 24h, such as 1h."));
}

/// <summary>Body of <c>GET /admin/history</c>: columns of equal length, as a chart takes them.</summary>
/// <param name="StepSeconds">Time between two points.</param>
/// <param name="At">The end of each step, in seconds since 1970, oldest first. It begins with the first sample.</param>
/// <param name="Sites">The figures of each site.</param>
/// <param name="Marks">What happened meanwhile, oldest first.</param>
internal sealed record HistoryDocument(int StepSeconds, IReadOnlyList<long> At, IReadOnlyList<SiteHistory> Sites, IReadOnlyList<Mark> Marks)
{
    /// <summary>About a chart's width in pixels.</summary>
    public const int MostPoints = 720;

    /// <summary>The newest are kept.</summary>
    public const int MostMarks = 200;

    /// <summary>Buckets samples into steps. Calls are averaged; all else takes the worst value, so spikes stay visible.</summary>
    /// <param name="samples">In any order.</param>
    /// <param name="now">The end.</param>
    /// <param name="span">How far back.</param>
    public static HistoryDocument Of(IEnumerable<Sample> samples, DateTimeOffset now, TimeSpan span)
    {
        var step = (int)(Math.Ceiling(span / Sample.Period / MostPoints) * Sample.Period.TotalSeconds);
        var shown = samples.Where(sample => sample.At > now - span && sample.At <= now).OrderBy(sample => sample.At).ToArray();
        if (shown.Length == 0) return new(step, [], [], []);

        var steps = shown.ToLookup(sample => StepOf(sample.At));
        var first = StepOf(shown[0].At);
        long[] at = [.. Enumerable.Range(0, (int)((StepOf(shown[^1].At) - first) / step) + 1).Select(i => first + ((long)i * step))];
        var sites = shown.SelectMany(sample => sample.Sites).Select(site => site.Site).Distinct().Order(StringComparer.Ordinal);
        var marks = shown.SelectMany(sample => sample.Marks).GroupBy(mark => mark.Id)
            .Select(seen => seen.Last() with { From = seen.Min(mark => mark.From) }).OrderBy(mark => mark.From);
        return new(step, at, [.. sites.Select(Columns)], [.. marks.TakeLast(MostMarks)]);

        long StepOf(DateTimeOffset time) => (time.ToUnixTimeSeconds() + step - 1) / step * step;

        SiteHistory Columns(string site)
        {
            var rows = Array.ConvertAll(at, end => steps[end].SelectMany(sample => sample.Sites).Where(s => s.Site == site).ToArray());
            return new(
                site,
                Array.ConvertAll(rows, row => row.Length == 0 ? (double?)null : Math.Round(row.Average(s => s.Calls), 2)),
                Array.ConvertAll(rows, row => row.Max(s => (double?)s.Failures)),
                Array.ConvertAll(rows, row => row.Max(s => s.Milliseconds)),
                Array.ConvertAll(rows, row => row.Max(s => s.LagMilliseconds)),
                Array.ConvertAll(rows, row => row.Max(s => s.Lost)));
        }
    }
}

/// <summary>One site's columns; see <see cref="SiteSample"/>. All are null where the gateway did not run.</summary>
internal sealed record SiteHistory(
    string Site, IReadOnlyList<double?> Calls, IReadOnlyList<double?> Failures, IReadOnlyList<double?> Milliseconds,
    IReadOnlyList<long?> LagMilliseconds, IReadOnlyList<long?> Lost);
