namespace ActiveActive.Protocol.Ownership;

/// <content>
/// A hold whose lease has lapsed is suspended (S35). It acknowledges nothing. It goes on if its silo renews the same session, which
/// every takeover would have ended; or if all stores confirm a heartbeat, which a successor's would refuse.
/// </content>
public sealed partial class GroupHolder
{
    private MonotonicTime _askedAt = MonotonicTime.Never;

    /// <summary>The end of its silo's lease; null for a holder whose host checks that itself.</summary>
    internal MonotonicTime? LeaseDeadline { get; set; }

    /// <summary>As of its last input.</summary>
    internal bool IsSuspended { get; private set; }

    /// <summary>Whether it sends no entries.</summary>
    private bool IsMuted => IsSuspended && !_isBeating && !(NeedsHeartbeats && Phase == HolderPhase.Fencing);

    private void FollowLease(MonotonicTime now)
    {
        CountHeartbeat();
        IsSuspended = now >= LeaseDeadline && now >= HeartbeatDeadline;
        if (!IsSuspended) return;

        // A copy would go on by itself, into a store that an operator may be giving the group to.
        foreach (var member in _members.Values)
            if (member.Stage is JoinStage.Beginning or JoinStage.Copying) member.Leave(now, _timings.RejoinEvery, _nextRequest);
    }

    /// <summary>
    /// Without the arbiter, only a store's fence tells of a takeover. Until then the suspended grains would keep their callers from the
    /// new holder (F8).
    /// </summary>
    private void AskForFence(MonotonicTime now)
    {
        if (Phase is not (HolderPhase.Serving or HolderPhase.Draining) || now - _askedAt < _timings.RenewEvery) return;
        _askedAt = now;
        foreach (var member in _members.Values.Where(one => one.Stage == JoinStage.None && IsSentTo(one)))
            Send(member, AppendTo(member, member.Sent) with { After = member.Confirmed });
    }

    /// <summary>A pause of this silo does not count as peer silence: their answers are waiting to be read, or nothing was sent.</summary>
    private void ExcuseAbsence(MonotonicTime now)
    {
        var absence = now - _tickedAt - (IsMuted ? TimeSpan.Zero : _timings.ResendEvery);
        _tickedAt = now;
        if (absence <= TimeSpan.Zero) return;
        foreach (var member in _members.Values) member.Excuse(absence, now);
    }
}
