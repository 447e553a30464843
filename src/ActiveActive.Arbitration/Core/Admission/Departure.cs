using ActiveActive.Arbitration;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// One attempt to move a group, or all groups of a stopping silo, from the first deactivation until the handover has ended. It goes on
/// while it makes progress. Pure; not thread-safe.
/// </summary>
/// <remarks>Who waits for whom cannot be seen from one silo. So it serves the work that began before it, and also later calls of other
/// grains while a leaving grain waits long for an answer. A wrong guess costs some activations.</remarks>
internal sealed class Departure
{
    private static readonly TimeSpan StuckAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The call that a grain was wanted for may never come again. This counts from when the grain is first kept for it: until then it costs
    /// nothing, and in a burst the call takes longer to come back.
    /// </summary>
    private static readonly TimeSpan WantedFor = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan HeldUpAfter = TimeSpan.FromMilliseconds(250);

    private readonly IReadOnlyList<GroupAdmission> _groups;
    private readonly TimeSpan _patience;
    private readonly MonotonicTime _beganAt;
    private readonly Dictionary<GrainId, (MonotonicTime? KeptSince, bool IsForStuck)> _wanted = [];
    private readonly HashSet<GrainId> _everStuck = [];
    private HashSet<GrainId> _waiting = [];
    private HashSet<GrainId> _stuck = [];
    private HashSet<GrainId>? _openExcept;
    private (int Remaining, int Busy) _least = (int.MaxValue, 0);
    private long? _committed;
    private MonotonicTime _lookedAt;
    private MonotonicTime _advancedAt;
    private MonotonicTime _wroteAt = MonotonicTime.Never;
    private MonotonicTime _nextStuckLook;
    private MonotonicTime? _askedAllAt;
    private MonotonicTime? _sealedAt;
    private bool _isFirm;

    /// <summary>Begins. It needs an <see cref="End"/> unless the silo stops.</summary>
    /// <param name="groups">None is leaving already. They leave together, since one's grains may call another's until the last.</param>
    /// <param name="since">The present, in ticks of UTC.</param>
    /// <param name="now">The present.</param>
    /// <param name="patience">How long it goes on without progress.</param>
    public Departure(IReadOnlyList<GroupAdmission> groups, long since, MonotonicTime now, TimeSpan patience)
    {
        (_groups, Since, _advancedAt, _nextStuckLook, _patience) = (groups, since, now, now + StuckAfter, patience);
        _lookedAt = _beganAt = now;
        foreach (var group in groups)
        {
            group.Departure = this;
            group.Lull = null;
        }
    }

    public long Since { get; }

    /// <summary>The rosters whose guests deactivate their grains too.</summary>
    public IReadOnlyList<Roster> Recalled
    {
        get;
        init
        {
            field = value;
            foreach (var roster in value) roster.Recall = this;
        }
    } = [];

    /// <summary>While its grains write, it goes on without progress for three times its patience, or this if it is less.</summary>
    public TimeSpan? Limit { get; init; }

    /// <summary>While a grain may be in <c>OnDeactivateAsync</c>, it goes on without progress for this long, within its limit.</summary>
    public TimeSpan SaveTimeout { get; init; }

    /// <summary>Whether it is a guest's part in a recall. The holder decides when that is over.</summary>
    public bool IsOfGuest { get; init; }

    /// <summary>
    /// Those of its grains that can go on as guests of the next holder. It does not wait for the slow ones among them, and they do not
    /// wait for a slow resident.
    /// </summary>
    public GroupAdmission? MayStay { get; init; }

    /// <summary>Whether the grains that are left have had the time that most need.</summary>
    public bool IsHeldUp => _lookedAt - _askedAllAt >= HeldUpAfter;

    /// <summary>Whether nothing is let in any more.</summary>
    public bool IsSealed => _sealedAt is not null;

    /// <summary>The leaving grains that waited for others a moment ago, in any silo.</summary>
    public IReadOnlyCollection<GrainId> Waiting => _waiting;

    /// <summary>Whether the groups stay rather than cut any work off.</summary>
    public bool IsOptional { get; init; }

    /// <summary>Whether leaving grains are stuck, so that later calls of other grains are served.</summary>
    public bool IsOpen => _openExcept is not null;

    /// <summary>Rises when a call that waits may get another ruling.</summary>
    public long Version { get; private set; }

    public bool IsWanted(GrainId grain) => _wanted.ContainsKey(grain);

    /// <summary>A call has reached a relay. If it has to be served first, its grain may be activated once more.</summary>
    public void Offer(in CallFacts call)
    {
        if (_sealedAt is null && Needs(call) && _wanted.TryAdd(call.Grain, (null, !IsEarlier(call)))) Version++;
    }

    /// <summary>A call has reached its grain. If it has to be served first, the grain may deactivate after it.</summary>
    public bool TryServe(in CallFacts call)
    {
        if (!Needs(call)) return false;
        _wanted.Remove(call.Grain);
        return true;
    }

    /// <summary>Whether a grain deactivates now. One that is never quiet gets half the patience to end its calls and save.</summary>
    public bool Releases(GrainId grain, bool isQuiet)
    {
        if (!_wanted.TryGetValue(grain, out var wanted)) return isQuiet || _isFirm;
        _wanted[grain] = wanted with { KeptSince = wanted.KeptSince ?? _lookedAt };
        return false;
    }

    /// <summary>Each of the grains that it began with has been asked to leave.</summary>
    public void OnAskedAll(MonotonicTime now) => _askedAllAt ??= now;

    /// <summary>Lets time pass.</summary>
    /// <param name="now">The present.</param>
    /// <param name="remaining">How many of the grains that it began with are still active.</param>
    /// <param name="committed">Changes with every write of its groups.</param>
    /// <param name="waiting">The leaving grains that wait for others.</param>
    /// <param name="isSaving">Whether a grain of this silo has ended its calls and is deactivating.</param>
    public DepartureStep Look(MonotonicTime now, int remaining, long committed, IEnumerable<GrainId> waiting, bool isSaving = false)
    {
        _lookedAt = now;
        var atGuests = Recalled.Sum(roster => roster.CountAtGuests(now));
        var busy = _groups.Sum(group => group.Busy) + atGuests;
        if (busy == 0 && !IsOfGuest) return Seal(now, DepartureStep.Done);
        if (IsHeldUp && busy == MayStay?.Busy) return Seal(now, DepartureStep.Done);
        if (MayStay?.Departure == this && now - _askedAllAt >= Lull.SlowAfter)
        {
            MayStay.Departure = null;
            Version++;
        }

        if (busy == 0 || (remaining, busy).CompareTo(_least) < 0) (_least, _advancedAt) = ((remaining, busy), now);
        if (_committed is { } before && before != committed) _wroteAt = now;
        _committed = committed;
        if (_sealedAt is { } at) return now - at < _patience / 2 ? DepartureStep.GoOn : DepartureStep.CutOff;

        var stalled = now - _advancedAt;
        if (IsOptional && stalled >= _patience / 2) return DepartureStep.Stay;
        _isFirm = stalled >= _patience / 2;

        // A long call that keeps writing gets longer, but the groups' other callers cannot wait for ever.
        var isWriting = now - _wroteAt < _patience / 2 && stalled < 3 * _patience && !(stalled >= Limit);

        // A guest does not tell why its grains are still there.
        var maySave = (isSaving || atGuests > 0) && stalled < SaveTimeout && !(stalled >= Limit);
        if (!IsOfGuest && stalled >= _patience && !isWriting && !maySave)
            // Grains that keep activating each other end once none is let in.
            return Seal(now, remaining == 0 ? DepartureStep.GoOn : DepartureStep.CutOff);

        foreach (var (grain, wanted) in _wanted)
            if (now - wanted.KeptSince >= WantedFor) _wanted.Remove(grain);

        // What is let in needs time to leave again.
        FindStuck(now, _isFirm ? [] : waiting.Concat(Recalled.SelectMany(roster => roster.Waiting)));
        return DepartureStep.GoOn;
    }

    public void End()
    {
        foreach (var group in _groups) group.Departure = null;
        foreach (var roster in Recalled) roster.Recall = null;
    }

    private bool IsEarlier(in CallFacts call) => call.IsOfProtocol || call.WorkBegan < Since;

    /// <summary>What only may be earlier is served until stuck grains can be told. A slow call must not keep other groups open.</summary>
    private bool Needs(in CallFacts call) => IsEarlier(call) || (call.MayBeEarlier && _lookedAt - _beganAt < 2 * StuckAfter)
        || (call.WorkBegan is not null && (_openExcept?.Contains(call.Grain) == false || _wanted.GetValueOrDefault(call.Grain).IsForStuck));

    private DepartureStep Seal(MonotonicTime now, DepartureStep step)
    {
        _sealedAt ??= now;
        _wanted.Clear();
        return step;
    }

    /// <summary>Breaks the deadlock in which a leaving grain waits for another grain, whose call waits for the leaving group.</summary>
    private void FindStuck(MonotonicTime now, IEnumerable<GrainId> waiting)
    {
        var hasNotHelped = _stuck.Overlaps(waiting);
        if (!hasNotHelped) _openExcept = null;
        if (now < _nextStuckLook) return;

        var waited = _waiting;
        (_waiting, _nextStuckLook) = ([.. waiting], now + StuckAfter);
        _stuck = [.. _waiting.Where(waited.Contains)];
        _everStuck.UnionWith(_stuck);

        // Activated again, a grain that was stuck would get stuck again. So those come last.
        _openExcept = _stuck.Count == 0 ? null : hasNotHelped ? _stuck : _everStuck;
        if (IsOpen) Version++;
    }
}

internal enum DepartureStep
{
    /// <summary>Deactivate the grains that it releases, and look again.</summary>
    GoOn,

    /// <summary>Nothing is left, and nothing is let in any more: hand over.</summary>
    Done,

    /// <summary>Hand over without the grains that are left.</summary>
    CutOff,

    /// <summary>End the departure; the groups stay.</summary>
    Stay,
}
