using System.Collections.Immutable;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// What a group's entries mean, without patches, graves or terms. It is a tree: each holder goes on from the log that it found.
/// </summary>
internal sealed class CellHistory
{
    private readonly Dictionary<OperationId, CellWrite> _writes = [];
    private readonly Dictionary<(Epoch, long), CellWrite> _sent = [];

    /// <summary>The last acknowledged write since the last forced takeover.</summary>
    public CellWrite Acknowledged { get; set; } = CellWrite.Root;

    /// <summary>The epoch of the last forced takeover. What earlier holders acknowledge is given up.</summary>
    public Epoch ForcedAt { get; set; }

    public void Add(OperationId operation, CellWrite write) => _writes.Add(operation, write);

    public void AddHeartbeat(string term, CellWrite write) => Add(NameOf(term, write.Place), write);

    /// <summary>A store knows the end of its trimmed entries only by position and sender.</summary>
    public void OnSent(StoreRequest request)
    {
        foreach (var entry in request.Entries) _sent[(entry.Epoch, entry.Sequence)] = Of(entry);
    }

    public CellWrite Of(LogEntry entry) =>
        _writes[entry.Operation.IsNone ? NameOf(CommitBody.Decode(entry.Body).Term, entry.Sequence) : entry.Operation];

    public CellWrite BaseOf(LogCopy log) => log.Base == 0 ? CellWrite.Root : _sent[(log.BaseEpoch, log.Base)];

    public CellWrite EndOf(LogCopy log) => log.Entries.Count == 0 ? BaseOf(log) : Of(log.Entries[^1]);

    private static OperationId NameOf(string? term, long place) => OperationId.Parse($"{term}-{place}");
}

/// <summary>One write, and the whole group after it.</summary>
internal sealed class CellWrite
{
    private CellWrite()
    {
    }

    public CellWrite(CellWrite before, string cell) =>
        (Before, Place, Cells) = (before, before.Place + 1, before.Cells.SetItem(cell, this));

    public static CellWrite Root { get; } = new();

    public CellWrite? Before { get; }

    public long Place { get; }

    /// <summary>The last write of each cell.</summary>
    public ImmutableDictionary<string, CellWrite> Cells { get; } = ImmutableDictionary<string, CellWrite>.Empty;

    /// <summary>The cell's whole state; empty if it is deleted.</summary>
    public byte[] State { get; init; } = [];

    /// <summary>All results that the cell keeps in itself, expired or not.</summary>
    public ImmutableList<(OperationId Operation, long At, byte[] Value)> Results { get; init; } = [];

    public (UInt128 Key, long At, byte[] Value)? Record { get; init; }

    public bool IsFormatTwo { get; init; }

    public bool Follows(CellWrite other) => At(other.Place) == other;

    /// <summary>The write at a position of this history, or its last one.</summary>
    public CellWrite At(long place)
    {
        var write = this;
        while (write.Place > place) write = write.Before!;
        return write;
    }
}
