using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <content>Goes on without the arbiter (S6): has its holders send heartbeats, and hears those of other silos.</content>
public sealed partial class SiloOwnership
{
    private readonly LogWatch _logs;

    /// <summary>Every site that the recorded session may name in <see cref="SessionRecord.HeartbeatSites"/>.</summary>
    private readonly HashSet<SiteId> _promisedSites = [];

    /// <summary>The keys of the overdue sessions whose logs advance, as of the last tick.</summary>
    private readonly HashSet<string> _heardSessions = new(StringComparer.Ordinal);

    /// <summary>When the last transaction was sent that the arbiter did not decide.</summary>
    private MonotonicTime? _failedAt;

    /// <summary>The last moment at which a silo that did not renew could be blamed for that.</summary>
    private MonotonicTime _sightedAt = MonotonicTime.Never;

    /// <summary>Set by the host before each tick: whether format 2 has begun, and no far site can be taking over.</summary>
    internal bool AllowsHeartbeats { private get; set; }

    /// <summary>Whether its holders are to send heartbeats, as of the last tick.</summary>
    internal bool IsInFailsafe { get; private set; }

    internal ArbiterRevision SessionRevision => _session;

    /// <summary>Whether renewals fail, and half the lease is gone. An election takes less.</summary>
    internal bool IsArbiterAway(MonotonicTime now) =>
        _failedAt + _timings.HolderSpan >= _deadline && _deadline - now <= _timings.HolderSpan / 2;

    /// <summary>Until when a hold may be served, by the session or by its heartbeats.</summary>
    internal MonotonicTime LeaseOf(GroupHolder holder) =>
        HasEnded || _deadline > holder.HeartbeatDeadline ? _deadline : holder.HeartbeatDeadline;

    /// <summary>Whether a group's holder renews its lease, at the arbiter or in the stores.</summary>
    internal bool HasLiveHolder(GroupId group, MonotonicTime now) =>
        (_holders.TryGetValue(group, out var own) && now < own.HeartbeatDeadline) || HolderSession(group)?.IsLive(now, _timings) == true;

    /// <summary>Takes the answer to a <see cref="LookAtLog"/>.</summary>
    internal void OnLogSeen(GroupId group, LogReply reply, MonotonicTime now)
    {
        if (reply.Status == LogStatus.LowerEpoch) _logs.OnSeen(group, reply.Committed, now);
    }

    /// <summary>What this silo can tell another of a recorded group.</summary>
    internal OwnerNews NewsOf(GroupId group)
    {
        var record = _view.Group(group).Record;
        var session = record.Holder is { } holder ? SessionOf(holder) : null;
        return new(group, record, session is null ? null : new(session.Key, OwnershipRecords.Encode(session.Record), session.Revision));
    }

    /// <summary>
    /// Takes records that another silo has had from the arbiter. Its last change may have been a handover that only one side has heard of.
    /// </summary>
    internal void OnGossip(IEnumerable<OwnerNews> news, MonotonicTime now)
    {
        if (HasEnded || !IsArbiterAway(now)) return;
        foreach (var (group, record, session) in news)
        {
            _view.OnGossip(group, record, now);
            // The successor may have started since this silo's last listing. Without its session it would count as dead.
            if (session is not null && record.Holder is { } holder && holder != _self && SessionOf(holder) is null)
                _view.OnEntry(session, now);
        }

        Reconcile(now);
    }

    /// <summary>The session of a group's holder, as if it had been renewed when the group's log last advanced.</summary>
    private SeenSession? HolderSession(GroupId group)
    {
        if (_view.Find(group)?.Holder is not { } holder || SessionOf(holder) is not { } session) return null;
        var advancedAt = _logs.AdvancedAt(group);
        return advancedAt > session.SeenAt && holder != _self && !IsVotedOut(session) ? session with { SeenAt = advancedAt } : session;
    }

    /// <summary>Whether a silo is taken to run. While nobody can renew, those that ran before still are.</summary>
    private bool Runs(SeenSession session, MonotonicTime now) =>
        session.IsLive(IsBlind(now) ? _sightedAt : now, _timings) || _heardSessions.Contains(session.Key);

    private bool IsBlind(MonotonicTime now) => Evidence is not null && (IsArbiterAway(now) || now - _watchingSince < RenewalSeenWithin);

    private void TickFailsafe(MonotonicTime now)
    {
        if (!IsBlind(now) && now < _deadline) _sightedAt = now;
        _heardSessions.Clear();
        foreach (var group in _logs.Groups)
            if (HolderSession(group) is { } heard && heard.IsLive(now, _timings)) _heardSessions.Add(heard.Key);

        IsInFailsafe = AllowsHeartbeats && IsArbiterAway(now) && !_isEnding && _promisedSites.IsSubsetOf(_members)
            && OtherSilos(now).All(silo => silo.Record.HeartbeatSites is not null);
        foreach (var holder in _holders.Values) holder.NeedsHeartbeats = IsInFailsafe;
        if (IsInFailsafe && !_isLeaving) TakeBackHandOvers(now);
        if (Evidence is not null && _logs.TryBeginRound(now)) WatchLogs(now);
    }

    /// <summary>
    /// Ends the handovers that have waited longer than a stall lasts, before their callers are refused. The session's lease is over by
    /// then, so they go on only with a heartbeat, which the target would wait for.
    /// </summary>
    private void TakeBackHandOvers(MonotonicTime now)
    {
        if (now < _deadline + (_timings.StallTolerance * 2 / 3)) return;
        foreach (var group in _handOvers.Keys) _holders.GetValueOrDefault(group)?.Resume();
        _handOvers.Clear();
    }

    private void WatchLogs(MonotonicTime now)
    {
        foreach (var group in _view.Groups)
        {
            if (_view.Find(group) is { Holder: { } holder } record && holder != _self
                && SessionOf(holder) is { Record: { IsTombstone: false, HeartbeatSites: not null } } session
                && now - session.SeenAt >= _timings.HolderSpan / 2
                && _stores.MemberFor(record).StoreIncarnation is { Length: > 0 } store)
            {
                _logs.Watch(group);
                _output.Add(new LookAtLog(group, LogWatch.Question(store)));
            }
            else
            {
                _logs.Forget(group);
            }
        }
    }
}
