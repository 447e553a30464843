using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Silo.InMemory;

/// <summary>One replicated state in a <see cref="MemoryStore"/>. Not thread-safe.</summary>
internal sealed class MemoryGrain
{
    private readonly List<ReadOnlyMemory<byte>> _patches = [];
    private readonly Dictionary<int, OperationSlot> _operations = [];

    /// <summary>Its single values. The state is the last that was written whole.</summary>
    public GrainRecord Head { get; private set; } = new();

    /// <summary>An empty delta stands for the state.</summary>
    public PendingDelta? Pending { get; private set; }

    public Dictionary<int, byte[]> Conflicts { get; } = [];

    public GrainRecord Read(GrainPart part)
    {
        if (part == GrainPart.Version)
            return new() { Version = Head.Version, WriteName = Head.WriteName, Schema = Head.Schema, Digest = Head.Digest };
        var (state, patches) = part == GrainPart.Pending && Pending is not { Delta.IsEmpty: true } ? default
            : _patches.Count == 0 ? (Head.State, default) : StatePatch.Apply(Head.State, _patches);
        return Head with
        {
            State = state,
            Patches = patches,
            Delta = Pending is null ? default : Pending.Delta.IsEmpty ? state : Pending.Delta,
            From = Pending?.From ?? Head.Shipped,
            To = Pending?.To ?? Head.Shipped,
            Since = Pending?.Since ?? 0,
            // A write leaves out what its writer knows to be in the hub, recorded or not.
            Shipped = Math.Max(Head.Shipped, Pending?.From ?? 0),
            Operations = part == GrainPart.All ? [.. _operations.Values] : [],
            Conflicts = part == GrainPart.All ? [.. Conflicts.Select(conflict => new ConflictSlot(conflict.Key, 0, conflict.Value))] : [],
        };
    }

    public void Apply(GrainWrite write)
    {
        if (write.Patch is null) _patches.Clear();
        else _patches.Add(write.Patch.Bytes.ToArray());
        foreach (var operation in write.Operations) _operations[operation.Slot] = operation;
        foreach (var conflict in write.Conflicts?.Slots ?? []) Conflicts[conflict.Slot] = conflict.Content.ToArray();
        if (write.EndsLife) Pending = null;
        else if (write.Pending is { } pending) Pending = pending with { Delta = write.ShipsState ? [] : pending.Delta.ToArray() };
        Head = Head with
        {
            Version = write.Version,
            WriteName = write.Name,
            Schema = write.Schema,
            Digest = write.Digest,
            State = write.Patch is null ? write.State.ToArray() : Head.State,
            Life = write.EndsLife ? "" : write.BeginsLife ? write.Life : Head.Life,
            Shipped = write.EndsLife || write.BeginsLife ? 0 : Head.Shipped,
            OperationCount = write.Operations.Count > 0 ? write.OperationCount : Head.OperationCount,
            Archived = write.Eviction?.Mark ?? Head.Archived,
            Lost = write.Lost ?? Head.Lost,
            ConflictCount = write.Conflicts is { Slots.Count: > 0 } conflicts ? conflicts.Count : Head.ConflictCount,
        };
    }

    public void MarkShipped(long dot)
    {
        Head = Head with { Shipped = Math.Max(Head.Shipped, dot) };
        if (Pending?.To <= Head.Shipped) Pending = null;
    }

    public void Renew(long now) =>
        (Head, Pending) =
            (Head with { Version = Head.Version + 1, WriteName = "renewed", Life = "", Shipped = 0 }, new(default, 0, 0, now));

    public void ExpireOperations(long before)
    {
        if (_operations.RemoveAll(operation => operation.Value.At < before).Length > 0 && _operations.Count == 0)
            Head = Head with { OperationCount = 0, Archived = default, Lost = null };
    }
}
