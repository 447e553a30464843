namespace ActiveActive.Protocol.Ownership;

/// <content>How a returning store rejoins the in-sync set.</content>
public sealed partial class GroupHolder
{
    /// <summary>The most that is kept in memory for a store that lags.</summary>
    private const long MostKeptBytes = 256 << 20;

    /// <summary>Whether a returning store is being copied to, or asked to be.</summary>
    public bool IsCopying
    {
        get
        {
            foreach (var member in _members.Values)
                if (member.Stage is JoinStage.Beginning or JoinStage.Copying) return true;
            return false;
        }
    }

    /// <summary>Whether a returning store receives entries, and waits for the cells beneath them.</summary>
    internal bool IsInstalling => _members.Values.Any(member => member.Stage == JoinStage.Copying);

    /// <summary>Whether a returning store has answered in its current attempt.</summary>
    internal bool IsCopyAdvancing => _members.Values.Any(member => member.HasAdvanced);

    /// <summary>Part of a copy arrived: the attempt continues, however long it takes.</summary>
    /// <returns>False if the attempt is over. Data read for it since may be ahead of what that store has received, and must not be
    /// installed.</returns>
    public bool OnCopyAdvanced(SiteId site, long attempt, MonotonicTime now)
    {
        if (Joiner(site, attempt) is not { } member) return false;
        (member.StageSince, member.HasAdvanced) = (now, true);
        return true;
    }

    /// <summary>A copy broke off: the next attempt need not wait for the timeout.</summary>
    internal void OnCopyFailed(SiteId site, StoreRequest request, MonotonicTime now)
    {
        if (Joiner(site, request.Attempt) is { HasAdvanced: true } member) member.Leave(now, _timings.RejoinEvery, _nextRequest);
    }

    private HolderMember? Joiner(SiteId site, long attempt) =>
        Phase != HolderPhase.Closed && _members[site] is { Stage: JoinStage.Beginning or JoinStage.Copying } member
        && member.Attempt == attempt ? member : null;

    private void OnJoinBegun(HolderMember member, StoreRequest request, LogReply reply, MonotonicTime now)
    {
        if (member.Stage != JoinStage.Beginning || request.Attempt != member.Attempt) return;
        if (reply.Status != LogStatus.Accepted)
        {
            member.Leave(now, _timings.RejoinEvery, _nextRequest);
            return;
        }

        // From here on it is sent everything the local store has not confirmed yet. The snapshot is read after this, so it reaches at least
        // to the first entry received.
        member.Stage = JoinStage.Copying;
        member.Incarnation = reply.StoreIncarnation;
        member.Confirmed = _members[_ownSite].Confirmed;
        member.StageSince = now;
        Send(member, new StoreRequest(++_nextRequest, StoreRequestKind.Install, Epoch, Nonce)
        {
            StoreIncarnation = member.Incarnation,
            SourceIncarnation = _members[_ownSite].Incarnation,
            Attempt = member.Attempt,
            After = member.Confirmed,
        });
    }

    private void OnInstalled(HolderMember member, StoreRequest request, LogReply reply, MonotonicTime now)
    {
        if (member.Stage != JoinStage.Copying || request.Attempt != member.Attempt) return;
        if (reply.Status != LogStatus.Accepted || reply.Confirmed < request.After || reply.ConfirmedEpoch != EpochAt(reply.Confirmed))
        {
            member.Leave(now, _timings.RejoinEvery,
                _nextRequest); // not the log it should be: better a new copy than a member that is not one
            return;
        }

        member.Stage = JoinStage.Joined;
        member.StageSince = now;
        member.WatermarkVoidUpTo = _nextRequest;
        member.Confirm(reply.Confirmed, now);
        // Its watermark dates from the start of the copy. A holder taking over from it would have to recommit all the rest at once.
        if (member.Confirmed >= Last) Send(member, AppendTo(member, member.Sent));
    }

    private void BeginJoins(MonotonicTime now)
    {
        // Until the local store may trim all that was found in it, a returning one may be ahead, and would get a full copy.
        if (Phase != HolderPhase.Serving || _doubts.Count > 0 || Trimmable < _found) return;
        foreach (var member in _members.Values)
        {
            if (member.Stage != JoinStage.None || member.Site == _ownSite || now < member.NextAttemptAt
                || _recorded.Any(r => r.Site == member.Site) || !Belonging.Contains(member.Site)) continue;
            member.Stage = JoinStage.Beginning;
            member.StageSince = now;
            member.Attempt++;
            Send(member, new StoreRequest(++_nextRequest, StoreRequestKind.BeginJoin, Epoch, Nonce)
            {
                SourceIncarnation = _members[_ownSite].Incarnation,
                Attempt = member.Attempt,
                After = _members[_ownSite].Confirmed,
                Committed = Committed,
                Trim = Trimmable,
            });
        }
    }

    /// <summary>
    /// While writes follow each other within a round trip, a store that has joined is always just behind what is committed, and would
    /// never be recorded. So once it lacks only what is in flight, commits wait for it.
    /// </summary>
    private void AwaitIfTrailing(HolderMember member, MonotonicTime now) =>
        member.IsAwaited |= member.Stage == JoinStage.Joined && now - member.StageSince >= _timings.ResendEvery
            && !IsComplete(member) && member.Sent >= Committed;

    private bool HasStalled(HolderMember member, MonotonicTime now) => member.Stage switch
    {
        JoinStage.Beginning => now - member.StageSince >= (member.HasAdvanced ? _timings.JoinTimeout : _timings.PeerSilence),
        JoinStage.Copying when now - member.StageSince >= _timings.JoinTimeout => true,
        // It cannot keep up with the writes: waiting for it would use ever more memory.
        JoinStage.Copying or JoinStage.Joined when Last - member.Confirmed > _limits.MaxJoinerLag
            || _kept.Sum(entry => (long)entry.Body.Length) > MostKeptBytes => true,
        // Without it there is no lease, and without a lease it could not join again.
        JoinStage.Joined when _isBeating => false,
        _ => member.WaitingSince is { } since && now - since >= _timings.PeerSilence,
    };
}
