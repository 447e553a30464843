using System.ComponentModel;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// One silo incarnation's part in ownership: its session and lease, the groups it holds, the sessions it watches, and what it wants changed
/// at the arbiter. Pure: time, answers and facts come in, requests go out through <see cref="TakeOutput"/>.
/// </summary>
/// <remarks>
/// <para>At most one transaction is in flight, and each renews the session. A transaction of unknown outcome stays in doubt until a later
/// one of this silo is applied, or a read shows which one was; meanwhile its holders require the union of all possibly recorded
/// sets.</para>
/// <para>The lease counts from when an applied transaction was sent, never from its answer (S4). Not thread-safe.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class SiloOwnership
{
    /// <summary>
    /// A hinted listing waits this multiple of the last one's duration: the slower the arbiter, the fewer requests it gets.
    /// </summary>
    private const int HintedPauses = 8;

    private readonly SiloIncarnation _self;
    private readonly LeaseTimings _timings;
    private readonly AppendLimits _limits;
    private readonly IReadOnlyList<SiteId> _sites;
    private readonly string _sessionKey;
    private readonly OwnershipView _view = new();
    private readonly OwnStores _stores;
    private readonly Dictionary<GroupId, GroupHolder> _holders = [];
    private readonly Dictionary<GroupId, Epoch> _opened = [];
    private readonly HashSet<GroupId> _diverged = [];
    private readonly PlansInDoubt _doubts = new();
    private readonly List<OwnershipOutput> _output = [];

    private MonotonicTime _probedAt = MonotonicTime.Never;
    private ArbiterRevision _session;
    private bool _hasSession;
    private MonotonicTime _deadline = MonotonicTime.Never;
    private OwnershipPlan? _outstanding;
    private long _outstandingRequest;
    private long _reading;
    private MonotonicTime _readAt = MonotonicTime.Never;
    private TimeSpan _readTook;
    private bool _isHinted;
    private MonotonicTime _renewedAt = MonotonicTime.Never;
    private bool _isUrgent;
    private long _nextRequest;
    private long _nextAttempt;

    /// <summary>The configured sites that are on the arbiter's list: their stores belong in every set.</summary>
    private SiteId[] _members;

    /// <summary>A silo that has just started: no session, no groups.</summary>
    /// <param name="self">This run of the silo.</param>
    /// <param name="sites">All sites with a store, including this one.</param>
    /// <param name="timings">Validated durations, the same at every silo.</param>
    /// <param name="limits">How much one request of a holder carries; null for the defaults.</param>
    public SiloOwnership(SiloIncarnation self, IReadOnlyList<SiteId> sites, LeaseTimings timings, AppendLimits? limits = null)
    {
        timings.Validate();
        (_self, _sites, _timings, _limits) = (self, sites, timings, limits ?? AppendLimits.Default);
        _sessionKey = OwnershipKeys.Session(self.Site, self.Silo);
        _stores = new(self.Site, timings);
        _logs = new(timings);
        _members = [.. sites];
    }

    /// <summary>Who this is.</summary>
    public SiloIncarnation Self => _self;

    /// <summary>True once the session was ended: nothing happens here any more.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>
    /// Until when its session lets this silo read and acknowledge, on its own clock. Ask before every read, at the instant of the read.
    /// </summary>
    public MonotonicTime LeaseDeadline => _deadline;

    /// <summary>The groups held, in whatever phase.</summary>
    public IReadOnlyDictionary<GroupId, GroupHolder> Holders => _holders;

    /// <summary>Whether the group may be read and written here at this instant.</summary>
    public bool Serves(GroupId group, MonotonicTime now) =>
        _holders.TryGetValue(group, out var holder) && holder.Phase == HolderPhase.Serving && now < LeaseOf(holder);

    /// <summary>What this silo knows of a group, for redirects; null when it knows nothing.</summary>
    public GroupRecord? RecordOf(GroupId group) => _view.Find(group);

    /// <summary>The last forced take-over of a group, and the epoch it led to; null when there was none.</summary>
    public (Epoch Epoch, ForcedTakeOverNote Note)? NoteOf(GroupId group) => _view.NoteOf(group);

    /// <summary>Every group recorded, by number.</summary>
    public IEnumerable<GroupId> Groups => _view.Groups;

    /// <summary>When the arbiter's last listing was answered.</summary>
    public MonotonicTime HeardAt => _view.ListedAt;

    /// <summary>Where a call for a group should go, as far as this silo knows.</summary>
    public GroupLocation Locate(GroupId group, MonotonicTime now)
    {
        if (_holders.TryGetValue(group, out var holder) && holder.Phase != HolderPhase.Closed && HasOrExpectsLease(group, now))
            return new(GroupWhereabouts.Here, _self, holder.Epoch);
        // A silo that has not heard from the arbiter for a whole lease cannot know who holds one.
        if (now - _view.ListedAt >= _timings.ChallengerSpan && !HasOrExpectsLease(group, now))
            return new(GroupWhereabouts.ArbiterSilent, null, default);
        if (_view.Find(group) is not { } record) return new(GroupWhereabouts.NotCreated, null, default);
        return record.Holder is { } other && other != _self && HolderSession(group) is { } session && IsLiveOrStalled(session, now)
            ? new(GroupWhereabouts.Elsewhere, other, record.Epoch)
            : new(GroupWhereabouts.Nobody, null, record.Epoch);
    }

    /// <summary>Whether a silo incarnation's session was seen to renew within its lease.</summary>
    public bool IsLive(SiloIncarnation silo, MonotonicTime now) => SessionOf(silo)?.IsLive(now, _timings) == true;

    /// <summary>When the session of a group's recorded holder was first seen to be over; null if it is not.</summary>
    internal MonotonicTime? HolderEndedAt(GroupId group) =>
        _view.Find(group)?.Holder is not { } holder || _view.Session(holder.Site, holder.Silo) is not { } session ? null
        : session.Record.IsTombstone ? session.SeenAt
        : session.Record.Nonce != holder.Nonce ? session.FirstSeenAt : null;

    /// <summary>Sites with a known silo; with <paramref name="now"/>, only those with a silo live at that time.</summary>
    internal IReadOnlyList<SiteId> SitesWithSilos(MonotonicTime? now = null) =>
        [.. _view.Sessions.Where(s => now is not { } at || Runs(s, at)).Select(s => s.Site).Distinct().Order()];

    /// <summary>Whether groups are taken over from other sites.</summary>
    internal TakeOverRule TakeOvers => _view.TakeOvers;

    /// <summary>Takes what is to be done, in order.</summary>
    public IReadOnlyList<OwnershipOutput> TakeOutput()
    {
        OwnershipOutput[] output = [.. _output];
        _output.Clear();
        return output;
    }

    /// <summary>A durable local store write succeeded.</summary>
    /// <param name="incarnation">The store incarnation that accepted it.</param>
    /// <param name="sentAt">When it was sent; older results are stale.</param>
    /// <remarks>A hold ends when its store's incarnation changes, even with no write to notice it: no state could be loaded from that
    /// store. It also ends when only other stores of the site have answered for long.</remarks>
    public void OnStoreWritten(string incarnation, MonotonicTime sentAt)
    {
        if (!_stores.OnWritten(incarnation, sentAt)) return;
        foreach (var holder in _holders.Values)
        {
            var store = StoreNumbers.Of(holder.OwnStoreIncarnation);
            if (store == StoreNumbers.Of(incarnation) ? holder.OwnStoreIncarnation != incarnation : _stores.Fails(store))
                holder.Close(CloseReason.OwnStoreLost);
        }

        ForgetClosed();
    }

    /// <summary>
    /// Requests a listing soon: the arbiter changed, or a caller needs fresh data. However many hints arrive, only one listing is in
    /// flight.
    /// </summary>
    public void OnHint() => _isHinted = true;

    /// <summary>Lets time pass.</summary>
    public void Tick(MonotonicTime now)
    {
        if (HasEnded) return;
        TickFailsafe(now);
        TickHolders(now);
        TickRosters(now);
        ForgetClosed();
        NoteReadiness(now);
        Probe(now);
        Read(now);
        if (_isLeaving) GiveAway(now);
        Rebalance(now);
        Propose(now);
    }

    /// <summary>
    /// A returning store gets a few groups at a time: copying all at once would starve writers of link and store capacity.
    /// </summary>
    private void TickHolders(MonotonicTime now)
    {
        var copies = 0;
        foreach (var holder in _holders.Values)
            if (holder.IsCopying) copies++;
        foreach (var holder in _holders.Values)
        {
            var wasCopying = holder.IsCopying;
            holder.Tick(now, mayBeginCopy: copies < _limits.MaxCopies);
            if (!wasCopying && holder.IsCopying) copies++;
        }
    }

    /// <summary>Takes the answer of a <see cref="ReadOwnership"/>.</summary>
    public void OnRead(long request, ArbiterRead read, MonotonicTime now)
    {
        if (HasEnded || request != _reading) return;
        _reading = 0;
        // A failed read does not predict the next one's duration, and an election must not be disturbed.
        _readTook = read.IsAvailable ? now - _readAt : _timings.ArbiterTimeout;
        if (!read.IsAvailable) return;
        _view.OnListing(read.Entries, read.Revision, now);
        _hasListedSinceLeaving |= _leavingAt?.CompareTo(read.Revision) <= 0;
        _members = [.. _sites.Where(IsMember)];
        foreach (var holder in _holders.Values) holder.Belonging = _members;
        ResolveSession();
        Reconcile(now);
        Propose(now);
    }

    /// <summary>Takes the outcome of a <see cref="CommitOwnership"/>.</summary>
    public void OnCommit(long request, ArbiterCommit commit, MonotonicTime now)
    {
        if (HasEnded || request != _outstandingRequest || _outstanding is not { } plan) return;
        _outstanding = null;
        if (commit.Status is ArbiterCommitStatus.Unknown or ArbiterCommitStatus.Unavailable) _failedAt = plan.SentAt;
        switch (commit.Status)
        {
            case ArbiterCommitStatus.Committed:
                OnApplied(plan, commit.Revision);
                break;
            case ArbiterCommitStatus.Conflict:
                if (HasForgotten(commit.Current))
                {
                    End(CloseReason.ArbiterForgot);
                    return;
                }

                foreach (var entry in commit.Current) _view.OnEntry(entry, now);
                ResolveSession();
                _isUrgent = !HasEnded;
                break;
            case ArbiterCommitStatus.Unknown:
                _doubts.Add(plan);
                OnHint();
                break;
        }

        Reconcile(now);
        Propose(now);
    }

    private void OnApplied(OwnershipPlan plan, ArbiterRevision revision)
    {
        // All other in-doubt transactions compare an outdated session revision, so they can never be applied.
        _doubts.Clear();
        if (_hasSession && plan.SentAt >= _deadline) _watchingSince = plan.SentAt;
        _promisedSites.IntersectWith(plan.HeartbeatSites);
        _session = revision;
        _hasSession = true;
        var deadline = plan.SentAt + _timings.HolderSpan;
        if (deadline > _deadline) _deadline = deadline;
        foreach (var holder in _holders.Values) holder.LeaseDeadline = _deadline;
        foreach (var (group, record) in plan.Groups) _view.OnOwnWrite(group, record, revision, plan.SentAt);
        if (plan.Affinity is { } rule) _view.OnEntry(new(OwnershipKeys.Affinity, rule, revision), plan.SentAt);
        if (plan.SaysLeaving && HasSubleases && _leavingAt is null) (_leavingAt, _isHinted) = (revision, true);
        if (plan.EndsSession) End(CloseReason.HandedOver);
    }

    /// <summary>
    /// Whether the arbiter has lost acknowledged writes to this session, e.g. after a restore. This silo's view is then useless and every
    /// later transaction would be refused; a new incarnation starts afresh.
    /// </summary>
    private bool HasForgotten(IEnumerable<ArbiterEntry> found) =>
        _hasSession && found.Any(e => e.Key == _sessionKey && e.Revision.CompareTo(_session) < 0);

    /// <summary>Compares this silo's session in an answer with what the silo has sent.</summary>
    private void ResolveSession()
    {
        // Ignore anything older than our last write: a listing in flight when this session began shows the state before it.
        if (_view.Session(_self.Site, _self.Silo) is not { } seen || seen.Revision.CompareTo(_session) <= 0) return;
        if (seen.Record.Nonce != _self.Nonce || seen.Record.IsTombstone)
        {
            // Before the first transaction is applied the key may be an earlier run's; afterwards it means that a challenger was here.
            if (_hasSession) End(CloseReason.SessionEnded);
            return;
        }

        var applied = _outstanding?.Attempt == seen.Record.Renewals ? _outstanding : _doubts.Find(seen.Record.Renewals);
        if (applied is null)
        {
            // Not one of this silo's still applicable transactions: the arbiter has lost data, or someone else uses the nonce.
            End(CloseReason.SessionEnded);
            return;
        }

        if (applied == _outstanding) _outstanding = null;
        OnApplied(applied, seen.Revision);
    }

    /// <summary>Brings the holders in line with what is known of the records.</summary>
    private void Reconcile(MonotonicTime now)
    {
        EndUnderOtherAffinity();
        if (HasEnded) return;
        foreach (var group in _view.Groups)
        {
            var (record, _) = _view.Group(group);
            var isOurs = record.Holder == _self;
            if (_holders.TryGetValue(group, out var holder))
            {
                if (!isOurs || record.Epoch != holder.Epoch)
                    holder.Close(IsHandedOver(group, record) ? CloseReason.HandedOver : CloseReason.Superseded);
                else holder.OnSet(record.InSync, DoubtsAbout(group), now);
            }

            // An epoch is opened once. A failed hold continues under a new one: the positions sent under the old are unknown.
            if (isOurs && !_isEnding && (now < _deadline || IsInFailsafe) && record.Epoch > _opened.GetValueOrDefault(group)
                && _stores.CanServe(record))
                Open(group, record, now);
        }

        ForgetClosed();
    }

    private void Open(GroupId group, GroupRecord record, MonotonicTime now)
    {
        _opened[group] = record.Epoch;
        var holder = new GroupHolder(group, record.Epoch, _self.Nonce, _self.Site, _sites, record.InSync, _timings, now, _limits)
        {
            Belonging = _members,
            LeaseDeadline = _deadline,
        };
        holder.OnSet(record.InSync, DoubtsAbout(group), now);
        _holders[group] = holder;
        if (HasSubleases) _rosters[group] = new(holder, _timings, now) { Evidence = Evidence };
        _output.Add(new HoldGroup(holder));
    }

    private IReadOnlyList<IReadOnlyList<InSyncMember>> DoubtsAbout(GroupId group) =>
        [.. _doubts.About(group).Append(_outstanding?.Groups.GetValueOrDefault(group)).OfType<GroupRecord>().Select(one => one.InSync)];

    private void Probe(MonotonicTime now)
    {
        if (now - _probedAt < _timings.RenewEvery / 2) return;
        _probedAt = now;
        _output.Add(new ProbeStore());
    }

    private void Read(MonotonicTime now)
    {
        // Wait until the answer is overdue: retrying earlier would keep a busy arbiter busy and never get its answer.
        if (_reading != 0 && now - _readAt < _timings.ArbiterTimeout) return;
        var pause = _isHinted ? HintedPauses * _readTook : _timings.RenewEvery;
        if (now - _readAt < (pause < _timings.RenewEvery ? pause : _timings.RenewEvery)) return;
        _isHinted = false;
        _readAt = now;
        _reading = ++_nextRequest;
        _output.Add(new ReadOwnership(_reading));
    }

    private void CloseAll(CloseReason reason)
    {
        foreach (var holder in _holders.Values) holder.Close(reason);
        ForgetClosed();
    }

    private bool IsHandedOver(GroupId group, GroupRecord record) =>
        _handOvers.TryGetValue(group, out var target) && record.Holder == target;

    private void ForgetClosed()
    {
        foreach (var holder in _holders.Values.Where(h => h.Phase == HolderPhase.Closed).ToArray())
        {
            _holders.Remove(holder.Group);
            if (holder.Closed is CloseReason.Diverged or CloseReason.Unreadable) _diverged.Add(holder.Group);
        }
    }

    private void End(CloseReason reason)
    {
        if (HasEnded) return;
        HasEnded = true;
        _deadline = MonotonicTime.Never;
        CloseAll(reason);
        _output.Add(new IncarnationEnded(reason));
    }
}
