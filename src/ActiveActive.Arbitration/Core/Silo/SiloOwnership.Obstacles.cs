namespace ActiveActive.Protocol.Ownership;

/// <content>Explains to waiters why nothing happens.</content>
public sealed partial class SiloOwnership
{
    /// <summary>The groups with no holder, or an unresponsive one.</summary>
    public IEnumerable<GroupId> Unowned(MonotonicTime now) => _view.Groups.Where(group => !HasLiveHolder(group, now));

    /// <summary>
    /// What keeps this silo from taking a group that nobody holds, as the end of a sentence; null when nothing does and it is about to.
    /// </summary>
    public string? ObstacleTo(GroupId group, MonotonicTime now)
    {
        if (HasEnded) return "its session has ended";
        if (now - _view.ListedAt >= 2 * _timings.RenewEvery) return "the arbiter answers too late or not at all";
        if (now - _stores.WrittenAt > _timings.StoreFreshness) return "the store of its site takes no writes";
        if (!_hasSession) return "the session of its previous run has not ended yet, or its own cannot be recorded";
        if (now >= _deadline) return "its session could not be renewed";
        if (_diverged.Contains(group)) return "the group's log could not be continued or read here";
        if (_view.Find(group) is not { } record) return "no such group is recorded";
        if (_stores.Fails(record)) return $"store {StoreNumbers.In(record, _self.Site)} of its site takes no writes";
        if (!_stores.CanServe(record))
            return $"the store of its site, {_stores.MemberFor(record)}, is not in the in-sync set [{string.Join(' ', record.InSync)}]";
        if (LeavesToOthers(record))
            return IsFar(_self.Site) ? "its site is far" : $"its site was removed: 'activeactive sites register {_self.Site}' undoes that";
        if (record.Holder is { } holder && !MayTakeFrom(holder.Site))
            return $"it belongs to site {holder.Site}, whose groups are taken over only when an operator or the failover policy says so";
        if (record.Holder is { } silent && HolderSession(group) is { } session && IsStalled(session, now))
            return $"its holder {silent.Silo} may only be slow, and is waited for";
        return IsInDoubt(group) ? "a change to it has an unknown outcome" : null;
    }
}
