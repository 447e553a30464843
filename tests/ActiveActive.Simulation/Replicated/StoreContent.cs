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
    public System.Collections.Immutable.ImmutableDictionary<SiteId, InboxContent> Inboxes { get; init; } =
        System.Collections.Immutable.ImmutableDictionary<SiteId, InboxContent>.Empty;

    public RetiredLives Retired { get; init; } = RetiredLives.None;

    /// <summary>Tombstones, and since when each has been unchanged.</summary>
    public System.Collections.Immutable.ImmutableDictionary<string, long> Graves { get; init; } =
        System.Collections.Immutable.ImmutableDictionary<string, long>.Empty;

    /// <summary>Whether grains may still refer to newly learned retired lives, and how often such lives were learned.</summary>
    public bool IsUnswept { get; init; }
    public long Learned { get; init; }

    public System.Collections.Immutable.ImmutableDictionary<string, (SiteId Origin, ShippedDelta Event)> Parked { get; init; } =
        System.Collections.Immutable.ImmutableDictionary<string, (SiteId, ShippedDelta)>.Empty;

    public InboxContent From(SiteId peer) => Inboxes.GetValueOrDefault(peer) ?? new();

    public StoreContent Change(SiteId peer, Func<InboxContent, InboxContent> change) =>
        this with { Inboxes = Inboxes.SetItem(peer, change(From(peer))) };

    /// <summary>Whether nothing needs to be requested from another site.</summary>
    public bool HasAllOf(SiteId peer) => From(peer) is var inbox && inbox.Whole == Incarnation && inbox.Asked <= inbox.Answered;
}

/// <summary>What a store knows of its exchange with one other site.</summary>
internal sealed record InboxContent
{
    public InboxCheckpoint? Checkpoint { get; init; }

    /// <summary>Of this store, when the checkpoint was written.</summary>
    public string Incarnation { get; init; } = "";
    public string Hub { get; init; } = "";
    public long Offset { get; init; } = -1;
    public long Asked { get; init; }
    public long Answered { get; init; }
    public string Whole { get; init; } = "";

    /// <summary>Incarnation of the other site's store when it last asked for state.</summary>
    public string PeerIncarnation { get; init; } = "";
    public long Owed { get; init; }
    public long Told { get; init; }
}

/// <summary>The last state of a grain that was written whole, and the patches since.</summary>
internal sealed record StoredState(ReadOnlyMemory<byte> Whole, ReadOnlyMemory<byte>[] Patches);
