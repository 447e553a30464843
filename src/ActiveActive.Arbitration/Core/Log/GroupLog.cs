using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// A store's data for one group, and its atomic handling of each request: the fence (epoch, nonce), the log, the committed watermark, and
/// the state of a join attempt. The reference model for the store's script.
/// </summary>
/// <remarks>
/// <para>Requests may be delayed, duplicated or reordered without changing the outcome. Not thread-safe.</para>
/// <para>The epoch of the fence only rises, and one epoch belongs to one nonce for ever: S3.</para>
/// <para>Positions up to <see cref="Base"/> are no longer in the log: the grains' states contain them. An entry is trimmed only once every
/// store in the set knows it is committed, so no later holder ever asks for it.</para>
/// </remarks>
/// <param name="storeIncarnation">This store's incarnation.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GroupLog(string storeIncarnation)
{
    /// <summary>Maximum entries dropped per trim, because a trim blocks the store. Repeat the request to drop more.</summary>
    public const int MaxTrim = 500;

    /// <summary>A trim also ends with the entry that takes it to about so many bytes.</summary>
    [Experimental(Experiments.Providers)]
    public const int MaxTrimBytes = 8 << 20;

    private readonly List<LogEntry> _entries = [];
    private readonly SortedDictionary<long, LogEntry> _receipt = [];
    private long _joinAttempt;
    private Epoch _baseEpoch;
    private Epoch _trimmedBy;

    /// <summary>Epoch of the fence; 0 before the first.</summary>
    public Epoch FenceEpoch { get; private set; }

    /// <summary>Nonce of the holder that set the fence.</summary>
    public string FenceNonce { get; private set; } = string.Empty;

    /// <summary>Everything up to here was acknowledged or could have been.</summary>
    public long Committed { get; private set; }

    /// <summary>Positions up to here are trimmed.</summary>
    public long Base { get; private set; }

    /// <summary>Whether a join is in progress: the content is stale, and new entries are buffered.</summary>
    public bool IsReceiving { get; private set; }

    /// <summary>Positions up to here may be trimmed.</summary>
    public long Trimmable { get; private set; }

    /// <summary>Position of the last entry; 0 if there never was one.</summary>
    public long Last => Base + _entries.Count;

    /// <summary>The log after <see cref="Base"/>.</summary>
    public IReadOnlyList<LogEntry> Entries => _entries;

    /// <summary>Everything a returning store needs to become a copy of this one, besides the grains' states.</summary>
    public LogCopy Copy() => new(Base, _baseEpoch, [.. _entries], Committed);

    /// <summary>Raises the fence without a write and returns the log: the first thing a new holder does, at its own store.</summary>
    public LogReply Fence(string incarnation, Epoch epoch, string nonce)
    {
        if (Refuse(incarnation, epoch, nonce) is { } refusal) return refusal;
        IsReceiving = false; // whoever holds the group from this store joins nobody
        _receipt.Clear();
        return Reply(LogStatus.Accepted, Last, Copy());
    }

    /// <summary>
    /// Appends entries after a position both sides agree on. Several may be in flight; one that overtakes its predecessor is refused.
    /// </summary>
    /// <param name="incarnation">The target store incarnation.</param>
    /// <param name="epoch">The sender's epoch.</param>
    /// <param name="nonce">The sender's nonce.</param>
    /// <param name="after">The position the first entry follows.</param>
    /// <param name="entries">Contiguous, all of the sender's epoch.</param>
    /// <param name="committed">The sender's committed watermark.</param>
    /// <param name="trimmable">The position every store in the set is known to hold as committed.</param>
    public LogReply Append(
        string incarnation, Epoch epoch, string nonce, long after, IReadOnlyList<LogEntry> entries, long committed, long trimmable)
    {
        if (Refuse(incarnation, epoch, nonce) is { } refusal) return refusal;
        if (IsReceiving) return Receive(after, entries);
        if (after > Last || IsForeign(epoch, after, committed)) return Reply(LogStatus.Gap, Last);
        if (Contradicts(epoch, after, entries)) return Reply(LogStatus.Diverged, Last);
        foreach (var entry in entries) Place(entry);
        var confirmed = after + entries.Count;
        Committed = Math.Max(Committed, Math.Min(committed, confirmed));
        Trimmable = Math.Max(Trimmable, Math.Min(trimmable, Committed));
        return Reply(LogStatus.Accepted, confirmed);
    }

    /// <summary>Drops trimmable entries whose effects are in the grains' states, <see cref="MaxTrim"/> at most.</summary>
    /// <param name="incarnation">The target store incarnation.</param>
    /// <param name="epoch">The holder's epoch.</param>
    /// <param name="nonce">The holder's nonce.</param>
    /// <param name="upTo">The position up to which the states are durable.</param>
    public LogReply Trim(string incarnation, Epoch epoch, string nonce, long upTo)
    {
        if (Refuse(incarnation, epoch, nonce) is { } refusal) return refusal;
        var (place, last) = (Base, Math.Min(Math.Min(upTo, Trimmable), Base + MaxTrim));
        for (var bytes = 0; place < last && bytes < MaxTrimBytes;) bytes += At(++place).Body.Length;
        if (place <= Base || IsReceiving) return Reply(LogStatus.Accepted, Base);
        (_baseEpoch, _trimmedBy) = (_entries[(int)(place - Base) - 1].Epoch, epoch);
        _entries.RemoveRange(0, (int)(place - Base));
        Base = place;
        return Reply(LogStatus.Accepted, Base);
    }

    /// <summary>
    /// Starts receiving for a join: entries are buffered until a snapshot is installed beneath them. Existing content is untouched.
    /// </summary>
    /// <param name="epoch">The holder's epoch.</param>
    /// <param name="nonce">The holder's nonce.</param>
    /// <param name="attempt">Counts the holder's attempts within its epoch, from 1.</param>
    public LogReply BeginJoin(Epoch epoch, string nonce, long attempt)
    {
        if (Refuse(storeIncarnation, epoch, nonce) is { } refusal) return refusal;
        if (attempt < _joinAttempt || attempt < 1) return Reply(LogStatus.StaleJoin, Last);
        if (attempt > _joinAttempt)
        {
            _joinAttempt = attempt;
            IsReceiving = true;
            _receipt.Clear();
        }

        return Reply(LogStatus.Accepted, Last);
    }

    /// <summary>Replaces the content by a snapshot taken after the join began, and puts what was received since on top.</summary>
    /// <param name="incarnation">The target store incarnation.</param>
    /// <param name="epoch">The holder's epoch.</param>
    /// <param name="nonce">The holder's nonce.</param>
    /// <param name="attempt">The attempt it belongs to.</param>
    /// <param name="atLeast">The position the copy must reach: before receiving began, the holder knew its local store had everything up to
    /// there.</param>
    /// <param name="copy">The log of the holder's local store; the grains' states beneath it were copied earlier.</param>
    public LogReply Install(string incarnation, Epoch epoch, string nonce, long attempt, long atLeast, LogCopy copy)
    {
        if (Refuse(incarnation, epoch, nonce) is { } refusal) return refusal;
        if (attempt != _joinAttempt || attempt < 1) return Reply(LogStatus.StaleJoin, Last);
        // A snapshot that comes a second time, or late, must not undo what has been written on top of the first.
        if (!IsReceiving) return Reply(LogStatus.Accepted, Last);
        var hasHole = _receipt.Count > 0 && _receipt.Keys.First() > copy.Last + 1;
        if (hasHole || copy.Last < atLeast) return Reply(LogStatus.Gap, copy.Last);
        _entries.Clear();
        _entries.AddRange(copy.Entries);
        (Base, _baseEpoch, _trimmedBy, Committed, Trimmable) = (copy.Base, copy.BaseEpoch, epoch, copy.Committed, copy.Base);
        IsReceiving = false;
        foreach (var entry in _receipt.Values.Where(e => e.Sequence > copy.Last).TakeWhile((e, i) => e.Sequence == copy.Last + 1 + i))
            Place(entry);
        _receipt.Clear();
        return Reply(LogStatus.Accepted, Last);
    }

    /// <summary>
    /// A committed position never gets another operation. A new holder's log has everything ever committed, so it never sends less than is
    /// committed here, nor asks for what is trimmed here. Any of these means the arbiter has lost data. Checked first, because a request is
    /// all or nothing.
    /// </summary>
    private bool Contradicts(Epoch epoch, long after, IReadOnlyList<LogEntry> entries)
    {
        if (after < Base && epoch > _trimmedBy) return true;
        var committed = entries.Where(e => e.Sequence > Base && e.Sequence <= Committed).ToArray();
        if (committed.Any(e => !At(e.Sequence).IsSameOperation(e))) return true;
        return after + entries.Count < Committed && committed.Any(e => At(e.Sequence).Epoch != e.Epoch);
    }

    /// <summary>
    /// Whether the entry that an append follows is an earlier holder's rather than the sender's. Up to the sender's watermark, this store
    /// has confirmed the sender's log; beyond it, an entry of the sender's epoch proves that it also sent all earlier ones.
    /// </summary>
    private bool IsForeign(Epoch epoch, long after, long committed) => after > Math.Max(committed, Base) && At(after).Epoch != epoch;

    private LogEntry At(long place) => _entries[(int)(place - Base) - 1];

    private LogReply Receive(long after, IReadOnlyList<LogEntry> entries)
    {
        foreach (var entry in entries) _receipt[entry.Sequence] = entry;
        return Reply(LogStatus.Accepted, after + entries.Count);
    }

    /// <summary>
    /// A duplicate entry is a no-op. An entry of a later epoch replaces the existing one and drops those after it, which an earlier holder
    /// sent and never committed. A committed position keeps its operation (see <see cref="Append"/>), as do later committed ones.
    /// </summary>
    private void Place(LogEntry entry)
    {
        if (entry.Sequence <= Base) return; // a late repetition of what is long done
        var index = (int)(entry.Sequence - Base) - 1;
        if (index == _entries.Count)
        {
            _entries.Add(entry);
            return;
        }

        if (_entries[index].Epoch == entry.Epoch) return;
        _entries[index] = entry;
        var keep = (int)(Math.Max(entry.Sequence, Committed) - Base);
        _entries.RemoveRange(keep, _entries.Count - keep);
    }

    private LogReply? Refuse(string incarnation, Epoch epoch, string nonce)
    {
        if (incarnation != storeIncarnation) return Reply(LogStatus.OtherIncarnation, Last);
        if (epoch < FenceEpoch) return Reply(LogStatus.LowerEpoch, Last);
        if (epoch == FenceEpoch && nonce != FenceNonce) return Reply(LogStatus.OtherNonce, Last);
        if (epoch > FenceEpoch)
        {
            (FenceEpoch, FenceNonce) = (epoch, nonce);
            _joinAttempt = 0; // attempts are counted anew by each holder, from 1
            _receipt.Clear();
        }

        return null;
    }

    private LogReply Reply(LogStatus status, long confirmed, LogCopy? copy = null) =>
        new(status, storeIncarnation, confirmed, EpochAt(confirmed), Committed, copy);

    private Epoch EpochAt(long place) => place > Base && place <= Last ? At(place).Epoch : place == Base ? _baseEpoch : default;
}

/// <summary>One operation of a group's log.</summary>
/// <param name="Epoch">The epoch of its last sender: a new holder resends uncommitted entries under its own epoch.</param>
/// <param name="Sequence">Its position, from 1. Each position is filled once per epoch, and keeps its operation forever once
/// committed.</param>
/// <param name="Operation">Names the intended change, so that a retry takes effect once.</param>
/// <param name="Body">What the grain needs to apply it: opaque here.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogEntry(Epoch Epoch, long Sequence, OperationId Operation, ReadOnlyMemory<byte> Body)
{
    /// <summary>Whether both are the same operation at the same position, regardless of epoch.</summary>
    public bool IsSameOperation(LogEntry other) =>
        Sequence == other.Sequence && Operation == other.Operation && Body.Span.SequenceEqual(other.Body.Span);
}

/// <summary>A group's log as a store has it.</summary>
/// <param name="Base">Positions up to here are trimmed; the grains' states contain them.</param>
/// <param name="BaseEpoch">Epoch of the entry at that position; 0 if there was none.</param>
/// <param name="Entries">The entries after it.</param>
/// <param name="Committed">The committed watermark.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogCopy(long Base, Epoch BaseEpoch, IReadOnlyList<LogEntry> Entries, long Committed)
{
    /// <summary>The log of a store that never had one.</summary>
    public static LogCopy Empty { get; } = new(0, default, [], 0);

    /// <summary>The last position.</summary>
    public long Last => Base + Entries.Count;

    /// <summary>Epoch of the entry at the watermark.</summary>
    public Epoch CommittedEpoch => Committed > Base ? Entries[(int)(Committed - Base) - 1].Epoch : BaseEpoch;

    /// <summary>The log truncated after a position.</summary>
    public LogCopy UpTo(long place) => place >= Last
        ? this
        : this with
        {
            Entries = [.. Entries.Take((int)Math.Max(0, place - Base))],
            Committed = Math.Clamp(place, Base, Math.Max(Base, Committed))
        };
}

/// <summary>Answer of a store's group log.</summary>
/// <param name="Status">What it did.</param>
/// <param name="StoreIncarnation">The answering store's incarnation.</param>
/// <param name="Confirmed">For an accepted append or install: everything up to here is durable exactly as sent. For a trim: how far the log
/// is trimmed.</param>
/// <param name="ConfirmedEpoch">Epoch of the entry there.</param>
/// <param name="Committed">The committed watermark the store knows.</param>
/// <param name="Log">For an accepted fence: the log; else null.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogReply(
    LogStatus Status, string StoreIncarnation, long Confirmed, Epoch ConfirmedEpoch, long Committed, LogCopy? Log);

/// <summary>What a store's group log did with a request.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LogStatus
{
    /// <summary>It is durable, now or since an earlier identical request.</summary>
    Accepted = 0,

    /// <summary>The store has seen a later epoch: the sender is deposed.</summary>
    LowerEpoch = 1,

    /// <summary>Another holder has used this epoch: the sender is an impostor or a bug.</summary>
    OtherNonce = 2,

    /// <summary>The preceding entry is missing.</summary>
    Gap = 3,

    /// <summary>
    /// The sender is missing entries committed here. Impossible unless the arbiter loses data; nothing was changed, and only a person can
    /// decide which side is right.
    /// </summary>
    Diverged = 4,

    /// <summary>The request belongs to an earlier attempt to join.</summary>
    StaleJoin = 5,

    /// <summary>The store is not the incarnation the sender means.</summary>
    OtherIncarnation = 6,
}
