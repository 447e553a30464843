using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Arbitration;

namespace ActiveActive.Protocol.Ownership;

/// <summary>What a store's group log is asked to do; see <see cref="GroupLog"/> for the meaning of each.</summary>
/// <param name="Id">The sender's id for the request.</param>
/// <param name="Kind">Which request.</param>
/// <param name="Epoch">The sender's epoch.</param>
/// <param name="Nonce">The sender's nonce.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreRequest(long Id, StoreRequestKind Kind, Epoch Epoch, string Nonce)
{
    /// <summary>The target store incarnation; empty for <see cref="StoreRequestKind.BeginJoin"/>, which discovers it.</summary>
    public string StoreIncarnation { get; init; } = string.Empty;

    /// <summary>For a join or install, the local store incarnation to copy from; a copy of any other is worthless.</summary>
    public string SourceIncarnation { get; init; } = string.Empty;

    /// <summary>The position the entries follow; for an install, the one the copy must reach.</summary>
    public long After { get; init; }

    /// <summary>Entries of an append.</summary>
    public IReadOnlyList<LogEntry> Entries { get; init; } = [];

    /// <summary>An append's last position.</summary>
    public long Last => After + Entries.Count;

    /// <summary>For an install, the copy; filled in by the executor.</summary>
    public LogCopy Copy { get; init; } = LogCopy.Empty;

    /// <summary>For an append, the position every store in the set is known to hold as committed; for a trim, how far to trim.</summary>
    public long Trim { get; init; }

    /// <summary>The sender's committed watermark.</summary>
    public long Committed { get; init; }

    /// <summary>Attempt to join.</summary>
    public long Attempt { get; init; }

    /// <summary>For an install in format 2, the copy that it completes; filled in by the executor.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public CopyCompletion? Completion { get; init; }

    /// <summary>For a trim, what the holder expects it to do. A store need not follow it, and must not if it does not fit.</summary>
    internal TrimPlan? Plan { get; init; }

    /// <summary>Applies the request to a log.</summary>
    public LogReply ApplyTo(GroupLog log) => Kind switch
    {
        StoreRequestKind.Fence => log.Fence(StoreIncarnation, Epoch, Nonce),
        StoreRequestKind.Append => log.Append(StoreIncarnation, Epoch, Nonce, After, Entries, Committed, Trim),
        StoreRequestKind.Trim => log.Trim(StoreIncarnation, Epoch, Nonce, Trim),
        StoreRequestKind.BeginJoin => log.BeginJoin(Epoch, Nonce, Attempt),
        StoreRequestKind.Install => log.Install(StoreIncarnation, Epoch, Nonce, Attempt, After, Copy),
        _ => throw new InvalidOperationException($"{Kind} is no request."),
    };
}

/// <summary>The requests a group log knows.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum StoreRequestKind
{
    /// <summary>Raise the fence and return the log.</summary>
    Fence = 0,

    /// <summary>Add entries.</summary>
    Append = 1,

    /// <summary>Begin to receive for a join.</summary>
    BeginJoin = 2,

    /// <summary>
    /// Install a snapshot of the holder's local store. The executor reads that store's log <em>after</em> this request was created and puts
    /// the copy into the request, provided the store is still <see cref="StoreRequest.SourceIncarnation"/>.
    /// </summary>
    Install = 3,

    /// <summary>Drop entries whose effects are durable in the grains' states.</summary>
    Trim = 4,
}
