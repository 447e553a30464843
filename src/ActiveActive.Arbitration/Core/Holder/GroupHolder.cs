using System.ComponentModel;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// One silo incarnation's hold on one group for one epoch: recovers the log, assigns positions, replicates, decides what is committed,
/// detects a silent peer, and rejoins a returning store. Pure: time and answers come in, requests go out through <see cref="TakeOutput"/>.
/// </summary>
/// <remarks>
/// <para>Life cycle: fencing → recovering → serving → (draining) → closed; once closed it stays closed.</para>
/// <para>The silo's state machine supplies the arbiter's view: the recorded set, and the sets of transactions with unknown outcome.
/// Committed means confirmed by the union of all of them (S2). Not thread-safe.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class GroupHolder
{
    private readonly LeaseTimings _timings;
    private readonly AppendLimits _limits;
    private readonly SiteId _ownSite;
    private readonly Dictionary<SiteId, HolderMember> _members;
    private readonly List<LogEntry> _kept = []; // places _base + 1 to Last: what some store may still need
    private readonly List<HolderOutput> _output = [];
    private IReadOnlyList<InSyncMember> _recorded;
    private IReadOnlyList<IReadOnlyList<InSyncMember>> _doubts = [];
    private volatile InSyncMember[] _required;
    private long _base;
    private long _recovered;
    private long _found;
    private Epoch _recoveredEpoch;
    private long _nextRequest;
    private MonotonicTime _fencedAt;
    private MonotonicTime _tickedAt;
    private bool _isDeposed;

    /// <summary>Starts holding; the first output fences the local store.</summary>
    /// <param name="group">The group.</param>
    /// <param name="epoch">The epoch the arbiter recorded for this holder, never used by it before.</param>
    /// <param name="nonce">The silo incarnation's nonce.</param>
    /// <param name="ownSite">Its site; must be in the set.</param>
    /// <param name="sites">All sites that have a store.</param>
    /// <param name="recorded">The recorded set.</param>
    /// <param name="timings">Durations.</param>
    /// <param name="now">The present.</param>
    /// <param name="limits">How much one request carries; null for the defaults.</param>
    public GroupHolder(
        GroupId group,
        Epoch epoch,
        string nonce,
        SiteId ownSite,
        IEnumerable<SiteId> sites,
        IReadOnlyList<InSyncMember> recorded,
        LeaseTimings timings,
        MonotonicTime now,
        AppendLimits? limits = null)
    {
        (Group, Epoch, Nonce, _ownSite, _recorded, _timings, _limits) =
            (group, epoch, nonce, ownSite, recorded, timings, limits ?? AppendLimits.Default);
        Belonging = [.. sites];
        _members = Belonging.Union(recorded.Select(m => m.Site)).ToDictionary(s => s, s => new HolderMember(s));
        foreach (var member in recorded) _members[member.Site].Incarnation = member.StoreIncarnation;
        _required = [.. recorded];
        _tickedAt = now;
        SendFence(now);
    }

    /// <summary>The group.</summary>
    public GroupId Group { get; }

    /// <summary>The epoch; with <see cref="Nonce"/>, also the fencing token for external systems.</summary>
    public Epoch Epoch { get; }

    /// <summary>The nonce.</summary>
    public string Nonce { get; }

    /// <summary>The local store's incarnation in the set; constant for the whole hold.</summary>
    public string OwnStoreIncarnation => _members[_ownSite].Incarnation;

    /// <summary>
    /// The sites whose stores belong in the set, out of those given at the start. Any other, removed or unknown here, leaves it as a silent
    /// one does; the holder's own stays.
    /// </summary>
    internal IReadOnlyList<SiteId> Belonging { get; set; }

    /// <summary>Its phase.</summary>
    public HolderPhase Phase { get; private set; }

    /// <summary>Why it closed.</summary>
    public CloseReason Closed { get; private set; }

    /// <summary>Everything up to here is confirmed by every required store.</summary>
    public long Committed { get; private set; }

    /// <summary>The last position assigned.</summary>
    public long Last => _base + _kept.Count;

    /// <summary>True when nothing in flight could still be committed.</summary>
    public bool IsDrained => Phase == HolderPhase.Draining && Committed == Last && _doubts.Count == 0 && !_owesRelease;

    /// <summary>
    /// The position that every required store knows is committed. Logs may be trimmed up to here, because the next holder starts after it.
    /// While a store receives a copy, it is capped at what that store has received: the copied states include the trimmed entries, and must
    /// not be ahead of its log.
    /// </summary>
    public long Trimmable
    {
        get
        {
            var place = LeastOfRequired(static member => member.KnowsCommitted);
            foreach (var member in _members.Values)
                if (member.Stage == JoinStage.Copying && member.Confirmed < place) place = member.Confirmed;
            return Math.Min(place, TrimmableBeforeHeartbeats);
        }
    }

    /// <summary>Reports that the grains' states are durable at a store up to a position, so its log may be trimmed that far.</summary>
    /// <param name="site">Whose store; one of the set.</param>
    /// <param name="upTo">The position.</param>
    public void OnCheckpointed(SiteId site, long upTo)
    {
        if (Phase is HolderPhase.Fencing or HolderPhase.Closed || IsSuspended) return;
        if (!IsSentTo(_members[site]) || _members[site].Stage != JoinStage.None) return;
        Send(_members[site], new StoreRequest(++_nextRequest, StoreRequestKind.Trim, Epoch, Nonce)
        {
            StoreIncarnation = _members[site].Incarnation,
            Trim = Math.Min(upTo, Trimmable),
        });
    }

    /// <summary>
    /// The sites whose stores must confirm before anything is acknowledged: the recorded set and every set in doubt (S2).
    /// </summary>
    public IReadOnlyCollection<InSyncMember> Required => _required;

    /// <summary>Takes the pending outputs, in order.</summary>
    public IReadOnlyList<HolderOutput> TakeOutput()
    {
        HolderOutput[] output = [.. _output];
        _output.Clear();
        return output;
    }

    /// <summary>Adds an operation to the log.</summary>
    /// <returns>Its position; null if the group is not served here, in which case the operation is known not applied.</returns>
    public long? Submit(OperationId operation, ReadOnlyMemory<byte> body, MonotonicTime now)
    {
        if (Phase != HolderPhase.Serving) return null;
        _kept.Add(new LogEntry(Epoch, Last + 1, operation, body));
        Pump(now);
        return Last;
    }

    /// <summary>Lets time pass: resends, notices silence, begins joins.</summary>
    /// <param name="now">The present.</param>
    /// <param name="mayBeginCopy">Whether it may start rejoining a store now.</param>
    public void Tick(MonotonicTime now, bool mayBeginCopy = true)
    {
        if (Phase == HolderPhase.Closed) return;
        FollowLease(now);
        ExcuseAbsence(now);
        TickHeartbeats(now);
        if (IsSuspended) AskForFence(now);
        if (IsMuted) return;
        if (Phase == HolderPhase.Fencing)
        {
            if (now - _fencedAt >= _timings.ResendEvery) SendFence(now);
            return;
        }

        foreach (var member in _members.Values)
        {
            if (member.UnderWay > 0 && now - member.QuietSince >= member.ResendAfter(_timings)) member.Repeat();
            Remind(member, now);
            if (member.Stage != JoinStage.None && !IsInDoubt(member) && (HasStalled(member, now) || !Belonging.Contains(member.Site)))
                member.Leave(now, _timings.RejoinEvery, _nextRequest);
        }

        if (now >= _pause?.Until) _pause = _pause.Value with { IsOver = true };
        Advance(); // a store that commits waited for may have been given up
        if (mayBeginCopy && !IsSuspended) BeginJoins(now);
        Pump(now);
    }

    /// <summary>A store that has an append of this holder in hand has written for another: it is busy, not silent.</summary>
    internal void OnStoreBusy(SiteId site, MonotonicTime at) => _members[site].OnBusy(at, _timings.BusyPatience - _timings.PeerSilence);

    /// <summary>Takes a store's answer.</summary>
    /// <param name="site">Whose store.</param>
    /// <param name="request">The request it answers; any earlier one is as good.</param>
    /// <param name="reply">The answer.</param>
    /// <param name="now">The present.</param>
    public void OnReply(SiteId site, StoreRequest request, LogReply reply, MonotonicTime now)
    {
        if (Phase == HolderPhase.Closed) return;
        FollowLease(now);
        var member = _members[site];
        if (reply.Status is LogStatus.LowerEpoch or LogStatus.OtherNonce)
        {
            // A joiner recruited by another holder answers the same, and that holder's epoch is later: this one is deposed anyway.
            _isDeposed = true;
            // A handover's successor may be faster than the arbiter's answer, which alone says where waiting calls go (S12).
            if (Phase != HolderPhase.Draining || Committed < Last || IsSuspended) Close(CloseReason.Fenced);
            return;
        }

        if (reply.Status == LogStatus.Diverged)
        {
            Close(CloseReason.Diverged);
            return;
        }

        switch (request.Kind)
        {
            case StoreRequestKind.Fence:
                OnFenced(reply, now);
                break;
            case StoreRequestKind.Append:
                OnAppended(member, request, reply, now);
                break;
            case StoreRequestKind.BeginJoin:
                OnJoinBegun(member, request, reply, now);
                break;
            case StoreRequestKind.Trim:
                if (reply.Status == LogStatus.Accepted) member.Trimmed = Math.Max(member.Trimmed, reply.Confirmed);
                break;
            default:
                OnInstalled(member, request, reply, now);
                break;
        }

        // The answer may have confirmed a heartbeat.
        FollowLease(now);
        Advance();
        Pump(now);
    }

    /// <summary>Reports the recorded set, and the sets of sent transactions whose outcome is unknown.</summary>
    public void OnSet(IReadOnlyList<InSyncMember> recorded, IReadOnlyList<IReadOnlyList<InSyncMember>> doubts, MonotonicTime now)
    {
        if (Phase == HolderPhase.Closed) return;
        FollowLease(now);
        (_recorded, _doubts) = (recorded, doubts);
        _required = [.. doubts.Append(recorded).SelectMany(s => s).Distinct()];
        if (doubts.Count == 0)
            foreach (var member in _members.Values)
            {
                var isRecorded = recorded.Any(r => r.Site == member.Site && r.StoreIncarnation == member.Incarnation);
                if (isRecorded) member.OnRecorded();
                else if (member.Stage == JoinStage.None && member.Incarnation.Length > 0)
                    member.Leave(now, _timings.RejoinEvery, _nextRequest);
            }

        if (Phase != HolderPhase.Fencing) Advance();
        Pump(now);
    }

    /// <summary>
    /// The set this holder wants recorded, evaluated just as the transaction is sent; null if the recorded one is right. Removes a silent
    /// peer; adds a store that has everything acknowledged so far and keeps receiving.
    /// </summary>
    public IReadOnlyList<InSyncMember>? WantedSet(MonotonicTime now)
    {
        if (Phase is HolderPhase.Fencing or HolderPhase.Closed || IsSuspended) return null;
        var silent = _recorded.Where(m => m.Site != _ownSite && IsGone(m, now)).ToArray();
        if (silent.Length > 0) return [.. _recorded.Except(silent)];
        if (_doubts.Count > 0 || Phase != HolderPhase.Serving) return null;
        var joined = _members.Values.FirstOrDefault(m => m.Stage == JoinStage.Joined && IsComplete(m) && Belonging.Contains(m.Site));
        return joined is null ? null : [.. _recorded, new InSyncMember(joined.Site, joined.Incarnation)];
    }

    /// <summary>Stops accepting operations, for a handover once <see cref="IsDrained"/>.</summary>
    public void Drain()
    {
        if (Phase == HolderPhase.Serving) Phase = HolderPhase.Draining;
    }

    /// <summary>Resumes serving if the handover did not happen, unless it was fenced meanwhile.</summary>
    public void Resume()
    {
        if (_isDeposed) Close(CloseReason.Fenced);
        else if (Phase == HolderPhase.Draining) Phase = HolderPhase.Serving;
    }

    /// <summary>Ends the hold: operations in flight have an unknown outcome, and reads stop.</summary>
    public void Close(CloseReason reason)
    {
        if (Phase == HolderPhase.Closed) return;
        (Phase, Closed) = (HolderPhase.Closed, reason);
        _output.Clear();
        _output.Add(new HolderClosed(reason));
    }

    private void OnFenced(LogReply reply, MonotonicTime now)
    {
        if (Phase != HolderPhase.Fencing) return;
        if (reply.Status != LogStatus.Accepted)
        {
            Close(CloseReason.OwnStoreLost);
            return;
        }

        Phase = HolderPhase.Recovering;
        var log = reply.Log ?? throw new InvalidOperationException("an accepted fence returns the log.");
        (_base, _recovered, Committed) = (log.Committed, log.Committed, log.Committed);
        _recoveredEpoch = log.CommittedEpoch;
        // The rest may or may not have been acknowledged: it is committed again, under this epoch, before anything is served.
        _kept.AddRange(log.Entries.Where(e => e.Sequence > log.Committed).Select(e => e with { Epoch = Epoch }));
        _found = Last;
        InheritHeartbeats(log, now);
        foreach (var member in _members.Values) member.Confirmed = Committed;
        _output.Add(new HolderRecovered(log));
        Advance();
        Pump(now);
    }

    private void OnAppended(HolderMember member, StoreRequest request, LogReply reply, MonotonicTime now)
    {
        // Stale reply: its request went to an earlier store incarnation, or predates the store's removal, so it says nothing now.
        if (request.StoreIncarnation != member.Incarnation || request.Id <= member.VoidUpTo) return;
        if (reply.Status == LogStatus.Accepted)
        {
            if (member.Stage != JoinStage.Copying && request.Id > member.WatermarkVoidUpTo)
                member.KnowsCommitted = Math.Max(member.KnowsCommitted, reply.Committed);
            if (member.Stage == JoinStage.None) member.KnowsTrimmable = Math.Max(member.KnowsTrimmable, request.Trim);
            member.Confirm(reply.Confirmed, now);
            return;
        }

        if (reply.Status != LogStatus.Gap || !member.IsExplained(request)) Fail(member, now);
    }

    /// <summary>Has every acknowledged write, identical to the local store.</summary>
    private bool IsComplete(HolderMember member) => member.Confirmed >= Committed;

    private bool IsInDoubt(HolderMember member) => _doubts.Any(d => d.Any(m => m.Site == member.Site));

    private bool IsGone(InSyncMember recorded, MonotonicTime now)
    {
        var member = _members[recorded.Site];
        return member.Incarnation != recorded.StoreIncarnation || !Belonging.Contains(member.Site)
            || (member.WaitingSince is { } since && now - since >= _timings.PeerSilence
                && now - _tickedAt <= _timings.ResendEvery); // else this silo was away itself
    }

    private bool IsSentTo(HolderMember member) =>
        Requires(member.Site, member.Incarnation) || member.Stage is JoinStage.Copying or JoinStage.Joined;

    /// <summary>The minimum over all required stores; 0 if one is a different incarnation than the one being written to.</summary>
    private long LeastOfRequired(Func<HolderMember, long> place)
    {
        var least = long.MaxValue;
        foreach (var required in _required)
            least = Math.Min(
                least, _members[required.Site] is { } member && member.Incarnation == required.StoreIncarnation ? place(member) : 0);
        return least;
    }

    private Epoch EpochAt(long place) => place > _recovered ? Epoch : _recoveredEpoch;

    /// <summary>A store rejected a request that it must accept.</summary>
    private void Fail(HolderMember member, MonotonicTime now)
    {
        if (member.Site == _ownSite) Close(CloseReason.OwnStoreLost);
        else if (member.Stage != JoinStage.None) member.Leave(now, _timings.RejoinEvery, _nextRequest);
        else member.WaitingSince = now - _timings.PeerSilence; // it has not been silent, but it is as good as gone
    }

    private void Advance()
    {
        if (Phase is HolderPhase.Fencing or HolderPhase.Closed || IsSuspended) return;
        var reach = LeastOfRequired(static member => member.Confirmed);
        foreach (var member in _members.Values)
            if (member.IsAwaited && member.Confirmed < reach) reach = member.Confirmed;
        if (_pause is { IsOver: false } pause && pause.Place < reach) reach = pause.Place;
        if (reach > Committed)
        {
            var committed = _kept.GetRange((int)(Committed - _base), (int)(reach - Committed));
            Committed = reach;
            _output.Add(new HolderCommitted(committed));
        }

        // All recovered entries precede all submitted ones, and nothing is submitted before the phase changes.
        if (Phase == HolderPhase.Recovering && Committed == Last && _predecessorUntil is null)
        {
            Phase = HolderPhase.Serving;
            _output.Add(new HolderServing());
        }
    }
}
