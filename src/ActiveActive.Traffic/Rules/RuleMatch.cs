using System.Collections.Immutable;
using System.Net;

namespace ActiveActive.Traffic;

/// <summary>
/// The calls a rule applies to: those that meet every condition that is set. Strings other than keys are compared case-insensitively.
/// Immutable.
/// </summary>
public sealed record RuleMatch
{
    /// <summary>Longest text of a condition.</summary>
    public const int MaxTextLength = 200;

    /// <summary>Maximum headers, claims or networks per rule.</summary>
    public const int MaxItems = 64;

    /// <summary>
    /// Path of the request, including everything below it; <c>*</c> matches any one segment: <c>/shop/carts/*/items</c>. Null: any.
    /// </summary>
    public string? Route { get; init; }

    /// <summary>Type of the called grain, e.g. <c>shop.cart</c>. Null: any.</summary>
    public string? Grain { get; init; }

    /// <summary>Inclusive ordinal lower bound of the grain key; null: none.</summary>
    public string? KeyFrom { get; init; }

    /// <summary>Exclusive upper bound of the key; null: none.</summary>
    public string? KeyTo { get; init; }

    /// <summary>First percentile of the keys, by hash: a key always falls in the same one.</summary>
    public int PercentFrom { get; init; }

    /// <summary>Exclusive upper bound of the percentiles; 100 for all.</summary>
    public int PercentTo { get; init; } = 100;

    /// <summary>The caller's tenant; null: any.</summary>
    public string? Tenant { get; init; }

    /// <summary>Headers of the request with their values.</summary>
    public ImmutableSortedDictionary<string, string> Headers { get; init; } = None;

    /// <summary>Claims of the caller's token with their values.</summary>
    public ImmutableSortedDictionary<string, string> Claims { get; init; } = None;

    /// <summary>The caller's address is in one of these; empty: any.</summary>
    public ImmutableArray<IPNetwork> Networks { get; init; } = [];

    private static ImmutableSortedDictionary<string, string> None { get; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase);

    internal PolicyProblem? Problem()
    {
        if (Route is not null && (!Route.StartsWith('/') || IsTooLong(Route)))
            return new("route", $"a route must be a path of at most {MaxTextLength} characters that begins with '/', e.g. /shop/carts.");
        foreach (var (field, text) in new[] { ("grain", Grain), ("keyFrom", KeyFrom), ("keyTo", KeyTo), ("tenant", Tenant) })
            if (text is { Length: 0 } || (text is not null && IsTooLong(text)))
                return new(field, $"{field} must have 1 to {MaxTextLength} characters; omit it to match any.");
        if (KeyFrom is not null && KeyTo is not null && string.CompareOrdinal(KeyFrom, KeyTo) >= 0)
            return new("keyTo", $"the key range from '{KeyFrom}' to '{KeyTo}' is empty.");
        if (PercentFrom < 0 || PercentTo > 100 || PercentFrom >= PercentTo)
            return new("percentTo", $"{PercentFrom} to {PercentTo} % is not a valid range: 0 <= percentFrom < percentTo <= 100.");
        if (Math.Max(Headers.Count, Math.Max(Claims.Count, Networks.Length)) > MaxItems)
            return new("", $"at most {MaxItems} headers, claims and networks each.");
        foreach (var (field, items) in new[] { ("headers", Headers), ("claims", Claims) })
            foreach (var (name, value) in items)
                if (name.Length == 0 || IsTooLong(name) || IsTooLong(value))
                    return new(field, $"names and values in {field} have 1 to {MaxTextLength} characters.");
        return null;
    }

    private static bool IsTooLong(string text) => text.Length > MaxTextLength;
}
