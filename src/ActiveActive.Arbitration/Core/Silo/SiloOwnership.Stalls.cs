namespace ActiveActive.Protocol.Ownership;

/// <content>
/// Tells a slow silo from a dead one (S34). All of this only puts off a takeover that the expired session already allows.
/// </content>
public sealed partial class SiloOwnership
{
    /// <summary>When this silo last got its lease back. Whatever had kept it from renewing may have kept the others too.</summary>
    private MonotonicTime _watchingSince = MonotonicTime.Never;
    private bool _isReady;

    /// <summary>Null for a host that has none. An expired session then counts as a death.</summary>
    internal ILivenessEvidence? Evidence { get; init; }

    /// <summary>The time in which a silo that can renew is seen to.</summary>
    private TimeSpan RenewalSeenWithin => (2 * _timings.RenewEvery) + _timings.ArbiterTimeout;

    /// <summary>A probe of one of the site's stores has failed, other than by silence.</summary>
    internal void OnStoreRefused(int store) => _isUrgent |= _stores.OnRefused(store);

    /// <summary>
    /// Whether a group's calls are worth keeping here. They are not in a site that has lost the others together with its lease: those
    /// take over.
    /// </summary>
    internal bool HasOrExpectsLease(GroupId group, MonotonicTime now)
    {
        if (now < _deadline) return true;
        var end = _holders.TryGetValue(group, out var own) ? own.HeartbeatDeadline : _logs.AdvancedAt(group) + _timings.HolderSpan;
        var lapse = now - (end > _deadline ? end : _deadline);
        return !HasEnded && (lapse < TimeSpan.Zero || (lapse < _timings.StallTolerance && HearsSitesOf(OtherSilos(_view.ListedAt))));
    }

    /// <summary>Whether no silo of another site renews, and none is waited for.</summary>
    internal bool IsLost(SiteId site, MonotonicTime now) =>
        now < _deadline && !_view.Sessions.Any(session => session.Site == site && (IsLiveOrStalled(session, now) || Runs(session, now)));

    /// <summary>The groups whose holder is another silo of this site, which is silent and may yet be voted out.</summary>
    internal IEnumerable<GroupId> GroupsOfStalledHolders(MonotonicTime now)
    {
        if (now >= _deadline || !_view.Sessions.Any(IsOverdue)) return [];
        return _view.Groups.Where(group => HolderSession(group) is { } session && IsOverdue(session) && IsStalled(session, now));

        bool IsOverdue(SeenSession session) =>
            session.Site == _self.Site && session.Key != _sessionKey && !session.Record.IsTombstone && session.IsExpired(now, _timings);
    }

    private bool IsVotedOut(SeenSession session) =>
        session.Site == _self.Site && session.Record.Address is { } address && Evidence?.IsDead(address) == true;

    private SeenSession? SessionOf(SiloIncarnation silo) =>
        _view.Session(silo.Site, silo.Silo) is { } session && session.Record.Nonce == silo.Nonce ? session : null;

    private bool IsLiveOrStalled(SeenSession session, MonotonicTime now) => session.IsLive(now, _timings) || IsStalled(session, now);

    /// <summary>Whether the silo of an expired session is still waited for.</summary>
    private bool IsStalled(SeenSession session, MonotonicTime now)
    {
        if (Evidence is null || session.Record.IsTombstone || IsVotedOut(session)) return false;
        if (_hasSession && (now >= _deadline || now - _watchingSince < RenewalSeenWithin)) return true;
        if (session.Record is { Address: null } or { IsGivingUp: true }) return false;

        var overdue = now - (session.SeenAt > _watchingSince ? session.SeenAt : _watchingSince) - _timings.ChallengerSpan;
        // Its own site sees what becomes of it, and takes over first.
        return session.Site == _self.Site || _view.Sessions.Any(other => other.Site == session.Site && other.Stays(now, _timings))
            ? overdue < Evidence.MemberTolerance
            : overdue < _timings.StallTolerance && Evidence.Answers(session.Site);
    }

    private bool HearsSitesOf(IEnumerable<SeenSession> silos) =>
        Evidence is { } evidence
        && silos.All(silo => silo.Site == _self.Site || !_members.Contains(silo.Site) || evidence.Answers(silo.Site));

    private bool IsReady(SeenSession session, MonotonicTime now) =>
        session.Record is { IsStarting: false, IsStopping: false, IsGivingUp: false } && now - session.SeenAt < RenewalSeenWithin;

    /// <summary>Without its links, a silo would drop the other sites' stores from the sets of the groups that it gets.</summary>
    private void NoteReadiness(MonotonicTime now)
    {
        if (_isReady || Evidence is not { HasStarted: true } || _view.ListedAt == MonotonicTime.Never) return;
        _isReady = HearsSitesOf(OtherSilos(now));
        _isUrgent |= _isReady;
    }
}
