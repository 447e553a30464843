using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;
using Orleans.Runtime;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>Body of <c>POST /admin/traffic/explain</c>: a call that might be made.</summary>
/// <param name="Grain">The called grain.</param>
/// <param name="IsWrite">Whether it writes.</param>
/// <param name="Wish">Its caller's identity and preferences.</param>
internal sealed record ExplainedCall(GrainId Grain, bool IsWrite, RouteWish Wish)
{
    /// <exception cref="InvalidRequestException">A member is invalid.</exception>
    public static ExplainedCall Read(JsonFields fields, KnownSites sites)
    {
        var (grain, key) = (fields.Key("grain"), fields.Key("key"));
        var isWrite = fields.Any("write") is { ValueKind: JsonValueKind.True };
        var (headers, claims) = (Texts(fields, "headers"), Texts(fields, "claims"));
        var address = fields.Has("address") ? fields.String("address") : null;
        if (address is not null && !IPAddress.TryParse(address, out _))
            throw new InvalidRequestException("address", $"'{address}' is not an IP address.");
        var prefer = headers.GetValueOrDefault(CallHeaders.PreferSiteHeader);
        return new ExplainedCall(GrainId.Create(grain, key), isWrite, new RouteWish
        {
            PreferSite = prefer is null ? default : sites.Read(CallHeaders.PreferSiteHeader, prefer),
            Caller = new Caller
            {
                Route = fields.Has("route") ? fields.String("route") : null,
                Tenant = claims.GetValueOrDefault(HttpCaller.TenantClaim) ?? headers.GetValueOrDefault(HttpCaller.TenantHeader),
                Address = address is null ? null : IPAddress.Parse(address),
                Headers = headers,
                Claims = claims,
            },
        });
    }

    private static ImmutableDictionary<string, string> Texts(JsonFields fields, string name)
    {
        var texts = ImmutableDictionary.CreateBuilder<string, string>(StringComparer.OrdinalIgnoreCase);
        if (fields.Any(name) is not { } value) return texts.ToImmutable();
        if (value.ValueKind != JsonValueKind.Object) throw new InvalidRequestException(name, $"{name} must be an object of strings.");
        foreach (var member in value.EnumerateObject())
            texts[member.Name] = member.Value.ValueKind == JsonValueKind.String
                ? member.Value.GetString()!
                : throw new InvalidRequestException(name, $"{name} must be an object of strings.");
        return texts.ToImmutable();
    }
}

/// <summary>The answer: which site would serve the call.</summary>
/// <param name="Site">Its id; null when the call is refused.</param>
/// <param name="Reason">As in <c>Site-Reason</c>; null when it is refused.</param>
/// <param name="Rule">The rule that decides; null when none does.</param>
/// <param name="Because">The decision in a sentence.</param>
/// <param name="Others">Why not the other sites.</param>
/// <param name="PassedOver">Earlier rules that do not match.</param>
internal sealed record ExplanationDocument(
    string? Site, string? Reason, string? Rule, string Because, IReadOnlyDictionary<string, string> Others,
    IReadOnlyList<PassedOverRule> PassedOver)
{
    public static ExplanationDocument From(RouteExplanation told) => new(
        told.Site.IsNone ? null : told.Site.Value, told.Site.IsNone ? null : told.Reason.Text(), told.Rule, told.Because,
        told.Others.ToDictionary(o => o.Key.Value, o => o.Value), told.PassedOver);
}
