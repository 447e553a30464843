using ActiveActive.Operations;

namespace ActiveActive.Gateway.Admin.History;

/// <summary><c>GET /admin/history?last=1h</c>: what the console's charts show.</summary>
internal static class HistoryEndpoint
{
    public static void MapHistory(this IEndpointRouteBuilder admin) => admin.MapGet("/history", (string? last, HistoryRecorder history) =>
        Duration.TryParse(last ?? "1h", out var span) && span >= TimeSpan.FromMinutes(1) && span <= Sample.Kept
            ? Results.Json(history.Read(span), HistoryJson.Default.HistoryDocument)
            : throw new InvalidRequestException("last", "last is a duration from 1m to 24h, such as 1h."));
}
