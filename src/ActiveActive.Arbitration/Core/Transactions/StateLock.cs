using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>The lock of one state, shared or exclusive. In memory only: a lost lock is detected at commit.</summary>
/// <remarks>
/// Deadlocks are resolved by wound-wait (Rosenkrantz, Stearns and Lewis 1978), with a grace period so ordinary queueing aborts nobody: an
/// older transaction takes the lock from a younger one, and a younger one waits for an older. A pinned holder waits for no lock, so it is
/// in no cycle. Ages need only an agreed order, not an accurate clock.
/// </remarks>
internal sealed class StateLock(LockLimits limits)
{
    /// <summary>Each <see cref="Advance"/> looks at all that wait, and more would not get their turn within a timeout.</summary>
    public const int MostWaiting = 10_000;

    private readonly List<LockHolder> _holders = [];
    private readonly List<LockRequest> _waiting = [];

    /// <summary>
    /// Attempts whose lock ended recently. Given a new one, they would continue without their changes, or after they ended.
    /// </summary>
    private readonly HashSet<Guid> _ended = [];
    private readonly Queue<(Guid Attempt, MonotonicTime At)> _endedByAge = [];
    private MonotonicTime _now = MonotonicTime.Never;

    public int Waiting => _waiting.Count;

    /// <summary>Whether a transaction holds it that has neither prepared nor been abandoned.</summary>
    public bool IsInUse(MonotonicTime now) => _holders.Exists(holder => !holder.IsPinned && now - holder.Since < limits.Abandoned);

    public LockHolder? Find(Guid attempt) => _holders.Find(holder => holder.Attempt == attempt);

    /// <summary>Whether an attempt had the lock and may not get it again.</summary>
    public bool HasEnded(Guid attempt) => _ended.Contains(attempt);

    /// <summary>Adds a holder that predates the lock: a write in flight, or a prepared state found in the store.</summary>
    public void AddPinned(Guid attempt) =>
        _holders.Add(new(new(attempt, 0, LockMode.Pinned, MonotonicTime.Never), MonotonicTime.Never) { IsExclusive = true });

    /// <summary>Puts a request into the queue, behind those that are older. <see cref="Advance"/> answers it.</summary>
    public void Enqueue(LockRequest request) => _waiting.Insert(_waiting.FindLastIndex(other => !request.IsOlderThan(other)) + 1, request);

    public void Release(LockHolder holder)
    {
        _holders.Remove(holder);
        // Ordinary writes all share one id.
        if (holder.First.Mode != LockMode.Pinned && _ended.Add(holder.Attempt)) _endedByAge.Enqueue((holder.Attempt, _now));
    }

    /// <summary>Takes all requests out of the queue.</summary>
    public LockRequest[] Clear()
    {
        LockRequest[] waiting = [.. _waiting];
        _waiting.Clear();
        return waiting;
    }

    /// <summary>Grants what can be granted, and ends what has waited or was held for too long.</summary>
    /// <returns>The requests that are answered, each with its lock, or with none when it is refused.</returns>
    public List<(LockRequest Request, LockHolder? Holder)> Advance(MonotonicTime now)
    {
        _now = now;
        while (_endedByAge.TryPeek(out var oldest) && now - oldest.At >= limits.Longest) _ended.Remove(_endedByAge.Dequeue().Attempt);
        _holders.FindAll(holder => !holder.IsPinned && now - holder.Since >= limits.Longest).ForEach(Release);
        var answers = new List<(LockRequest, LockHolder?)>();
        var isBehindAnother = false;
        foreach (var request in _waiting.ToArray())
        {
            var own = Find(request.Attempt);
            var isOver = own is { IsPinned: true } || HasEnded(request.Attempt);
            if (!isOver) _holders.FindAll(holder => IsInTheWay(holder, request) && GivesWay(holder, request)).ForEach(Release);
            // A holder that asks again must not queue behind those who wait for it.
            var isFree = !_holders.Exists(holder => IsInTheWay(holder, request)) && (own is not null || !isBehindAnother);
            if (isOver || (!isFree && now - request.Since >= limits.Longest)) answers.Add((request, null));
            else if (isFree) answers.Add((request, Grant(own, request)));
            else
            {
                isBehindAnother = true;
                continue;
            }

            _waiting.Remove(request);
        }

        return answers;
    }

    private static bool IsInTheWay(LockHolder holder, LockRequest request) =>
        holder.Attempt != request.Attempt && (holder.IsExclusive || request.Mode != LockMode.Shared);

    private bool GivesWay(LockHolder holder, LockRequest request)
    {
        if (holder.IsPinned) return false;
        var hadItsTurn = _now - holder.Since >= limits.Patience;
        // Counted from its request, so callers that died together time out together.
        if (hadItsTurn && _now - holder.First.Since >= limits.Abandoned) return true;
        if (!request.IsOlderThan(holder.First)) return false;
        if (hadItsTurn && _now - request.Since >= limits.Patience) return true;
        // Two readers that both want to write are a deadlock for certain.
        return Find(request.Attempt) is not null
            && _waiting.Exists(other => other.Attempt == holder.Attempt && other.Mode != LockMode.Shared);
    }

    private LockHolder Grant(LockHolder? own, LockRequest request)
    {
        if (own is null) _holders.Add(own = new(request, _now));
        own.IsExclusive |= request.Mode != LockMode.Shared;
        return own;
    }
}

/// <summary>How long locks are waited for and held.</summary>
/// <param name="Patience">How long a transaction waits for a younger one before it takes the lock.</param>
/// <param name="Abandoned">When anyone may take an unpinned lock: its caller may have died.</param>
/// <param name="Longest">When a request is refused, and an unpinned lock expires even if uncontended.</param>
internal sealed record LockLimits(TimeSpan Patience, TimeSpan Abandoned, TimeSpan Longest);

/// <summary>What a lock is wanted for.</summary>
internal enum LockMode
{
    /// <summary>To read.</summary>
    Shared,

    /// <summary>To write.</summary>
    Exclusive,

    /// <summary>To write directly to the stores, outside a transaction. Cannot be preempted.</summary>
    Pinned,
}

/// <summary>Somebody who waits for a lock.</summary>
/// <param name="attempt">Who.</param>
/// <param name="priority">When the transaction began, by any clock; the lower one is older.</param>
/// <param name="mode">What for.</param>
/// <param name="since">Since when.</param>
internal class LockRequest(Guid attempt, long priority, LockMode mode, MonotonicTime since)
{
    public Guid Attempt => attempt;

    public long Priority => priority;

    public LockMode Mode => mode;

    public MonotonicTime Since => since;

    public bool IsOlderThan(LockRequest other) => (priority, attempt).CompareTo((other.Priority, other.Attempt)) < 0;
}

/// <summary>A lock that is held, and what was done under it.</summary>
/// <param name="first">The request that got it.</param>
/// <param name="since">When it did.</param>
internal sealed class LockHolder(LockRequest first, MonotonicTime since)
{
    public LockRequest First { get; } = first;

    public Guid Attempt => First.Attempt;

    public MonotonicTime Since => since;

    public bool IsExclusive { get; set; }

    /// <summary>Whether data is in the stores or in flight to them, so only the holder can release the lock.</summary>
    public bool IsPinned { get; set; } = first.Mode == LockMode.Pinned;

    /// <summary>Unique among all locks this state has had; 0 before first use.</summary>
    public long Grant { get; set; }

    public int Accesses { get; set; }

    /// <summary>The state as the transaction has changed it; null when it has not.</summary>
    public byte[]? Draft { get; set; }
}
