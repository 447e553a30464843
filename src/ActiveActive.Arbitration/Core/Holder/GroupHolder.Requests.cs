namespace ActiveActive.Protocol.Ownership;

/// <content>What is sent to the stores, and when.</content>
public sealed partial class GroupHolder
{
    /// <summary>Whether new entries wait for a <see cref="Flush"/>. That only delays them, so that all groups' go together.</summary>
    internal bool WaitsForFlush { private get; set; }

    /// <summary>Whether a <see cref="Flush"/> would make an append.</summary>
    internal bool HasUnsent => Sends && _members[_ownSite] is { UnderWay: 0 } own && own.Sent < Last && IsSentTo(own);

    private bool Sends => Phase is not (HolderPhase.Fencing or HolderPhase.Closed) && !IsMuted;

    internal void Flush(MonotonicTime now) => Pump(now, flushes: true);

    /// <summary>Whether a store is among the <see cref="Required"/>.</summary>
    internal bool Requires(SiteId site, string incarnation)
    {
        foreach (var required in _required)
            if (required.Site == site && required.StoreIncarnation == incarnation) return true;
        return false;
    }

    private void SendFence(MonotonicTime now)
    {
        _fencedAt = now;
        Send(_members[_ownSite],
            new StoreRequest(++_nextRequest, StoreRequestKind.Fence, Epoch, Nonce) { StoreIncarnation = _members[_ownSite].Incarnation });
    }

    /// <summary>
    /// Sends new entries. The local store has one append in flight, and each of its answers triggers the next, with the same entries going
    /// to all stores at once. So batch size follows local store latency, not the distance to the others, and no append waits for a
    /// cross-site round trip.
    /// </summary>
    private void Pump(MonotonicTime now, bool flushes = false)
    {
        if (!Sends) return;
        var own = _members[_ownSite];
        var next = (flushes || !WaitsForFlush) && HasUnsent ? AppendTo(own, Last) : null;
        var reach = next?.Last ?? own.Sent;
        foreach (var member in _members.Values)
        {
            if (member == own || !IsSentTo(member)) continue;
            while (member.Sent < reach && member.UnderWay < MostUnderWay(member) && !member.IsBehind(now, _timings))
                SendAppend(member, AppendTo(member, reach), now);
            AwaitIfTrailing(member, now);
        }

        // Last, because it is the closest, and so appends triggered by its answer cannot overtake earlier ones on the way out.
        if (next is not null) SendAppend(own, next, now);
        Forget();
    }

    /// <summary>A store receiving a copy accepts anything and cannot detect gaps, so it gets one append at a time.</summary>
    private int MostUnderWay(HolderMember member) => member.Stage == JoinStage.Copying ? 1 : _limits.MaxUnderWay;

    private void SendAppend(HolderMember member, StoreRequest request, MonotonicTime now)
    {
        member.OnSent(request, now);
        Send(member, request);
    }

    /// <summary>
    /// The next entries for a store, up to a position. Resends are identical: a position once sent is never reassigned to another
    /// operation.
    /// </summary>
    private StoreRequest AppendTo(HolderMember member, long upTo) => new(++_nextRequest, StoreRequestKind.Append, Epoch, Nonce)
    {
        StoreIncarnation = member.Incarnation,
        After = member.Sent,
        Entries = EntriesBehind(member.Sent, upTo),
        Committed = Committed,
        Trim = Trimmable,
    };

    /// <summary>
    /// The entries of one append. All recovered entries go in a single append, regardless of limits: a store with a higher watermark than
    /// the local one would mistake a partial batch under the new epoch for the log of a holder that knows less
    /// (<see cref="LogStatus.Diverged"/>).
    /// </summary>
    private List<LogEntry> EntriesBehind(long place, long upTo)
    {
        var first = (int)(place - _base);
        var (count, bytes) = (0, 0L);
        for (var i = first; i < upTo - _base; i++)
        {
            bytes += _kept[i].Body.Length;
            if (count > 0 && _kept[i].Sequence > _found && (count == _limits.MaxEntries || bytes > _limits.MaxBytes)) break;
            count++;
        }

        return _kept.GetRange(first, count);
    }

    /// <summary>Drops entries that all target stores have confirmed.</summary>
    private void Forget()
    {
        var needed = Committed;
        foreach (var member in _members.Values)
            if (member.Confirmed < needed && IsSentTo(member)) needed = member.Confirmed;
        if (needed <= _base) return;
        _kept.RemoveRange(0, (int)(needed - _base));
        _base = needed;
    }

    /// <summary>
    /// Sends the watermark to an up-to-date store, so an idle log can be fully trimmed and recovered without a write; and periodically
    /// checks that it is still the store in the set. Silence means nothing here, since nobody is waiting for it.
    /// </summary>
    private void Remind(HolderMember member, MonotonicTime now)
    {
        if (!IsSentTo(member) || member.Stage != JoinStage.None || member.UnderWay > 0 || member.Confirmed < Last) return;
        var pause = member.KnowsCommitted < Committed ? _timings.ResendEvery
            : member.KnowsTrimmable < Trimmable ? 4 * _timings.ResendEvery : 5 * _timings.PeerSilence;
        if (now - member.QuietSince < pause) return;
        member.QuietSince = now;
        Send(member, AppendTo(member, member.Sent));
    }

    private void Send(HolderMember member, StoreRequest request) => _output.Add(new SendToStore(member.Site, request));
}
