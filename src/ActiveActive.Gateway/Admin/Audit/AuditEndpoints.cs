using System.Globalization;
using ActiveActive.Gateway.Requests;

namespace ActiveActive.Gateway.Admin.Audit;

/// <summary><c>GET /admin/audit</c>, its whole history, and the check of its chain.</summary>
internal static class AuditEndpoints
{
    private const int DefaultCount = 100;

    public static void MapAudit(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/audit", (string? last, AuditLog log) =>
            Results.Json(new AuditPage(log.Last(ReadCount(last))), AuditJson.Default.AuditPage));
        admin.MapGet("/audit/history", Search);
        admin.MapGet("/audit/verify", (string? head, string? from, AuditLog log) =>
            Results.Json(log.Verify(ReadHead(nameof(head), head), ReadHead(nameof(from), from)), AuditJson.Default.AuditVerdict));
    }

    private static IResult Search(
        string? text, string? id, string? since, string? until, string? before, string? last, AuditLog log, CancellationToken aborted)
    {
        var search = new AuditSearch(ReadCount(last))
        {
            Words = text?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [], Id = id,
            Since = QueryValues.Time(nameof(since), since), Until = QueryValues.Time(nameof(until), until), Before = ReadPlace(before),
        };
        return Results.Json(search.In(log.All(), aborted), AuditJson.Default.AuditHistory);
    }

    private static long? ReadPlace(string? text) => text is null ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var place) ? place
        : throw new InvalidRequestException("before", "before must be the 'next' of an earlier response.");

    private static string? ReadHead(string name, string? text) =>
        text is null || (text.Length == AuditChain.Beginning.Length && text.All(char.IsAsciiHexDigit))
            ? text?.ToLowerInvariant()
            : throw new InvalidRequestException(name, $"{name} must be the 64 hexadecimal digits from an earlier check.");

    private static int ReadCount(string? text) => text is null ? DefaultCount : QueryValues.Integer("last", text, 1, AuditLog.Remembered);
}

/// <summary>Body of <c>GET /admin/audit</c>.</summary>
/// <param name="Items">The last entries, newest first.</param>
public sealed record AuditPage(IReadOnlyList<AuditEntry> Items);
