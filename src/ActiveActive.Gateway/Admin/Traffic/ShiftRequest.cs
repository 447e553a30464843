using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>Body of <c>POST /admin/traffic/shift</c>.</summary>
/// <param name="Shift">The wanted shift, at its first step.</param>
/// <param name="IsForced">Whether it begins although the site would be too busy.</param>
internal sealed record ShiftRequest(TrafficShift Shift, bool IsForced)
{
    private static readonly ShiftLimits Usual = new();

    /// <exception cref="InvalidRequestException">A member is invalid.</exception>
    public static ShiftRequest Read(JsonFields fields, KnownSites sites, DateTimeOffset now)
    {
        var to = sites.Read("to", fields.String("to"));
        var match = new MatchDocument
        {
            Route = Text(fields, "route"), Grain = Text(fields, "grain"), Key = Text(fields, "key"), KeyFrom = Text(fields, "keyFrom"),
            KeyTo = Text(fields, "keyTo"), Tenant = Text(fields, "tenant"),
        };
        return new ShiftRequest(
            new TrafficShift
            {
                Id = Guid.NewGuid().ToString("N")[..8],
                To = to,
                Match = match.ToMatch("match"),
                Steps = [.. ReadShares(fields.Any("share"))],
                Every = TimeSpan.FromSeconds(fields.OptionalNumber("everySeconds", 1, 86_400) ?? 30),
                MovesGroups = fields.Any("groups") is { ValueKind: System.Text.Json.JsonValueKind.True },
                Limits = ReadLimits(fields),
                Since = now,
            },
            fields.Any("force") is { ValueKind: System.Text.Json.JsonValueKind.True });
    }

    /// <summary>Reads the limits the site must meet.</summary>
    /// <exception cref="InvalidRequestException">A member is invalid.</exception>
    public static ShiftLimits ReadLimits(JsonFields fields) => new()
    {
        FailedPercent = fields.OptionalNumber("maxFailedPercent", 0, 100) ?? Usual.FailedPercent,
        Latency = TimeSpan.FromMilliseconds(fields.OptionalNumber("maxMilliseconds", 1, 600_000) ?? Usual.Latency.TotalMilliseconds),
        Lag = TimeSpan.FromSeconds(fields.OptionalNumber("maxLagSeconds", 0, 86_400) ?? Usual.Lag.TotalSeconds),
    };

    private static string? Text(JsonFields fields, string name) => fields.Has(name) ? fields.String(name) : null;

    /// <summary>Reads the shares of the steps.</summary>
    /// <exception cref="InvalidRequestException">They are invalid.</exception>
    public static IEnumerable<int> ReadShares(System.Text.Json.JsonElement? value)
    {
        if (value is not { ValueKind: System.Text.Json.JsonValueKind.Array } shares)
            throw new InvalidRequestException("share", "share must be an array of percentages, one per step: [10, 50, 100].");
        if (shares.GetArrayLength() is 0 or > TrafficShift.MaxSteps)
            throw new InvalidRequestException("share", $"a shift has 1 to {TrafficShift.MaxSteps} steps.");
        return [.. shares.EnumerateArray().Select(share =>
            share.ValueKind == System.Text.Json.JsonValueKind.Number && share.TryGetInt32(out var percent) && percent is >= 0 and <= 100
                ? percent : throw new InvalidRequestException("share", "a share must be a whole percentage from 0 to 100."))];
    }
}
