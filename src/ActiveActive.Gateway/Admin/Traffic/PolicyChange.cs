using System.Collections.Immutable;
using System.Text.Json;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>
/// Body of <c>PUT /admin/traffic</c>: the policy as <c>GET</c> shows it, with other values. Omitted members stay unchanged.
/// </summary>
/// <param name="Basis">The version it is based on; the change is rejected if the policy has changed since. Null: the current
/// policy.</param>
/// <param name="Weights">New weights; null leaves them.</param>
/// <param name="Drained">New drains; null leaves them.</param>
/// <param name="Rules">New rules; null leaves them.</param>
internal sealed record PolicyChange(
    PolicyVersion? Basis, ImmutableSortedDictionary<SiteId, int>? Weights, ImmutableSortedSet<SiteId>? Drained,
    ImmutableArray<TrafficRule>? Rules)
{
    /// <summary>Conditions of its rules that were written as null.</summary>
    public IReadOnlyList<(int Rule, string Condition)> Nulls { get; private init; } = [];

    /// <summary>Reads a body.</summary>
    /// <exception cref="InvalidRequestException">A member is invalid.</exception>
    public static PolicyChange Read(JsonFields fields)
    {
        // Shown with the policy, but changed only by what carries them out.
        fields.Any("shift");
        fields.Any("failover");
        fields.Any("warnings"); // of the answer to a check
        var rules = fields.Any("rules");
        return new(ReadVersion(fields.Any("version")), ReadWeights(fields.Any("weights")), ReadDrained(fields.Any("drained")),
            ReadRules(rules))
        { Nulls = rules is { } written ? RuleShape.Nulls(written) : [] };
    }

    /// <summary>The requested policy. Its rules are validated at their written positions, before a shift's rules are prepended.</summary>
    /// <exception cref="ConflictException">The policy has changed since.</exception>
    /// <exception cref="InvalidRequestException">It is invalid for these sites.</exception>
    public TrafficPolicy Apply(TrafficPolicy policy, IReadOnlyCollection<SiteId> sites)
    {
        var wanted = Apply(policy);
        if (Rules is { } written) (wanted with { Rules = written }).Require(sites);
        return wanted;
    }

    /// <summary>The wanted policy.</summary>
    /// <exception cref="ConflictException">The policy has changed since.</exception>
    public TrafficPolicy Apply(TrafficPolicy policy) => Basis is { } basis && basis != policy.Version
        ? throw new ConflictException(
            $"the policy is at version {policy.Version.Counter} of {policy.Version.Origin} meanwhile; read it again.")
        : policy with { Weights = Weights ?? policy.Weights, Drained = Drained ?? policy.Drained, Rules = RulesOver(policy) };

    /// <summary>
    /// A request without a base version, such as a file from a repository, must not undo a shift that it may not know about.
    /// </summary>
    private ImmutableArray<TrafficRule> RulesOver(TrafficPolicy policy) => Rules is not { } rules ? policy.Rules
        : Basis is not null ? rules
        : [.. policy.Rules.Where(r => r.IsOfAShift && rules.All(n => n.Name != r.Name)), .. rules];

    private static ImmutableArray<TrafficRule>? ReadRules(JsonElement? value)
    {
        if (value is not { } element) return null;
        if (element.ValueKind != JsonValueKind.Array) throw new InvalidRequestException("rules", "rules must be an array of rules.");
        try
        {
            return PolicyDocument.ReadRules(element.Deserialize(TrafficJson.Default.IReadOnlyListRuleDocument)!);
        }
        catch (JsonException error)
        {
            // Its path begins with '$' for the array.
            throw RuleShape.Mistake(element)
                ?? new InvalidRequestException(
                    $"rules{error.Path?.TrimStart('$')}", "this member is a duplicate, or not valid in a rule.");
        }
    }

    private static PolicyVersion? ReadVersion(JsonElement? value)
    {
        if (value is not { } element) return null;
        if (element.ValueKind != JsonValueKind.Object)
            throw new InvalidRequestException("version", "version must be an object with counter and origin.");
        var fields = new JsonFields(element);
        var version = new PolicyVersion(fields.Integer("counter", 0, long.MaxValue), fields.String("origin"));
        fields.RequireNothingElse();
        return version;
    }

    private static ImmutableSortedDictionary<SiteId, int>? ReadWeights(JsonElement? value)
    {
        if (value is not { } element) return null;
        if (element.ValueKind != JsonValueKind.Object)
            throw new InvalidRequestException("weights", "weights must be an object with a number for each site.");
        var weights = ImmutableSortedDictionary.CreateBuilder<SiteId, int>();
        foreach (var member in element.EnumerateObject())
        {
            var site = Site("weights", member.Name);
            if (member.Value.ValueKind != JsonValueKind.Number || !member.Value.TryGetInt32(out var weight)
                || weight is < 0 or > TrafficPolicy.MaxWeight)
                throw new InvalidRequestException(
                    "weights", $"the weight of site '{site}' must be an integer from 0 to {TrafficPolicy.MaxWeight}.");
            if (!weights.TryAdd(site, weight)) throw new InvalidRequestException("weights", $"site '{site}' appears twice.");
        }

        return weights.ToImmutable();
    }

    private static ImmutableSortedSet<SiteId>? ReadDrained(JsonElement? value)
    {
        if (value is not { } element) return null;
        if (element.ValueKind != JsonValueKind.Array) throw new InvalidRequestException("drained", "drained must be an array of site ids.");
        return [.. element.EnumerateArray().Select(
            item => Site("drained", item.ValueKind == JsonValueKind.String ? item.GetString() : null))];
    }

    private static SiteId Site(string field, string? text) =>
        SiteId.TryParse(text, out var site)
        ? site : throw new InvalidRequestException(field, $"{field} contains an invalid site id.");
}
