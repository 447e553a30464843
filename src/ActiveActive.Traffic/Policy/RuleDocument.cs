using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>A rule of a traffic policy as it is written, stored and shown.</summary>
/// <remarks>Unknown members are rejected: a partly understood rule would be a different rule.</remarks>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RuleDocument
{
    private const string Writes = "writes";

    public required string Name { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MatchDocument? Match { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Site { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Only { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SortedDictionary<string, int>? Shares { get; set; }

    /// <summary><c>writes</c>, or nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Forbid { get; set; }

    public static RuleDocument From(TrafficRule rule) => new()
    {
        Name = rule.Name,
        Match = MatchDocument.From(rule.Match),
        Site = rule.Site.IsNone ? null : rule.Site.Value,
        Only = rule.Only,
        Shares = rule.Shares.IsEmpty ? null : new(rule.Shares.ToDictionary(s => s.Key.Value, s => s.Value), StringComparer.Ordinal),
        Forbid = rule.ForbidsWrites ? Writes : null,
    };

    /// <exception cref="InvalidRequestException">A value is invalid.</exception>
    public TrafficRule ToRule(string field)
    {
        if (Forbid is not null && !string.Equals(Forbid, Writes, StringComparison.OrdinalIgnoreCase))
            throw new InvalidRequestException($"{field}.forbid", $"forbid must be '{Writes}', or omitted.");
        return new TrafficRule
        {
            Name = Name,
            Match = Match?.ToMatch($"{field}.match") ?? new(),
            Site = Site is null ? default : ReadSite($"{field}.site", Site),
            Only = Only,
            Shares = ReadShares($"{field}.shares"),
            ForbidsWrites = Forbid is not null,
        };
    }

    private ImmutableSortedDictionary<SiteId, int> ReadShares(string field)
    {
        var shares = ImmutableSortedDictionary.CreateBuilder<SiteId, int>();
        foreach (var (name, share) in Shares ?? [])
            if (!shares.TryAdd(ReadSite(field, name), share)) throw new InvalidRequestException(field, $"site '{name}' appears twice.");
        return shares.ToImmutable();
    }

    private static SiteId ReadSite(string field, string text) =>
        SiteId.TryParse(text.Trim().ToLowerInvariant(), out var site)
        ? site : throw new InvalidRequestException(field, $"{field} contains an invalid site id.");
}

/// <summary>The conditions of a rule as they are written.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record MatchDocument
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Route { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Grain { get; set; }

    /// <summary>One key; short for a range holding only it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Key { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyFrom { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyTo { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PercentFrom { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PercentTo { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Tenant { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SortedDictionary<string, string>? Headers { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SortedDictionary<string, string>? Claims { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Networks { get; set; }

    /// <summary>The document of some conditions; null when there are none.</summary>
    public static MatchDocument? From(RuleMatch match)
    {
        var isOneKey = match.KeyFrom is { } key && match.KeyTo == Behind(key);
        var document = new MatchDocument
        {
            Route = match.Route,
            Grain = match.Grain,
            Key = isOneKey ? match.KeyFrom : null,
            KeyFrom = isOneKey ? null : match.KeyFrom,
            KeyTo = isOneKey ? null : match.KeyTo,
            PercentFrom = match.PercentFrom == 0 ? null : match.PercentFrom,
            PercentTo = match.PercentTo == 100 ? null : match.PercentTo,
            Tenant = match.Tenant,
            Headers = match.Headers.IsEmpty ? null : new(match.Headers, StringComparer.OrdinalIgnoreCase),
            Claims = match.Claims.IsEmpty ? null : new(match.Claims, StringComparer.OrdinalIgnoreCase),
            Networks = match.Networks.IsEmpty ? null : [.. match.Networks.Select(n => n.ToString())],
        };
        return document == new MatchDocument() ? null : document;
    }

    /// <exception cref="InvalidRequestException">A value is invalid.</exception>
    public RuleMatch ToMatch(string field)
    {
        if (Key is not null && (KeyFrom ?? KeyTo) is not null)
            throw new InvalidRequestException($"{field}.key", "give either key, or keyFrom and keyTo.");
        var match = new RuleMatch
        {
            Route = Route,
            Grain = Grain,
            KeyFrom = Key ?? KeyFrom,
            KeyTo = Key is null ? KeyTo : Behind(Key),
            PercentFrom = PercentFrom ?? 0,
            PercentTo = PercentTo ?? 100,
            Tenant = Tenant,
            Networks = [.. (Networks ?? []).Select((n, i) => ReadNetwork($"{field}.networks[{i}]", n))],
        };
        if (Headers is { Count: > 0 }) match = match with { Headers = Texts($"{field}.headers", match.Headers, Headers) };
        return Claims is { Count: > 0 } ? match with { Claims = Texts($"{field}.claims", match.Claims, Claims) } : match;
    }

    private static ImmutableSortedDictionary<string, string> Texts(
        string field, ImmutableSortedDictionary<string, string> none, SortedDictionary<string, string> texts)
    {
        var read = none.ToBuilder();
        foreach (var (name, value) in texts)
        {
            if (value is null) throw new InvalidRequestException(field, $"'{name}' has no value.");
            if (!read.TryAdd(name, value)) throw new InvalidRequestException(field, $"'{name}' appears twice.");
        }

        return read.ToImmutable();
    }

    /// <summary>The first key after this one.</summary>
    private static string Behind(string key) => key + "\0";

    /// <summary>A single address is a one-address network.</summary>
    private static IPNetwork ReadNetwork(string field, string text)
    {
        if (IPNetwork.TryParse(text, out var network)) return network;
        return IPAddress.TryParse(text, out var address)
            ? new IPNetwork(address, address.GetAddressBytes().Length * 8)
            : throw new InvalidRequestException(field, $"'{text}' is not a network such as 10.1.0.0/16.");
    }
}
