namespace ActiveActive.Protocol.Ownership;

/// <content>
/// The lease that a hold gets from the stores while the arbiter is away (S6). A successor fences one of those stores, finds the heartbeat
/// there, and waits for that lease to end.
/// </content>
public sealed partial class GroupHolder
{
    private SentHeartbeat? _unconfirmed;
    private SentHeartbeat? _confirmed;
    private MonotonicTime _heartbeatAt = MonotonicTime.Never;

    /// <summary>No later position has a heartbeat, of this hold or an earlier one.</summary>
    private long _lastHeartbeat;
    private bool _owesRelease;
    private bool _isBeating;

    /// <summary>Until when an earlier holder may serve on its heartbeats; null if none may.</summary>
    private MonotonicTime? _predecessorUntil;

    /// <summary>Set by its silo before each tick.</summary>
    internal bool NeedsHeartbeats { private get; set; }

    /// <summary>The end of the lease that its heartbeats have won.</summary>
    internal MonotonicTime HeartbeatDeadline { get; private set; } = MonotonicTime.Never;

    /// <summary>Every heartbeat that a lease may rest on stays in the logs.</summary>
    private long TrimmableBeforeHeartbeats =>
        _predecessorUntil is not null ? 0 : (_confirmed ?? _unconfirmed)?.Position - 1 ?? long.MaxValue;

    /// <summary>Whether a site's log may have a heartbeat, released or not. A copy brings those of the local log along.</summary>
    internal bool MayHaveHeartbeatAt(SiteId site) => Math.Min(_members[site].Trimmed, _members[_ownSite].Trimmed) < _lastHeartbeat;

    private void InheritHeartbeats(LogCopy log, MonotonicTime now)
    {
        _lastHeartbeat = log.Entries.LastOrDefault(Heartbeat.IsHeartbeatOrRelease)?.Sequence ?? 0;
        _owesRelease = Heartbeat.FindUnreleased(log.Entries) is not null;
        if (_owesRelease) _predecessorUntil = now + _timings.ChallengerSpan;
    }

    private void TickHeartbeats(MonotonicTime now)
    {
        if (now >= _predecessorUntil) _predecessorUntil = null;
        _isBeating = NeedsHeartbeats && Phase is HolderPhase.Recovering or HolderPhase.Serving && EverySiteHas(0);
        if (_isBeating) Beat(now);
        else if (_owesRelease && _predecessorUntil is null && now < LeaseDeadline && HeartbeatDeadline <= LeaseDeadline) Release();
    }

    /// <summary>One heartbeat is in flight at a time, so a silent store does not make the log grow.</summary>
    private void Beat(MonotonicTime now)
    {
        if (_unconfirmed is not null || now - _heartbeatAt < _timings.RenewEvery) return;
        _kept.Add(new(Epoch, Last + 1, default, Heartbeat.Encode(Epoch, Nonce)));
        _unconfirmed = new(Last, now + _timings.HolderSpan);
        _heartbeatAt = now;
        _lastHeartbeat = Last;
        _owesRelease = true;
    }

    private void Release()
    {
        _kept.Add(new(Epoch, Last + 1, default, Heartbeat.EncodeRelease(Epoch, Nonce)));
        _unconfirmed = null;
        _confirmed = null;
        _owesRelease = false;
    }

    private void CountHeartbeat()
    {
        if (_unconfirmed is not { } sent || !EverySiteHas(sent.Position)) return;
        HeartbeatDeadline = sent.Deadline;
        _confirmed = sent;
        _unconfirmed = null;
    }

    /// <summary>The in-sync set is not enough: an operator can force a takeover from a store outside it.</summary>
    private bool EverySiteHas(long position) =>
        LeastOfRequired(static member => member.Confirmed) >= position
        && Belonging.Select(site => _members[site]).All(member =>
            IsSentTo(member) && member.Stage is JoinStage.None or JoinStage.Joined && member.Confirmed >= position);

    private sealed record SentHeartbeat(long Position, MonotonicTime Deadline);
}
