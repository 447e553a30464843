using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Store;

/// <summary>Which of a site's stores has each partition and each group. Immutable.</summary>
/// <param name="Partitions">The store that takes each partition's writes.</param>
/// <param name="Arrivals">The version in which each partition came there.</param>
/// <param name="Groups">The store that is to be in each group's in-sync set.</param>
/// <param name="Over">The stores that an operator wants them spread over, in order.</param>
internal sealed record StoreLayout(int[] Partitions, long[] Arrivals, int[] Groups, int[] Over)
{
    /// <summary>Stores are numbered from 0 to one below this.</summary>
    public const int MostStores = 16;

    private const int KnownFormat = 1;

    [JsonRequired]
    public int Format { get; init; } = KnownFormat;

    /// <summary>Rises with every change.</summary>
    public long Version { get; init; }

    /// <summary>The move under way; null for none.</summary>
    public LayoutMove? Move { get; init; }

    /// <summary>How many moves have begun.</summary>
    public long Moves { get; init; }

    /// <summary>What the spreading waits for; null for nothing.</summary>
    public string? Trouble { get; init; }

    /// <summary>The stores that every silo needs, in order. Store 0 keeps what belongs to no partition or group.</summary>
    public int[] Used() => [.. Partitions.Union(Groups).Union([0, Move?.From ?? 0, Move?.To ?? 0]).Order()];

    public PartitionRoute RouteOf(int partition) => Move is { Phase: not MovePhase.Rejoining } move && move.Numbers.Contains(partition)
        ? new(Partitions[partition], Arrivals[partition], move.Phase, move.From)
        : new(Partitions[partition], Arrivals[partition], MovePhase.None, Partitions[partition]);

    public string Encode() => JsonSerializer.Serialize(this, LayoutJson.Default.StoreLayout);

    /// <exception cref="StoreException">It is damaged, or a later release wrote it.</exception>
    public static StoreLayout Decode(string text)
    {
        try
        {
            if (JsonSerializer.Deserialize(text, LayoutJson.Default.StoreLayout) is { Format: KnownFormat } layout && layout.IsSound())
                return layout;
        }
        catch (JsonException)
        {
            // Told below.
        }

        throw new StoreException(
            CallOutcome.NotApplied, "the layout of the site's stores cannot be read: it is damaged, or needs a later release.");
    }

    private bool IsSound() => Arrivals.Length == Partitions.Length && Over.Length > 0 && Over.SequenceEqual(Over.Distinct().Order())
        && Used().Concat(Over).All(store => store is >= 0 and < MostStores)
        && (Move is null || Move.Numbers.All(n => n >= 0 && n < (Move.Phase == MovePhase.Rejoining ? Groups : Partitions).Length));
}

/// <summary>Some partitions, or some groups, on their way from one store to another.</summary>
internal sealed record LayoutMove(int From, int To, int[] Numbers, MovePhase Phase)
{
    /// <summary>The site that held each of the groups, and gets it back.</summary>
    public string[]? Holders { get; init; }

    public override string ToString() =>
        $"{(Phase == MovePhase.Rejoining ? "groups" : "partitions")} {string.Join(' ', Numbers)} from store {From} to store {To}";
}

/// <summary>Partitions pass the first four in order.</summary>
internal enum MovePhase
{
    None,

    /// <summary>The old store takes their writes, and each call is confirmed at the arbiter.</summary>
    Leaving,

    /// <summary>The new store takes them, and gets each grain from the old one before its first use.</summary>
    Filling,

    /// <summary>The new store has everything, and the old one's copy is deleted.</summary>
    Clearing,

    /// <summary>They are compared with the other sites, which cannot tell whether the old store's last events have all arrived.</summary>
    Comparing,

    /// <summary>Groups leave their in-sync sets with the old store, and join them with the new one.</summary>
    Rejoining,
}

/// <param name="Store">Where calls go.</param>
/// <param name="Arrival">Tells this stay in that store from an earlier one.</param>
/// <param name="Phase">How far the partition's move has come.</param>
/// <param name="From">The store that it moves from.</param>
internal readonly record struct PartitionRoute(int Store, long Arrival, MovePhase Phase, int From);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StoreLayout))]
internal sealed partial class LayoutJson : JsonSerializerContext;
