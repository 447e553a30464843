using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>The lock of one state, shared or exclusive. In memory only: whoever loses it finds out at the commit.</summary>
/// <remarks>
/// Deadlocks end by wound-wait (Rosenkrantz, Stearns and Lewis 1978), with some patience so that an ordinary queue aborts nobody: the older
/// of two transactions takes the lock from the younger one, and the younger waits for the older. A holder that is pinned waits for no lock,
/// so it is in no cycle. Ages need one order that everybody agrees on, and no true clock.
/// </remarks>
internal sealed class StateLock(LockLimits limits)
{
    private readonly List<LockHolder> _holders = [];
    private readonly List<LockRequest> _waiting = [];

    public int Waiting => _waiting.Count;

    public LockHolder? Find(Guid attempt) => _holders.Find(holder => holder.Attempt == attempt);

    /// <summary>Adds a holder that there was before the lock: a write under way, or a prepared state that was found in the store.</summary>
    public void AddPinned(Guid attempt) => _holders.Add(new(attempt, 0, MonotonicTime.Never) { IsExclusive = true, IsPinned = true });

    /// <summary>Puts a request into the queue, behind those that are older. <see cref="Advance"/> answers it.</summary>
    public void Enqueue(LockRequest request)
    {
        request.IsUpgrade = Find(request.Attempt) is not null;
        _waiting.Insert(_waiting.FindLastIndex(other => !IsOlder(request.Age, other.Age)) + 1, request);
    }

    public void Release(LockHolder holder) => _holders.Remove(holder);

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
        var answers = new List<(LockRequest, LockHolder?)>();
        _holders.RemoveAll(holder => !holder.IsPinned && now - holder.Since >= limits.Longest);
        var isBehindAnother = false;
        foreach (var request in _waiting.ToArray())
        {
            _holders.RemoveAll(holder => IsInTheWay(holder, request) && GivesWay(holder, request, now));
            var own = Find(request.Attempt);
            // A holder that asks again must not queue behind those who wait for it.
            var isFree = !_holders.Exists(holder => IsInTheWay(holder, request)) && (own is not null || !isBehindAnother);
            var isLost = own is { IsPinned: true } || (own is null && request.IsUpgrade);
            if (isLost || (!isFree && now - request.Since >= limits.Longest)) answers.Add((request, null));
            else if (isFree) answers.Add((request, Grant(own, request, now)));
            else
            {
                isBehindAnother = true;
                continue;
            }

            _waiting.Remove(request);
        }

        return answers;
    }

    private static bool IsOlder((long Priority, Guid Attempt) one, (long Priority, Guid Attempt) other) => one.CompareTo(other) < 0;

    private static bool IsInTheWay(LockHolder holder, LockRequest request) =>
        holder.Attempt != request.Attempt && (holder.IsExclusive || request.Mode != LockMode.Shared);

    private bool GivesWay(LockHolder holder, LockRequest request, MonotonicTime now)
    {
        if (holder.IsPinned) return false;
        if (now - holder.Since >= limits.Abandoned) return true;
        if (!IsOlder(request.Age, (holder.Priority, holder.Attempt))) return false;
        if (now - request.Since >= limits.Patience && now - holder.Since >= limits.Patience) return true;
        // Two readers that both want to write are a deadlock for certain.
        return request.IsUpgrade && _waiting.Exists(other => other.Attempt == holder.Attempt && other.Mode != LockMode.Shared);
    }

    private LockHolder Grant(LockHolder? own, LockRequest request, MonotonicTime now)
    {
        if (own is null) _holders.Add(own = new(request.Attempt, request.Priority, now) { IsPinned = request.Mode == LockMode.Pinned });
        own.IsExclusive |= request.Mode != LockMode.Shared;
        return own;
    }
}

/// <summary>How long locks are waited for and held.</summary>
/// <param name="Patience">How long a transaction waits for a younger one before it takes the lock.</param>
/// <param name="Abandoned">After how long anybody may take a lock that is not pinned: its caller may have died.</param>
/// <param name="Longest">After how long a request is refused, and a lock that is not pinned ends although nobody needs it.</param>
internal sealed record LockLimits(TimeSpan Patience, TimeSpan Abandoned, TimeSpan Longest);

/// <summary>What a lock is wanted for.</summary>
internal enum LockMode
{
    /// <summary>To read.</summary>
    Shared,

    /// <summary>To write.</summary>
    Exclusive,

    /// <summary>To write to the stores at once, outside a transaction. Nobody can take it away.</summary>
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

    public (long Priority, Guid Attempt) Age => (priority, attempt);

    public LockMode Mode => mode;

    public MonotonicTime Since => since;

    /// <summary>Whether its attempt had the lock when it asked. Without that lock it has nothing to wait for.</summary>
    public bool IsUpgrade { get; set; }
}

/// <summary>A lock that is held, and what was done under it.</summary>
internal sealed class LockHolder(Guid attempt, long priority, MonotonicTime since)
{
    public Guid Attempt => attempt;

    public long Priority => priority;

    public MonotonicTime Since => since;

    public bool IsExclusive { get; set; }

    /// <summary>Whether something is in the stores, or on its way there, so that only the holder can end the lock.</summary>
    public bool IsPinned { get; set; }

    /// <summary>Tells it from every other lock that this state has had; 0 before its first use.</summary>
    public long Grant { get; set; }

    public int Accesses { get; set; }

    /// <summary>The state as the transaction has changed it; null when it has not.</summary>
    public byte[]? Draft { get; set; }
}
