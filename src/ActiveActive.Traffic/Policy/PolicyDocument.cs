using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Traffic;

/// <summary>A traffic policy as it is stored, sent and shown.</summary>
/// <remarks>Settable, because the serializer then leaves the default where a document says nothing; init-only members it would set to
/// null.</remarks>
internal sealed record PolicyDocument
{
    /// <summary>Largest counter taken from outside, so that the next version always exists and every reader of JSON can hold it.</summary>
    private const long MaxCounter = 1L << 52;
    private const int MaxOriginLength = 150;

    /// <summary>Largest document in bytes.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>Orders policies: the higher counter wins, and of equal counters the ordinally greater origin.</summary>
    public required PolicyVersion Version { get; set; }

    /// <summary>Share of each site; empty: every call goes to its caller's own site.</summary>
    public SortedDictionary<string, int> Weights { get; set; } = new(StringComparer.Ordinal);

    /// <summary>Sites that get no new calls while another can take them.</summary>
    public IReadOnlyList<string> Drained { get; set; } = [];

    /// <summary>Rules, the first decides that a call matches; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RuleDocument>? Rules { get; set; }

    /// <summary>The last shift; null when there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ShiftDocument? Shift { get; set; }

    /// <summary>What is done when a site is lost; null when nothing is.</summary>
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

    /// <summary>Whether two policies say the same, whatever their versions are.</summary>
    public static bool AreAlike(TrafficPolicy one, TrafficPolicy other) =>
        JsonSerializer.SerializeToUtf8Bytes(From(one with { Version = PolicyVersion.Initial }), PolicyJson.Default.PolicyDocument).AsSpan().SequenceEqual(
            JsonSerializer.SerializeToUtf8Bytes(From(other with { Version = PolicyVersion.Initial }), PolicyJson.Default.PolicyDocument));

    /// <summary>Reads rules.</summary>
    /// <exception cref="InvalidRequestException">One has a value that is not legal.</exception>
    public static ImmutableArray<TrafficRule> ReadRules(IReadOnlyList<RuleDocument> rules) => [.. rules.Select((rule, i) =>
        rule is null ? throw new InvalidRequestException($"rules[{i}]", "a rule is an object.") : rule.ToRule($"rules[{i}]"))];

    /// <summary>Does nothing when the policy is one that the arbiter takes.</summary>
    /// <exception cref="InvalidRequestException">It is larger.</exception>
    public static void RequireFits(TrafficPolicy policy)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(From(policy), PolicyJson.Default.PolicyDocument).Length;
        if (bytes > IAgreedDocumentGrain.MaxBytes)
            throw new InvalidRequestException("rules", $"the policy has {bytes} bytes; at most {IAgreedDocumentGrain.MaxBytes} are taken.");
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
