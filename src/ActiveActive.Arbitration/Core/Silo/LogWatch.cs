namespace ActiveActive.Protocol.Ownership;

/// <summary>When other silos' logs were last seen to advance in this site's store. Only a holder with a lease commits.</summary>
internal sealed class LogWatch(LeaseTimings timings)
{
    private readonly Dictionary<GroupId, (long? Committed, MonotonicTime AdvancedAt)> _logs = [];
    private MonotonicTime _lookedAt = MonotonicTime.Never;

    public IEnumerable<GroupId> Groups => _logs.Keys;

    /// <summary>A store refuses epoch 0, and says in its refusal how far the log is committed.</summary>
    public static StoreRequest Question(string storeIncarnation) =>
        new(0, StoreRequestKind.Append, default, "watch") { StoreIncarnation = storeIncarnation };

    public MonotonicTime AdvancedAt(GroupId group) => _logs.TryGetValue(group, out var log) ? log.AdvancedAt : MonotonicTime.Never;

    /// <summary>Whether it is time to look again.</summary>
    public bool TryBeginRound(MonotonicTime now)
    {
        if (now - _lookedAt < timings.ChallengerSpan / 4) return false;
        _lookedAt = now;
        return true;
    }

    public void Watch(GroupId group) => _logs.TryAdd(group, (null, MonotonicTime.Never));

    /// <summary>An old position would make a holder that dies later seem to go on.</summary>
    public void Forget(GroupId group) => _logs.Remove(group);

    public void OnSeen(GroupId group, long committed, MonotonicTime now)
    {
        if (!_logs.TryGetValue(group, out var log) || committed <= log.Committed) return;
        _logs[group] = (committed, log.Committed is null ? MonotonicTime.Never : now);
    }
}

/// <summary>Send a request to this site's store; the answer goes to <see cref="SiloOwnership.OnLogSeen"/>.</summary>
internal sealed record LookAtLog(GroupId Group, StoreRequest Request) : OwnershipOutput;
