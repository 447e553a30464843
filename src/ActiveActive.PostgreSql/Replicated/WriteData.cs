using ActiveActive.Replication;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

// The composite types of replicated state, each named as in the schema.

internal sealed record WriteData(
    int Partition, int Bucket, byte[] Key, long Expected, long Version, long? Retired, string Name, int Schema, int Patch,
    ReadOnlyMemory<byte> State, long Digest, long DigestChange, bool IsTombstone, string? Life, bool EndsLife, long? Since, long? FromDot,
    long? ToDot, ReadOnlyMemory<byte> Delta, long? OperationCount, SlotData[] Operations, long? ArchivedCount, long? ArchivedNewest,
    string? Lost, long? ConflictCount, SlotData[]? Conflicts, bool IsPlain)
{
    public static readonly Type[] Types =
        [typeof(WriteData), typeof(WriterData), typeof(SlotData), typeof(MarkData), typeof(ShippedData), typeof(AdvanceData)];

    public static WriteData Of(WriteRequest request)
    {
        var write = request.Write;
        var pending = write.EndsLife || write.Removes ? null : write.Pending;
        var conflicts = write.Conflicts is { Slots.Count: > 0 } ? write.Conflicts : null;
        return new(
            request.Partition, ReplicatedKeys.BucketOf(write.Key), Utf8(write.Key), write.ExpectedVersion, write.Version, write.Retired,
            write.Name, write.Schema, write.Patch?.Number ?? 0, write.Patch?.Bytes ?? write.State, write.Digest,
            write.Digest - write.DigestBefore, write.IsTombstone, write.EndsLife ? "" : write.BeginsLife ? write.Life : null,
            write.EndsLife, pending?.Since, pending?.From, pending?.To, pending is null || write.ShipsState ? default : pending.Delta,
            write.Operations.Count > 0 ? write.OperationCount : null,
            [.. write.Operations.Reverse().DistinctBy(o => o.Slot).Select(o => new SlotData(o.Slot, o.At, o.Encode()))],
            write.Eviction?.Mark.Count, write.Eviction?.Mark.Newest, write.Lost?.Encode(), conflicts?.Count,
            conflicts?.Slots.Select(conflict => new SlotData(conflict.Slot, conflict.At, conflict.Content)).ToArray(),
            conflicts is null && write is
            {
                Retired: null, Patch: null, Eviction: null, Lost: null, Removes: false, IsTombstone: false, BeginsLife: false,
                EndsLife: false,
            });
    }
}

/// <summary>See <see cref="WriteCounts"/>. Slots count from 1 here.</summary>
internal sealed record WriterData(string Incarnation, int Writer, int Slot, long[] Acknowledged);

internal sealed record SlotData(int Slot, long At, ReadOnlyMemory<byte> Content);

internal sealed record MarkData(byte[] Key, string Life, long Dot);

internal sealed record ShippedData(int Partition, long Confirmed, MarkData[] Marks);

internal sealed record AdvanceData(string Id, string Hub, long HubOffset, string Chains, string[] ShippedUnder);
