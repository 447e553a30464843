using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <content>The grains of its groups that run in other silos of the site.</content>
public sealed partial class SiloOwnership
{
    /// <summary>That of each group's last hold. It outlives the hold, as its subleases may.</summary>
    private readonly Dictionary<GroupId, Roster> _rosters = [];

    /// <summary>Where the arbiter first recorded that this silo is leaving.</summary>
    private ArbiterRevision? _leavingAt;
    private bool _hasListedSinceLeaving;

    /// <summary>Whether this silo's host gives and takes subleases.</summary>
    internal bool HasSubleases { get; init; }

    /// <summary>Its other silos that are live, in any site.</summary>
    internal IEnumerable<SeenSession> OtherSilos(MonotonicTime now) =>
        _view.Sessions.Where(s => s.Key != _sessionKey && Runs(s, now));

    /// <summary>Whether all silos of this site do. An older one could be handed a group, and would know nothing of its guests.</summary>
    internal bool SiteHasSubleases(MonotonicTime now) =>
        HasSubleases && OtherSilos(now).All(s => s.Site != _self.Site || s.Record.HasSubleases);

    internal Roster? RosterOf(GroupId group) => _rosters.GetValueOrDefault(group);

    /// <summary>Whether this silo may let the next hold begin. Challengers need not ask: no sublease outlasts its lease.</summary>
    private bool MayRelease(GroupId group, MonotonicTime now) => RosterOf(group)?.IsSubleased(now) != true;

    /// <summary>
    /// A group that is handed to a silo as that ends would skip an epoch, and lose its guests. So such a handover is conditional on
    /// the target's session, and the target looks for it once that session says that it is leaving.
    /// </summary>
    private bool MayEnd(MonotonicTime now) =>
        !HasSubleases || (_hasListedSinceLeaving && _rosters.Keys.All(group => MayRelease(group, now)));

    private void PlanHandOver(OwnershipPlan plan, GroupId group, SiloIncarnation target, MonotonicTime now)
    {
        if (RosterOf(group) is { } roster)
        {
            if (roster.IsSubleased(now) || !roster.IsComplete(now)) return;
            if (!roster.IsEmpty && target.Site == _self.Site && _view.Session(target.Site, target.Silo) is { } session)
                plan.ExpectSession(session);
        }

        var (record, revision) = _view.Group(group);
        plan.ChangeGroup(group, revision, record with { Epoch = record.Epoch.Next, Holder = target });
    }

    private void TickRosters(MonotonicTime now)
    {
        foreach (var (group, roster) in _rosters)
        {
            if (roster.Tick(now) && MayHandOver(group, now) && !_isLeaving) _output.Add(new RenewEpoch(group));
            if (roster.Holder.Phase == HolderPhase.Closed && !roster.IsSubleased(now)) _rosters.Remove(group);
        }
    }
}
