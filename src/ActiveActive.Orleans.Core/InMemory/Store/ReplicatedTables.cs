using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Silo.InMemory;

/// <summary>Replicated state in a <see cref="MemoryStore"/>. Not thread-safe.</summary>
internal sealed class ReplicatedTables
{
    private int _run;

    public string Incarnation { get; private set; } = "";

    public string Restoring { get; set; } = "";

    /// <summary>Each audit of a silo makes one.</summary>
    public long Reservations { get; set; }

    public MemoryPartition[] Partitions { get; } =
        [.. Enumerable.Range(0, ReplicatedKeys.MostPartitions).Select(_ => new MemoryPartition())];

    public Dictionary<string, MemoryGrain> Grains { get; } = [];

    public Dictionary<InboxId, InboxRecord> Inboxes { get; } = [];

    /// <summary>See <see cref="InboxNote.Peer"/>.</summary>
    public Dictionary<InboxId, string> Peers { get; } = [];

    public TimedNames Replays { get; } = new();

    public Dictionary<(Register Register, string Name), string> Registers { get; } = [];

    /// <summary>Decides under which incarnation the store goes on: see <see cref="Incarnations.FindAsync"/>.</summary>
    public string[] Admit(int run, IncarnationQuestion asked)
    {
        if (Restoring != asked.Restored && (Restoring, Incarnation) is not ("", "")) return ["restoring", Restoring];
        (var before, _run) = (_run, run);
        if (Incarnation is not "" && Incarnation != asked.Damaged) return [Incarnation, before == run ? "same" : "kept"];
        var reason = Incarnation is "" ? "empty" : "lost";
        (Incarnation, Restoring) = (asked.Fresh, asked.Restored);
        foreach (var partition in Partitions) (partition.LastLife, partition.LastShipment, partition.Confirmed) = (0, 0, 0);
        return [Incarnation, reason];
    }
}

/// <summary>What a partition counts and lists.</summary>
internal sealed class MemoryPartition
{
    public long LastLife { get; set; }

    public long LastShipment { get; set; }

    public long Confirmed { get; set; }

    public SortedSet<string> Keys { get; } = new(TimedNames.Utf8Order);

    public long[] Digests { get; } = new long[ReplicatedKeys.Buckets];

    public TimedNames Dirty { get; } = new();

    public TimedNames Tombstones { get; } = new();

    public TimedNames Conflicts { get; } = new();

    public Dictionary<string, byte[]> Parked { get; } = [];

    public Dictionary<(UInt128 Grain, UInt128 Operation), (long Mark, OperationSlot Slot)> Archive { get; } = [];

    /// <summary>Has all parts that are not trimmed.</summary>
    public LivesPage Lives { get; set; } = new(Incarnation: "", Version: 0, OneValue: default, Trimmed: 0, LastPart: 0, Weight: 0, []);

    public int RetiredIntervals { get; set; }

    public string Untold { get; set; } = "";

    public IEnumerable<string> KeysBetween(string after, string before) =>
        Keys.Comparer.Compare(after, before) < 0 ? Keys.GetViewBetween(after, before).Where(key => key != after && key != before) : [];
}
