using System.Collections.Concurrent;

namespace ActiveActive.Replication;

/// <summary>What only one silo knows of replication.</summary>
[GenerateSerializer, Immutable, Alias("aa.ReplicationSiloFigures")]
internal sealed record SiloFigures
{
    [Id(0)]
    public required List<ShippedFigures> Shipped { get; init; }

    [Id(1)]
    public required List<ArrivedEvents> Arrived { get; init; }

    [Id(2)]
    public required Dictionary<SiteId, long> Gaps { get; init; }

    /// <summary>Partitions it ships that still await a state transfer, by origin.</summary>
    [Id(3)]
    public required Dictionary<SiteId, int> StatePending { get; init; }

    /// <summary>Events that no other site is known to have, by grain type.</summary>
    [Id(4)]
    public required Dictionary<string, long> Unconfirmed { get; init; }

    /// <summary>Whether <see cref="Unconfirmed"/> is complete.</summary>
    [Id(5)]
    public required bool IsComplete { get; init; }

    /// <summary>Time since the other sites last reported progress, in ms; null if nothing awaits confirmation.</summary>
    [Id(6)]
    public required long? ConfirmedAgo { get; init; }

    /// <summary>The partitions it ships.</summary>
    [Id(7)]
    public required int[] Owned { get; init; }

    /// <summary>Progress of receiving missing data, by origin.</summary>
    [Id(8)]
    public required Dictionary<SiteId, RepairProgress> Repairs { get; init; }

    /// <summary>Grains that do not accept another site's writes.</summary>
    [Id(9)]
    public string[] SilentGrains { get; init; } = [];

    /// <summary>How long the oldest of <see cref="Unconfirmed"/> has waited, in ms.</summary>
    [Id(10)]
    public long UnconfirmedMilliseconds { get; init; }
}

/// <summary>What one silo has shipped, by grain type, since it started. Thread-safe.</summary>
internal sealed class ShippedTotals
{
    private readonly ConcurrentDictionary<string, (long Events, long Bytes)> _types = new(StringComparer.Ordinal);

    public void Add(string type, int bytes) =>
        _types.AddOrUpdate(type, static (_, b) => (1, b), static (_, t, b) => (t.Events + 1, t.Bytes + b), bytes);

    public List<ShippedFigures> Read() => [.. _types.Select(t => new ShippedFigures(t.Key, t.Value.Events, t.Value.Bytes))];
}
