using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <content>What a silo wants changed at the arbiter, and when.</content>
public sealed partial class SiloOwnership
{
    private readonly Dictionary<GroupId, (Epoch Epoch, MonotonicTime At)> _claimableSince = [];

    /// <summary>
    /// The session's end was sent and may be applied at any time. Others may then take this silo's groups without waiting, so nothing is
    /// served again.
    /// </summary>
    private bool _isEnding;

    /// <summary>Where all sites are known to start together: how much longer a new group waits for its own, unless that dies.</summary>
    internal TimeSpan StartGrace { get; init; }

    /// <summary>Whether this silo's session agrees to format 2.</summary>
    internal bool TakesFormatTwo { get; init; }

    /// <summary>Whether the arbiter says that all silos have agreed to format 2.</summary>
    internal bool IsFormatTwoNoted => _view.IsFormatTwoNoted;

    /// <summary>Whether every silo that may be running agrees to format 2; null if that is so, but a site has no live one.</summary>
    /// <remarks>A restored city waits for neither a far site nor a removed one (S29).</remarks>
    internal bool? AllTakeFormatTwo(MonotonicTime now) =>
        _view.Sessions.Any(s => !s.Record.TakesFormatTwo && (s.IsLive(now, _timings) || _view.MayReturn(s))) ? false
        : _sites.Where(site => !IsFar(site) && _view.Sites?.Removed.Contains(site) != true)
            .All(site => _view.Sessions.Any(s => s.Site == site && s.IsLive(now, _timings))) ? true : null;

    private void Propose(MonotonicTime now)
    {
        if (HasEnded || _outstanding is not null || !_stores.AllowRenewal(now)) return;
        if (!_hasSession && !MayStart(now)) return;
        var plan = new OwnershipPlan(_nextAttempt + 1, now);
        var isDone = _hasSession
            && (_isEnding || (_isLeaving && (_isLast ? _holders.Values.All(h => h.IsDrained) : _holders.Count == 0)))
            && MayEnd(now);
        plan.RenewSession(
            _sessionKey, _hasSession ? _session : _view.Session(_self.Site, _self.Silo)?.Revision ?? ArbiterRevision.Absent,
            new SessionRecord(_self.Nonce, plan.Attempt, isDone)
            {
                IsStopping = _isStopping && !isDone,
                IsLeaving = _isLeaving && !isDone,
                Address = Evidence?.Address,
                IsStarting = Evidence is not null && !_isReady,
                IsGivingUp = _stores.AreFailing(now),
                HeartbeatSites = Evidence is null || isDone ? null : _members,
                TakesFormatTwo = TakesFormatTwo,
                HasSubleases = HasSubleases,
                HomeSite = HomeSite,
                Stores = _stores.Working is not 1 and var stores ? stores : null,
                Sites = _sites.Count > 2 || _view.Sites?.Known.All(_sites.Contains) == false ? _sites : null,
            });
        // A silo whose own store is silent must not drop the others from a set. Without the arbiter, changes would only stay in doubt.
        if (_hasSession && !isDone && _stores.AreFresh(now) && !IsArbiterAway(now))
        {
            CancelHopelessHandOvers(now);
            PlanHeldGroups(plan, now);
            // A silo with a stale view of the others does not judge them.
            if (now < _deadline && !_isLeaving && now - _view.ListedAt < 2 * _timings.RenewEvery)
            {
                PlanClaims(plan, now);
                PlanRemoval(plan, now);
            }
        }

        var isDue = now - _renewedAt >= _timings.RenewEvery || _isUrgent || isDone;
        if (!isDue && plan.Groups.Count == 0) return;
        // After a failure to reach the arbiter even a wanted change waits a little, or a dead arbiter would be called in a tight loop.
        if (!isDue && now - _renewedAt < _timings.ResendEvery / 4) return;
        _isEnding = isDone;
        Send(plan, now);
    }

    private void Send(OwnershipPlan plan, MonotonicTime now)
    {
        _nextAttempt = plan.Attempt;
        _outstanding = plan;
        _promisedSites.UnionWith(plan.HeartbeatSites);
        _outstandingRequest = ++_nextRequest;
        _renewedAt = now;
        _isUrgent = false;
        _output.Add(new CommitOwnership(_outstandingRequest, plan.Transaction));
        // From now on the transaction may be applied, so the set it would record is required too.
        foreach (var group in plan.Groups.Keys)
            if (_holders.TryGetValue(group, out var holder)) holder.OnSet(_view.Group(group).Record.InSync, DoubtsAbout(group), now);
    }

    /// <summary>Like any challenger, a new run waits until the previous run's session has been idle long enough.</summary>
    private bool MayStart(MonotonicTime now)
    {
        if (_view.ListedAt == MonotonicTime.Never) return false;
        var seen = _view.Session(_self.Site, _self.Silo);
        return seen is null || seen.Record.IsTombstone || seen.Record.Nonce == _self.Nonce || seen.IsExpired(now, _timings);
    }

    private void PlanHeldGroups(OwnershipPlan plan, MonotonicTime now)
    {
        foreach (var (group, holder) in _holders)
        {
            if (!plan.HasRoom) return;
            var (record, revision) = _view.Group(group);
            if (record.Holder != _self || record.Epoch != holder.Epoch) continue;
            if (_handOvers.TryGetValue(group, out var target) && holder.IsDrained)
            {
                PlanHandOver(plan, group, target, now);
            }
            else if (holder.WantedSet(now) is { } wanted)
            {
                plan.ChangeGroup(group, revision, record.With(wanted));
            }
            else if (HasOutdatedHome(record, now) && !IsInDoubt(group))
            {
                plan.ChangeGroup(group, revision, record with { HomeSite = HomeSite });
            }
        }
    }

    private void PlanClaims(OwnershipPlan plan, MonotonicTime now)
    {
        foreach (var group in _view.Groups)
        {
            if (!plan.HasRoom) return;
            var (record, revision) = _view.Group(group);
            if (_diverged.Contains(group) || (!_holders.ContainsKey(group) && !MayRelease(group, now))) continue;
            if (_holders.ContainsKey(group) || plan.Groups.ContainsKey(group) || IsInDoubt(group) || !_stores.CanServe(record))
            {
                AbandonIfStoreIsLost(plan, group, record, revision);
                continue;
            }

            if (ClaimOf(group, record, now) is not { } claim || !KnowsFencesFor(revision)) continue;
            if (claim.Session is { } session)
            {
                if (claim.EndsSession) plan.EndSession(session);
                else plan.ExpectSession(session);
            }

            var taken = record.Holder is { } previous && previous.Site != _self.Site
                ? record.With(Survivors(record, previous.Site, now)) : record;
            plan.ChangeGroup(group, revision, UnderAffinity(plan, taken) with { Epoch = record.Epoch.Next, Holder = _self });
        }
    }

    /// <summary>
    /// The set after a takeover from another site. From a dead site nothing can be taken for granted: its store returns only by a join. A
    /// third store has every acknowledged write as before, and stays unless writes would have to wait for its silence.
    /// </summary>
    private InSyncMember[] Survivors(GroupRecord record, SiteId lost, MonotonicTime now) =>
        [.. record.InSync.Where(m => m.Site == _self.Site || (m.Site != lost && LiveSilos(m.Site, record, now).Any()))];

    /// <summary>
    /// Removes the session of a long-gone silo, or an old note, one per renewal. If that silo wakes up, its revision check fails and it
    /// ends. Only one silo does this: the others would just lose a renewal to the conflict.
    /// </summary>
    /// <remarks>A site's newest session stays: it is all that is known of the silos of a site that is down.</remarks>
    private void PlanRemoval(OwnershipPlan plan, MonotonicTime now)
    {
        if (_timings.ForgetSilosAfter == TimeSpan.Zero || !plan.HasRoom) return;
        var gone = _view.Sessions
            .Where(s => s.Key != _sessionKey && now - s.SeenAt >= _timings.ForgetSilosAfter && !IsNewestOfSite(s) && !IsNamed(s))
            .MinBy(s => s.Key, StringComparer.Ordinal);
        if ((gone is null ? _view.SurplusNote : (gone.Key, gone.Revision)) is not var (key, revision)
            || _view.Sessions.Any(s => s.IsLive(now, _timings) && string.CompareOrdinal(s.Key, _sessionKey) < 0)) return;
        plan.Remove(key, revision);
    }

    private bool IsNewestOfSite(SeenSession session) =>
        !_view.Sessions.Any(other => other.Site == session.Site && other.Revision.CompareTo(session.Revision) > 0);

    /// <summary>Whether a group names any run of the silo: its session is the proof that the group may be taken over.</summary>
    private bool IsNamed(SeenSession session) =>
        _view.Groups.Any(
            group => _view.Group(group).Record.Holder is { } holder && holder.Site == session.Site && holder.Silo == session.Silo);

    /// <summary>
    /// Releases a group recorded here whose in-sync store is gone, for any other site that has everything. The record may instead name a
    /// new store incarnation that this silo has not heard of yet: only a store answer obtained after the record was seen tells the two
    /// apart.
    /// </summary>
    private void AbandonIfStoreIsLost(OwnershipPlan plan, GroupId group, GroupRecord record, ArbiterRevision revision)
    {
        if (record.Holder != _self || _holders.ContainsKey(group) || plan.Groups.ContainsKey(group) || IsInDoubt(group)) return;
        if (_stores.Fails(record))
        {
            // The next holder does not wait for this silo's lease, so the epoch must stay closed even if the store answers now (S20).
            _opened[group] = record.Epoch;
            // The set stays: other silos of the site may reach that store.
            plan.ChangeGroup(group, revision, record with { Epoch = record.Epoch.Next, Holder = null });
            return;
        }

        if (_stores.WrittenAtFor(record) <= _view.SeenAt(group)) return;
        InSyncMember[] others = [.. record.InSync.Where(m => m.Site != _self.Site)];
        if (others.Length > 0) plan.ChangeGroup(group, revision, record.With(others) with { Epoch = record.Epoch.Next, Holder = null });
    }

    private bool IsInDoubt(GroupId group) => _doubts.About(group).Any();

    private Claim? ClaimOf(GroupId group, GroupRecord record, MonotonicTime now)
    {
        var claim = Judge(group, record, now);
        if (claim is null)
        {
            _claimableSince.Remove(group);
            return null;
        }

        if (record.Holder == _self) return claim; // its own, under an epoch that is spent
        if (!_claimableSince.TryGetValue(group, out var since) || since.Epoch != record.Epoch)
            _claimableSince[group] = since = (record.Epoch, now);
        return now - since.At >= Patience(group, record, now) ? claim : null;
    }

    private Claim? Judge(GroupId group, GroupRecord record, MonotonicTime now)
    {
        if (record.Holder == _self) return new(null, false);
        if (LeavesToOthers(record)) return null;
        if (record.Holder is not { } holder) return new(null, false);
        if (!MayTakeFrom(holder.Site)) return null;
        if (_view.Session(holder.Site, holder.Silo) is not { } session) return null;
        if (session.Record.Nonce != holder.Nonce || session.Record.IsTombstone) return new(session, false);
        return session.IsExpired(now, _timings) && !IsLiveOrStalled(HolderSession(group)!, now) ? new(session, true) : null;
    }

    /// <summary>Operators may have reserved the right to declare a site lost.</summary>
    private bool MayTakeFrom(SiteId site) => site == _self.Site || _view.TakeOvers.Allows(site);

    /// <summary>
    /// Staggers takeovers and prefers the holder's site (S7): its silos go one step apart, in an order each can compute. Those of all other
    /// sites share one such order, and wait a grace period while any silo there seems live.
    /// </summary>
    private TimeSpan Patience(GroupId group, GroupRecord record, MonotonicTime now)
    {
        var home = record.Holder?.Site ?? HomeSite ?? record.PreferredSite;
        var rivals = home == _self.Site ? [home] : record.InSync.Select(m => m.Site).Where(site => site != home);
        var rank = rivals.SelectMany(site => LiveSilos(site, record, now))
            .OrderBy(s => s.Record.IsStarting && record.Holder is not null)
            .ThenBy(s => Weight(group, s.Silo)).ThenBy(s => s.Silo, StringComparer.Ordinal)
            .TakeWhile(s => s.Silo != _self.Silo).Count();
        // A group that was never held waits for its preferred site, which is also starting, perhaps a moment later.
        var isForeign = home != _self.Site && (record.Epoch == default || LiveSilos(home, record, now).Any());
        var isStarting = record.Epoch == default && _view.Sessions.All(s => s.Site != home || s.IsLive(now, _timings));
        return (rank * _timings.ResendEvery) + (isForeign ? _timings.SiteGrace + (isStarting ? StartGrace : default) : default);
    }

    private IEnumerable<SeenSession> LiveSilos(SiteId site, GroupRecord record, MonotonicTime now) =>
        _view.Sessions.Where(s => s.Site == site && s.IsLive(now, _timings) && s.Reaches(record));

    /// <summary>Rendezvous hashing: every silo computes the same order, and one that comes or goes moves only its own share.</summary>
    internal static ulong Weight(GroupId group, string silo)
    {
        Span<byte> hash = stackalloc byte[32];
        SHA256.HashData(Encoding.UTF8.GetBytes($"{group.Value}/{silo}"), hash);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash);
    }

    /// <summary>Why a group may be taken.</summary>
    /// <param name="Session">The session the transaction depends on; null when there is no holder, or it is this silo.</param>
    /// <param name="EndsSession">Whether the transaction has to end it.</param>
    private sealed record Claim(SeenSession? Session, bool EndsSession);
}
