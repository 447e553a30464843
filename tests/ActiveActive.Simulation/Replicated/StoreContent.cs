using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// Everything one site's store holds of the one partition that is simulated. Immutable, so that a copy of the past costs nothing.
/// </summary>
internal sealed record StoreContent
{
    public string Incarnation { get; init; } = "i0";
    public long Lives { get; init; }
    public long ShipNumbers { get; init; }
    public long Confirmed { get; init; }
    public System.Collections.Immutable.ImmutableDictionary<string, GrainRecord> Grains { get; init; } =
        System.Collections.Immutable.ImmutableDictionary<string, GrainRecord>.Empty;
    public System.Collections.Immutable.ImmutableHashSet<string> Dirty { get; init; } = [];

    /// <summary>What the state in <see cref="Grains"/> is put together from.</summary>
    public System.Collections.Immutable.ImmutableDictionary<string, StoredState> Stored { get; init; } =
        System.Collections.Immutable.ImmutableDictionary<string, StoredState>.Empty;

    public System.Collections.Immutable.ImmutableDictionary<(string Grain, UInt128 Operation), OperationSlot> Archive { get; init; } =
        System.Collections.Immutable.ImmutableDictionary<(string, UInt128), OperationSlot>.Empty;

    /// <summary>Every operation that was committed. No store has this: it is for the invariants, and is lost with the writes.</summary>
    public System.Collections.Immutable.ImmutableHashSet<(string Grain, UInt128 Operation)> Committed { get; init; } = [];

    /// <summary>Digests of the buckets, and since which start of the server they were counted.</summary>
    public System.Collections.Immutable.ImmutableArray<long> Digests { get; init; } = [0, 0];
    public int CountedSince { get; init; }
    public InboxCheckpoint? Inbox { get; init; }
    public string InboxIncarnation { get; init; } = "";
    public string CheckpointHub { get; init; } = "";
    public string CheckpointIncarnation { get; init; } = "";
    public long CheckpointOffset { get; init; } = -1;
    public long Asked { get; init; }
    public long Answered { get; init; }
    public string Whole { get; init; } = "";

    /// <summary>Whether nothing needs to be requested from the other site.</summary>
    public bool IsWhole => Whole == Incarnation && Asked <= Answered;

    public RetiredLives Retired { get; init; } = RetiredLives.None;

    /// <summary>Tombstones, and since when each has been unchanged.</summary>
    public System.Collections.Immutable.ImmutableDictionary<string, long> Graves { get; init; } =
        System.Collections.Immutable.ImmutableDictionary<string, long>.Empty;

    /// <summary>Whether grains may still refer to newly learned retired lives, and how often such lives were learned.</summary>
    public bool IsUnswept { get; init; }
    public long Learned { get; init; }

    /// <summary>Incarnation of the other site's store when it last asked for state.</summary>
    public string PeerIncarnation { get; init; } = "";
    public long Owed { get; init; }
    public long Told { get; init; }
    public System.Collections.Immutable.ImmutableDictionary<string, ShippedDelta> Parked { get; init; } =
        System.Collections.Immutable.ImmutableDictionary<string, ShippedDelta>.Empty;
}

/// <summary>The last state of a grain that was written whole, and the patches since.</summary>
internal sealed record StoredState(ReadOnlyMemory<byte> Whole, ReadOnlyMemory<byte>[] Patches);
