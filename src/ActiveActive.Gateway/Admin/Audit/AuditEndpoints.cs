using System.Globalization;

namespace ActiveActive.Gateway.Admin.Audit;

/// <summary><c>GET /admin/audit</c>, and the check of its chain.</summary>
internal static class AuditEndpoints
{
    private const int DefaultCount = 100;

    public static void MapAudit(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/audit", (string? last, AuditLog log) =>
            Results.Json(new AuditPage(log.Last(ReadCount(last))), AuditJson.Default.AuditPage));
        admin.MapGet("/audit/verify", (string? head, string? from, AuditLog log) =>
            Results.Json(log.Verify(ReadHead(nameof(head), head), ReadHead(nameof(from), from)), AuditJson.Default.AuditVerdict));
    }

    private static string? ReadHead(string name, string? text) =>
        text is null || (text.Length == AuditChain.Beginning.Length && text.All(char.IsAsciiHexDigit))
            ? text?.ToLowerInvariant()
            : throw new InvalidRequestException(name, $"{name} is the 64 hexadecimal digits that an earlier check gave.");

    private static int ReadCount(string? text)
    {
        if (text is null) return DefaultCount;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            && count is >= 1 and <= AuditLog.Remembered
            ? count
            : throw new InvalidRequestException("last", $"last is an integer from 1 to {AuditLog.Remembered}.");
    }
}

/// <summary>Body of <c>GET /admin/audit</c>.</summary>
/// <param name="Items">The last entries, newest first.</param>
public sealed record AuditPage(IReadOnlyList<AuditEntry> Items);
