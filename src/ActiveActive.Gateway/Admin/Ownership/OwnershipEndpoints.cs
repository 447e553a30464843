using System.Globalization;
using System.Text.Json;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;

namespace ActiveActive.Gateway.Admin.Ownership;

/// <summary><c>/admin/ownership</c>: who owns which groups of strong state, and planned moves.</summary>
internal static class OwnershipEndpoints
{
    public static void MapOwnership(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/ownership", async (
            OwnershipSites sites, CancellationToken aborted) => Results.Json(
                await sites.ReadAsync(aborted), OwnershipJson.Default.OwnershipDocument));
        admin.MapGet("/ownership/crossings", async (SiteCheckups checkups, CancellationToken aborted) =>
            Results.Json(CrossingsReport.Of(await checkups.ReadAsync(aborted)), CrossingsJson.Default.CrossingsReport));
        admin.MapPost("/ownership/move", MoveAsync);
        admin.MapCopies();
    }

    private static async Task<IResult> MoveAsync(HttpContext context, KnownSites known, OwnershipSites sites, AuditTrail audit)
    {
        var wanted = await JsonBody.ReadAsync(context.Request, MoveRequest.Read);
        SiteId? to = wanted.To is null ? null : known.Read("to", wanted.To);
        var target = wanted.Groups is { } groups
            ? string.Join(',', groups.Select(g => g.ToString(CultureInfo.InvariantCulture))) : "all groups";
        using var record = audit.Begin(
            AuditTrail.ActorOf(context), "ownership.move", to is null ? $"{target} back" : $"{target} to {to}", null, null,
            OwnershipJson.Default.OwnershipMoves);
        OwnershipMoves moves;
        try
        {
            moves = await sites.MoveAsync(wanted.Groups, to, context.RequestAborted);
        }
        catch (InvalidRequestException error)
        {
            record.Failed(CallOutcome.NotApplied, error.Message);
            throw;
        }
        catch (Exception error)
        {
            record.Failed(CallOutcome.Unknown, error.Message);
            throw;
        }

        record.Done(moves, OwnershipJson.Default.OwnershipMoves);
        return Results.Json(moves, OwnershipJson.Default.OwnershipMoves);
    }
}

/// <summary>Body of <c>POST /admin/ownership/move</c>.</summary>
/// <param name="Groups">Numbers of the groups; null for all.</param>
/// <param name="To">Target site; null: each returns to its preferred site.</param>
internal sealed record MoveRequest(IReadOnlyList<int>? Groups, string? To)
{
    public static MoveRequest Read(JsonFields fields)
    {
        var isBack = fields.Any("back") switch
        {
            null or { ValueKind: JsonValueKind.False } => false,
            { ValueKind: JsonValueKind.True } when !fields.Has("to") => true,
            _ => throw new InvalidRequestException("back", "back cannot be combined with a target site."),
        };
        var to = isBack ? null : fields.String("to");
        var (all, groups) = (fields.Any("all"), fields.Any("groups"));
        if (isBack && (all, groups) is (null, null)) return new MoveRequest(null, null);
        if (all is { ValueKind: JsonValueKind.True } && groups is null) return new MoveRequest(null, to);
        if (all is { ValueKind: not JsonValueKind.False })
            throw new InvalidRequestException("all", "all cannot be combined with groups.");
        if (groups is not { ValueKind: JsonValueKind.Array } listed || listed.GetArrayLength() is 0 or > StrongGroups.Max)
            throw new InvalidRequestException("groups", "name one or more groups by number, or send \"all\": true.");
        return new MoveRequest([.. listed.EnumerateArray().Select(Number).Distinct()], to);
    }

    private static int Number(JsonElement element) =>
        element.ValueKind == JsonValueKind.Number && element.TryGetInt32(out var number) && number is >= 0 and < StrongGroups.Max
        ? number
        : throw new InvalidRequestException("groups", $"a group must be an integer from 0 to {StrongGroups.Max - 1}.");
}
