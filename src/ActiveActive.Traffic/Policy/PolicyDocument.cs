using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>A traffic policy as it is stored, sent and shown.</summary>
/// <remarks>Properties are settable so that the serializer keeps the defaults of missing members; it would set init-only ones to
/// null.</remarks>
internal sealed record PolicyDocument
{
    /// <summary>Largest counter accepted from outside, so that a next version always exists and any JSON reader can represent it.</summary>
    private const long MaxCounter = 1L << 52;
    private const int MaxOriginLength = 150;

    /// <summary>Largest document in bytes.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>Orders policies: the higher counter wins, then the ordinally greater origin.</summary>
    public required PolicyVersion Version { get; set; }

    /// <summary>Share of each site; empty: every call goes to its caller's own site.</summary>
    public SortedDictionary<string, int> Weights { get; set; } = new(StringComparer.Ordinal);

    /// <summary>Sites that get no new calls while another can take them.</summary>
    public IReadOnlyList<string> Drained { get; set; } = [];

    /// <summary>The rules; the first match wins. Null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RuleDocument>? Rules { get; set; }

    /// <summary>The last shift; null when there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ShiftDocument? Shift { get; set; }

    /// <summary>Failover settings; null when failover is off.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FailoverDocument? Failover { get; set; }

    /// <summary>The document of a policy.</summary>
    public static PolicyDocument From(TrafficPolicy policy) => new()
    {
        Version = policy.Version,
        Weights = new SortedDictionary<string, int>(policy.Weights.ToDictionary(w => w.Key.Value, w => w.Value), StringComparer.Ordinal),
        Drained = [.. policy.Drained.Select(s => s.Value)],
        Rules = policy.Rules.IsEmpty ? null : [.. policy.Rules.Select(RuleDocument.From)],
        Shift = policy.Shift is null ? null : ShiftDocument.From(policy.Shift),
        Failover = FailoverDocument.From(policy.Failover),
    };

    /// <summary>Whether two policies are equal apart from their versions.</summary>
    public static bool AreAlike(TrafficPolicy one, TrafficPolicy other) =>
        JsonSerializer.SerializeToUtf8Bytes(From(one with { Version = PolicyVersion.Initial }), PolicyJson.Default.PolicyDocument)
            .AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(
                From(other with { Version = PolicyVersion.Initial }), PolicyJson.Default.PolicyDocument));

    /// <summary>Reads rules.</summary>
    /// <exception cref="InvalidRequestException">One has an invalid value.</exception>
    public static ImmutableArray<TrafficRule> ReadRules(IReadOnlyList<RuleDocument> rules) => [.. rules.Select((rule, i) =>
        rule is null ? throw new InvalidRequestException($"rules[{i}]", "a rule must be an object.") : rule.ToRule($"rules[{i}]"))];

    /// <summary>Throws if the policy is too large for the arbiter.</summary>
    /// <exception cref="InvalidRequestException">It is.</exception>
    public static void RequireFits(TrafficPolicy policy)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(From(policy), PolicyJson.Default.PolicyDocument).Length;
        if (bytes > IAgreedDocumentGrain.MaxBytes)
            throw new InvalidRequestException("rules",
                $"the policy has {bytes} bytes; at most {IAgreedDocumentGrain.MaxBytes} are allowed.");
    }

    /// <summary>The policy in a document; null when it is not a valid one.</summary>
    public TrafficPolicy? ToPolicy()
    {
        if (Version.Counter is < 0 or > MaxCounter || Version.Origin is not { Length: <= MaxOriginLength }) return null;
        var weights = ImmutableSortedDictionary.CreateBuilder<SiteId, int>();
        foreach (var (name, weight) in Weights)
        {
            if (!SiteId.TryParse(name, out var site)) return null;
            weights[site] = weight;
        }

        var drained = ImmutableSortedSet.CreateBuilder<SiteId>();
        foreach (var name in Drained)
        {
            if (!SiteId.TryParse(name, out var site)) return null;
            drained.Add(site);
        }

        try
        {
            return new TrafficPolicy
            {
                Version = Version, Weights = weights.ToImmutable(), Drained = drained.ToImmutable(), Rules = ReadRules(Rules ?? []),
                Shift = Shift?.ToShift(), Failover = Failover?.ToPolicy() ?? FailoverPolicy.Off,
            };
        }
        catch (InvalidRequestException)
        {
            return null;
        }
    }
}

/// <summary>Serializer contract of the policy as it is stored and sent.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, MaxDepth = 16, RespectNullableAnnotations = true,
    AllowDuplicateProperties = false)]
[JsonSerializable(typeof(PolicyDocument))]
internal sealed partial class PolicyJson : JsonSerializerContext;
