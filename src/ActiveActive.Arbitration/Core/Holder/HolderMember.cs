namespace ActiveActive.Protocol.Ownership;

/// <summary>What a holder knows of one store.</summary>
internal sealed class HolderMember(SiteId site)
{
    /// <summary>Maximum doublings of the backoff between copies.</summary>
    private const int MostDoublings = 5;

    private readonly List<SentAppend> _underWay = [];
    private MonotonicTime _owesSince;
    private int _repeats;
    private int _failedCopies;

    public SiteId Site { get; } = site;

    /// <summary>The incarnation written to; empty while unknown.</summary>
    public string Incarnation { get; set; } = string.Empty;

    /// <summary>Everything up to here is durable there, as this holder sent it.</summary>
    public long Confirmed { get; set; }

    /// <summary>The committed watermark the store itself is known to hold.</summary>
    public long KnowsCommitted { get; set; }

    /// <summary>How far it has been told that it may trim.</summary>
    public long KnowsTrimmable { get; set; }

    /// <summary>How far it has said that it has trimmed.</summary>
    public long Trimmed { get; set; }

    /// <summary>Requests up to this one are void: the store has since been dropped, and its content may have changed.</summary>
    public long VoidUpTo { get; set; }

    /// <summary>
    /// Requests up to this one say nothing about the watermark: they were answered before, or while, the content was replaced.
    /// </summary>
    public long WatermarkVoidUpTo { get; set; }

    /// <summary>How many appends have not been answered.</summary>
    public int UnderWay => _underWay.Count;

    /// <summary>The last position sent; the next append follows it.</summary>
    public long Sent => _underWay.Count == 0 ? Confirmed : _underWay[^1].Request.Last;

    /// <summary>Since when its last request has produced nothing.</summary>
    public MonotonicTime QuietSince { get; set; }

    /// <summary>Since when it has owed an answer without making progress.</summary>
    public MonotonicTime? WaitingSince { get; set; }

    /// <summary>How far a join has come.</summary>
    public JoinStage Stage { get; set; }

    /// <summary>Whether the store has answered in this attempt. In format 2 the copy is made before the join begins.</summary>
    public bool HasAdvanced { get; set; }

    /// <summary>Whether commits wait for it, although it is in no set yet.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>When it entered that stage.</summary>
    public MonotonicTime StageSince { get; set; }

    /// <summary>Attempts so far.</summary>
    public long Attempt { get; set; }

    /// <summary>Not before this instant.</summary>
    public MonotonicTime NextAttemptAt { get; set; } = MonotonicTime.Never;

    /// <summary>Whether it has had an append in hand for long. Further entries then wait, and go together.</summary>
    public bool IsBehind(MonotonicTime now, LeaseTimings timings) => _underWay is [var oldest, ..] && now - oldest.At > timings.ResendEvery;

    /// <summary>Records a sent append.</summary>
    public void OnSent(StoreRequest request, MonotonicTime now)
    {
        if (_underWay.Count == 0) QuietSince = now;
        if (WaitingSince is null) WaitingSince = _owesSince = now;
        _underWay.Add(new(request, FollowsUnconfirmed: request.After > Confirmed, now));
    }

    /// <summary>Everything up to a position is durable there: any such answer acknowledges all appends up to it.</summary>
    public void Confirm(long place, MonotonicTime now)
    {
        if (place <= Confirmed) return;
        Confirmed = place;
        _repeats = 0;
        _underWay.RemoveAll(sent => sent.Request.Last <= place);
        QuietSince = now;
        WaitingSince = _underWay.Count == 0 ? null : now;
        _owesSince = now;
    }

    /// <summary>The resend timeout. It grows each time, or a slow store would get ever more to do.</summary>
    public TimeSpan ResendAfter(LeaseTimings timings)
    {
        var wait = timings.ResendEvery * (1 << _repeats);
        return wait < timings.PeerSilence ? wait : timings.PeerSilence;
    }

    /// <summary>Records a resend.</summary>
    public void Repeat()
    {
        if (_repeats < MostDoublings) _repeats++;
        Rewind();
    }

    /// <summary>Discounts time in which we were not listening.</summary>
    public void Excuse(TimeSpan absence, MonotonicTime now)
    {
        QuietSince = Excused(QuietSince);
        StageSince = Excused(StageSince);
        _owesSince = Excused(_owesSince);
        if (WaitingSince is { } waiting) WaitingSince = Excused(waiting);

        // An answer may have been read since the absence ended.
        MonotonicTime Excused(MonotonicTime since) => since + absence < now ? since + absence : now;
    }

    /// <summary>It has answered another group at that time. That puts off resends and its removal, up to a limit.</summary>
    public void OnBusy(MonotonicTime at, TimeSpan longest)
    {
        if (WaitingSince is not { } since || at <= since || at - _owesSince > longest) return;
        WaitingSince = at;
        if (at > QuietSince) QuietSince = at;
    }

    /// <summary>It is in the recorded set.</summary>
    public void OnRecorded() => (Stage, HasAdvanced, IsAwaited, _failedCopies) = (JoinStage.None, false, false, 0);

    /// <summary>
    /// Treats appends in flight as lost: the next one follows the last confirmed position. The store still owes an answer.
    /// </summary>
    public void Rewind() => _underWay.Clear();

    /// <summary>
    /// Handles an append rejected for a missing predecessor. If that was unconfirmed, this append overtook it or it was lost, and
    /// everything is resent.
    /// </summary>
    /// <returns>False if the missing entry had been confirmed.</returns>
    public bool IsExplained(StoreRequest refused)
    {
        var sent = _underWay.Find(s => s.Request.Id == refused.Id);
        if (sent is { FollowsUnconfirmed: false }) return false;
        if (sent is not null) Rewind(); // otherwise it has been sent again already, and that is answered, too
        return true;
    }

    /// <summary>
    /// Forgets everything about the store except its attempts. A failed copy doubles the wait before the next; an unresponsive store is
    /// retried soon.
    /// </summary>
    public void Leave(MonotonicTime now, TimeSpan pause, long lastRequest)
    {
        NextAttemptAt = now + (pause * (1 << _failedCopies));
        if (Stage == JoinStage.Copying && _failedCopies < MostDoublings) _failedCopies++;
        VoidUpTo = lastRequest;
        (Stage, HasAdvanced) = (JoinStage.None, false);
        IsAwaited = false;
        Incarnation = string.Empty;
        _underWay.Clear();
        WaitingSince = null;
        Confirmed = 0;
        (KnowsCommitted, KnowsTrimmable) = (0, 0);
        _repeats = 0;
    }

    private sealed record SentAppend(StoreRequest Request, bool FollowsUnconfirmed, MonotonicTime At);
}

/// <summary>How far a store's join has come.</summary>
internal enum JoinStage
{
    /// <summary>Not joining: in the set, or out and left alone.</summary>
    None,

    /// <summary>Asked to fence itself and to receive.</summary>
    Beginning,

    /// <summary>Receives; the snapshot is being copied.</summary>
    Copying,

    /// <summary>Caught up and keeping up; not yet recorded.</summary>
    Joined,
}
