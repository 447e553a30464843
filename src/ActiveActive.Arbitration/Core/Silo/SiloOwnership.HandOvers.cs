namespace ActiveActive.Protocol.Ownership;

/// <content>The groups that a silo gives away: on request, to rebalance, and when it leaves.</content>
public sealed partial class SiloOwnership
{
    private readonly Dictionary<GroupId, SiloIncarnation> _handOvers = [];
    private readonly Dictionary<GroupId, MonotonicTime> _putOffUntil = [];
    private MonotonicTime _rebalancedAt = MonotonicTime.Never;
    private MonotonicTime _gaveAwayAt = MonotonicTime.Never;
    private MonotonicTime _leavingSince = MonotonicTime.Never;
    private bool _isStopping;
    private bool _isLeaving;
    private bool _isLast;

    /// <summary>Whether rebalancing is left to the host (<see cref="RebalanceGroup"/>), which has grains to deactivate first.</summary>
    internal bool AsksToRebalance { get; init; }

    /// <summary>The silo that a handover to a site would choose now; null when none is possible.</summary>
    internal SiloIncarnation? TargetOf(GroupId group, SiteId site, MonotonicTime now, Predicate<string>? among = null) =>
        MayHandOver(group, now) && (site == _self.Site || _members.Contains(site))
        && _view.Group(group).Record.InSync.Any(m => m.Site == site)
            ? Candidate(group, site, now, among) : null;

    /// <summary>Whether a silo other than this one is live, in any site.</summary>
    internal bool HasOtherSilos(MonotonicTime now) => OtherSilos(now).Any();

    /// <summary>The host has not rebalanced a group. The others go first, and its callers get a rest.</summary>
    /// <remarks>That doubles with each of its <paramref name="failures"/>, up to an hour or so by default.</remarks>
    internal void PutOffRebalancing(GroupId group, MonotonicTime now, int failures = 0) =>
        _putOffUntil[group] = now + new Backoff(6 * _timings.RebalanceAfter, 384 * _timings.RebalanceAfter).After(Math.Max(1, failures));

    /// <summary>Says in its session that the host has begun to move its groups away. It still takes groups until it leaves.</summary>
    internal void AnnounceStop(MonotonicTime now)
    {
        _isStopping = true;
        _isUrgent = true;
        Propose(now);
    }

    internal bool IsStopping(SiteId site, string silo) => _view.Session(site, silo)?.Record.IsStopping == true;

    /// <summary>Planned handover of a group: stops serving, finishes operations in flight, then records the new holder.</summary>
    /// <param name="group">A group served here.</param>
    /// <param name="site">The target; a site whose store is in the set.</param>
    /// <param name="now">The present.</param>
    /// <returns>False when the group is not served here, the site is not in the set, or no live silo is known there; then nothing
    /// changes.</returns>
    public bool HandOver(GroupId group, SiteId site, MonotonicTime now) => HandOver(group, TargetOf(group, site, now), now);

    /// <summary>The same, to what <see cref="TargetOf"/> has chosen or to this silo itself.</summary>
    internal bool HandOver(GroupId group, SiloIncarnation? target, MonotonicTime now)
    {
        if (target is null || !MayHandOver(group, now)) return false;
        _handOvers[group] = target;
        _holders[group].Drain();
        Propose(now);
        return true;
    }

    /// <summary>
    /// Leaves gracefully: hands over every group, within the site if possible, then ends the session. The very last silo keeps its groups,
    /// closed, and also ends its session, so the next to start need not wait for the lease.
    /// </summary>
    public void Leave(MonotonicTime now)
    {
        if (!_isLeaving) (_leavingSince, _isUrgent) = (now, _isUrgent || HasSubleases);
        _isLeaving = true;
        GiveAway(now);
        Propose(now);
    }

    private bool MayHandOver(GroupId group, MonotonicTime now) => now < _deadline && Serves(group, now);

    /// <summary>Repeated periodically, to catch groups that were still recovering or that another leaving silo handed over.</summary>
    private void GiveAway(MonotonicTime now)
    {
        if (_isEnding || now - _gaveAwayAt < _timings.ResendEvery) return;
        _gaveAwayAt = now;
        _isLast = IsLast(now);
        foreach (var (group, holder) in _holders.ToArray())
        {
            if (_isLast)
            {
                holder.Drain();
                continue;
            }

            // Another silo appeared after all.
            if (!_handOvers.ContainsKey(group)) holder.Resume();
            if (!HandOver(group, _self.Site, now))
                foreach (var site in _sites)
                    if (site != _self.Site && HandOver(group, site, now)) break;
        }
    }

    /// <summary>Whether no other silo is live and stays, and none appeared in the time a starting one takes to be seen.</summary>
    private bool IsLast(MonotonicTime now) => now - _leavingSince >= _timings.RenewEvery && _view.ListedAt > _leavingSince
        && !_view.Sessions.Any(s => s.Key != _sessionKey && s.Stays(now, _timings) && !IsFar(s.Site));

    /// <summary>
    /// Hands one group to a silo of this site that ranks first for it and has been up for a while: small, rare steps, never towards a
    /// flapping silo (S7).
    /// </summary>
    private void Rebalance(MonotonicTime now)
    {
        if (_isStopping || _isLeaving) return;
        if (_handOvers.Count > 0 || IsArbiterAway(now) || now - _rebalancedAt < _timings.RenewEvery) return;
        _rebalancedAt = now;
        if (SendHome(now) || _timings.RebalanceAfter == TimeSpan.Zero) return;
        foreach (var group in _holders.Keys.Order(Comparer<GroupId>.Create((x, y) => x.Value.CompareTo(y.Value))))
        {
            if (Candidate(group, _self.Site, now) is not { } first || Weight(group, first.Silo) >= Weight(group, _self.Silo)) continue;
            if (TryRebalance(group, _self.Site, now)) return;
        }
    }

    private bool TryRebalance(GroupId group, SiteId to, MonotonicTime now)
    {
        if (TargetOf(group, to, now) is not { } target || now < _putOffUntil.GetValueOrDefault(group, now)) return false;
        if (SessionOf(target) is not { } session || !IsReady(session, now) || now - session.FirstSeenAt < _timings.RebalanceAfter)
            return false;
        if (AsksToRebalance) _output.Add(new RebalanceGroup(group, to));
        else HandOver(group, target, now);
        return true;
    }

    /// <summary>Cancels handovers whose target is gone or whose target's store has left the set: the group stays.</summary>
    private void CancelHopelessHandOvers(MonotonicTime now)
    {
        foreach (var (group, target) in _handOvers.ToArray())
        {
            if (_holders.TryGetValue(group, out var holder) && holder.Phase == HolderPhase.Draining)
            {
                var isThere = _view.Session(target.Site, target.Silo) is { } session && session.Record.Nonce == target.Nonce
                    && session.Stays(now, _timings)
                    && _view.Group(group).Record.InSync.Any(m => m.Site == target.Site);
                if (isThere || IsInDoubt(group)) continue;
                holder.Resume();
            }

            _handOvers.Remove(group);
        }
    }

    private SiloIncarnation? Candidate(GroupId group, SiteId site, MonotonicTime now, Predicate<string>? among = null) => _view.Sessions
        .Where(s => s.Site == site && s.Silo != _self.Silo && s.Stays(now, _timings) && s.Reaches(_view.Group(group).Record))
        .Where(s => s.Record.HeartbeatSites is not null || !_holders[group].MayHaveHeartbeatAt(site))
        .Where(s => among?.Invoke(s.Silo) != false)
        .OrderByDescending(s => IsReady(s, now)).ThenBy(s => Weight(group, s.Silo)).ThenBy(s => s.Silo, StringComparer.Ordinal)
        .Select(s => new SiloIncarnation(s.Site, s.Silo, s.Record.Nonce)).FirstOrDefault();
}
