using System.Diagnostics.Metrics;
using System.Globalization;
using ActiveActive.Protocol.Replication;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>What a commit adds to the partitions' conflict indexes: each record's time, slot and grain.</summary>
internal sealed class ConflictMarks
{
    private readonly List<(int Partition, List<(long At, string Name)> Marks)> _partitions = [];

    /// <summary>Number of partitions with new records.</summary>
    public int Partitions => _partitions.Count;

    /// <summary>Arguments that <see cref="Append"/> takes.</summary>
    public int Arguments => 1 + _partitions.Sum(p => 1 + 2 * p.Marks.Count);

    /// <summary>Collects them from a batch sorted by partition; null when there is none, as in most batches.</summary>
    public static ConflictMarks? Of(IReadOnlyList<WriteRequest> batch)
    {
        ConflictMarks? marks = null;
        for (var i = 0; i < batch.Count; i++)
        {
            if (batch[i].Write.Conflicts is not { Slots.Count: > 0 } conflicts) continue;
            marks ??= new ConflictMarks();
            if (marks._partitions.Count == 0 || marks._partitions[^1].Partition != batch[i].Partition)
                marks._partitions.Add((batch[i].Partition, []));
            foreach (var slot in conflicts.Slots) marks._partitions[^1].Marks.Add((slot.At, NameOf(slot.Slot, batch[i].Write.Key)));
        }

        return marks;
    }

    /// <summary>A record's name in the index: a record that replaces another takes its name.</summary>
    public static string NameOf(int slot, string grain) => string.Create(CultureInfo.InvariantCulture, $"{slot}:{grain}");

    /// <summary>Slot and grain of a name; false for any other text.</summary>
    public static bool TryParse(string name, out int slot, out string grain)
    {
        var colon = name.IndexOf(':', StringComparison.Ordinal);
        grain = name[(colon + 1)..];
        return int.TryParse(name.AsSpan(0, Math.Max(colon, 0)), NumberStyles.None, CultureInfo.InvariantCulture, out slot)
            && slot < Protocol.Replication.ConflictRules.MostPerGrain;
    }

    /// <summary>Appends them after the grains' keys and arguments.</summary>
    public void Append(Span<RedisKey> keys, Span<RedisValue> arguments, ReplicatedKeys names, int most)
    {
        var at = 0;
        for (var i = 0; i < _partitions.Count; i++)
        {
            keys[i] = names.Conflicts(_partitions[i].Partition);
            arguments[at++] = _partitions[i].Marks.Count;
            foreach (var (time, name) in _partitions[i].Marks) (arguments[at++], arguments[at++]) = (time, name);
        }

        arguments[at] = most;
    }
}

/// <summary>Counts conflicts where they become durable.</summary>
internal static class ConflictMetrics
{
    private static readonly KeyValuePair<string, object?> Partition = new("reason", "partition");
    private static readonly KeyValuePair<string, object?> Grain = new("reason", "grain");
    private static readonly Meter Meter = new(ReplicationMetrics.MeterName);
    private static readonly Counter<long> Conflicts = Meter.CreateCounter<long>(
        "activeactive.replication.conflicts", "{conflict}",
        "Writes that did not see each other and met in a merge, by grain type and the rule that decided.");
    private static readonly RareEvents Lost = new(
        Meter, "activeactive.replication.conflicts.lost", "{conflict}",
        "Records that were evicted from the conflict ledger, or whose value is too long to replay.");

    /// <summary>Exports the loss metric from the start.</summary>
    public static void Expect()
    {
        Lost.Expect(Partition);
        Lost.Expect(Grain);
    }

    /// <summary>Counts what a commit recorded.</summary>
    /// <param name="batch">The writes.</param>
    /// <param name="commits">The outcome of each.</param>
    /// <param name="fallen">Records that the partitions' indexes had no room for.</param>
    public static void Committed(IReadOnlyList<WriteRequest> batch, GrainCommit[] commits, long fallen)
    {
        if (fallen > 0) Lost.Add(fallen, Partition);
        for (var i = 0; i < commits.Length; i++)
        {
            if (batch[i].Write.Conflicts is not { } conflicts || commits[i].Status != GrainCommitStatus.Committed) continue;
            var type = GrainTypes.OfStoreKey(batch[i].Write.Key);
            foreach (var conflict in conflicts.Found)
                Conflicts.Add(1, new KeyValuePair<string, object?>("grain_type", type),
                    new KeyValuePair<string, object?>("rule", ConflictRecord.NameOf(conflict.Rule)));
            if (conflicts.Lost > 0) Lost.Add(conflicts.Lost, Grain);
        }
    }
}
